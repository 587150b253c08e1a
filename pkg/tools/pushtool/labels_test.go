package pushtool

import (
	"flag"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"logstore/pkg/tools/client"
	"logstore/pkg/tools/logfile"
)

func TestServiceOfFile(t *testing.T) {
	for path, want := range map[string]string{
		"/var/log/dpkg.log.2.gz":                   "dpkg",
		"/var/log/syslog":                          "syslog",
		"/srv/shop-2025-03-14.1.log":               "shop",
		"/srv/postgresql-15-main.log":              "postgresql-15-main",
		"/var/log/pods/p/shop/0.log":               "shop",
		"/var/log/shop/2025-03-14.json":            "shop",
		"/srv/shop/logs/2025-03-14.log":            "shop",
		"/srv/10.0.0.1/2025-03-14.log":             "10.0.0.1",
		"/var/log/nginx/error.log.1":               "nginx",
		"/var/log/httpd/ssl_access_log":            "httpd",
		"/srv/shop/releases/17/log/production.log": "shop",
		"/var/www/shop/app/logs/Error.log":         "shop",
		"/app/logs/error.log":                      "app",
		"/srv/shop/app/app.log":                    "shop",
		"/var/log/shop/orders.log":                 "orders",
		"/var/log/shop/app-1.log":                  "app-1",
		"/var/log/audit/audit.log":                 "audit",
		"/var/log/debug":                           "debug",
		"/host/var/log/error.log":                  "error",
		"/home/ann/app.log":                        "app",
		"/app.log":                                 "app",
		filepath.Join(t.TempDir(), "app.log"):      "app",
	} {
		t.Run(want, func(t *testing.T) { assert.Equal(t, want, serviceOf(path), path) })
	}
}

func TestLabelsOfContainer(t *testing.T) {
	const dir = "/var/log/pods/shop_cart-5d9c_8f1e-77/server/"
	flags := &pushFlags{set: flag.NewFlagSet("push", flag.ContinueOnError)}
	p := pusher{flags: flags, machineLabel: pushedFromLabel}
	for _, name := range []string{"0.log", "0.log.20250314-081501", "0.log.20250314-081501.gz"} {
		assert.Equal(t, `{container="server", filename="`+dir+`0.log", namespace="shop", pod="cart-5d9c", `+
			`service_name="server"}`, client.FormatLabels(p.labelsOf(logfile.LogName(dir+name))))
	}
	flags.labels = map[string]string{"node": "a", "namespace": "mine"}
	assert.Equal(t, `{container="server", namespace="mine", node="a", pod="cart-5d9c"}`,
		client.FormatLabels(p.labelsOf(dir+"3.log")))
	assert.Equal(t, `{namespace="mine", node="a", pushed_from=`+quotedHostname(t)+`}`,
		client.FormatLabels(p.labelsOf("/var/log/pods/shop/server/0.log")))
}
