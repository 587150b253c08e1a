package docs

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/stretchr/testify/require"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploggrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploghttp"
	"go.opentelemetry.io/otel/log"
	sdklog "go.opentelemetry.io/otel/sdk/log"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
)

// shipHost ships the logs of a host whose root is the store's directory.
func shipHost(r *recipe) {
	at, id := time.Now().Add(-time.Minute), strings.Repeat("ab", 32)
	container := "var/lib/docker/containers/" + id + "/"
	r.write("var/log/shop/orders.log", "line of orders\n")
	r.write(container+"config.v2.json", `{"Name":"/web","Config":{"Image":"shop:1"}}`)
	r.write(container+id+"-json.log",
		`{"log":"line of web\n","stream":"stdout","time":"`+at.UTC().Format(time.RFC3339Nano)+`"}`+"\n")
	r.write("journal/export", fmt.Sprintf("__REALTIME_TIMESTAMP=%d\n__MONOTONIC_TIMESTAMP=1\n_BOOT_ID=%032d\n"+
		"_HOSTNAME=web-1\n_SYSTEMD_UNIT=sshd.service\nMESSAGE=line of sshd\n\n", at.UnixMicro(), 1))
	r.run(needs.Program(r, "systemd-journal-remote") + ` --output="$PWD/journal/system.journal" - <journal/export`)

	journalctl := needs.Program(r, "journalctl")
	wrapper := "#!/bin/sh\nexec " + journalctl + " --directory=journal \"$@\"\n"
	require.NoError(r, os.WriteFile(filepath.Join(r.bin, "journalctl"), []byte(wrapper), 0o700))

	r.store.Start()
	shipper := harness.NewBareProcess(r, r.store.Dir, "-c", "HOSTNAME=web-1; exec "+r.next("/var/", "var/"))
	shipper.Bin = "bash"
	shipper.Env = r.store.Env
	shipper.Launch()
	for _, service := range []string{"orders", "web", "sshd"} {
		harness.Eventually(r.T, patience, service+" is shipped", func() bool {
			out := r.run(`logstore query '{host="web-1", service_name="` + service + `"}'`)
			return strings.Contains(out, "line of "+service)
		})
	}
}

// sendFromSDK configures Go's SDK by the environment alone. Each recipe runs in a process of its own.
func sendFromSDK(r *recipe) {
	r.store.Start()
	for variable := range strings.FieldsSeq(r.run(r.next() + "env | grep ^OTEL_")) {
		name, value, _ := strings.Cut(variable, "=")
		require.NoError(r, os.Setenv(name, value))
	}

	overHTTP, err := otlploghttp.New(r.Context(), otlploghttp.WithTimeout(patience))
	require.NoError(r, err)
	overGRPC, err := otlploggrpc.New(r.Context(), otlploggrpc.WithTimeout(patience))
	require.NoError(r, err)
	search := r.next()
	for line, exporter := range map[string]sdklog.Exporter{"sent over HTTP": overHTTP, "sent over gRPC": overGRPC} {
		provider := sdklog.NewLoggerProvider(sdklog.WithProcessor(sdklog.NewSimpleProcessor(exporter)))
		var record log.Record
		record.SetBody(attribute.StringValue(line))
		provider.Logger("checkout").Emit(r.Context(), record)
		require.NoError(r, provider.Shutdown(r.Context()))
		require.Contains(r, r.run(search), line)
	}
}
