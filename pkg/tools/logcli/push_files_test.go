package logcli

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/logfile"
)

func TestServiceOfFile(t *testing.T) {
	for path, want := range map[string]string{
		"/var/log/dpkg.log.2.gz":        "dpkg",
		"/var/log/syslog":               "syslog",
		"/srv/shop-2025-03-14.1.log":    "shop",
		"/srv/postgresql-15-main.log":   "postgresql-15-main",
		"/var/log/pods/p/shop/0.log":    "shop",
		"/var/log/shop/2025-03-14.json": "shop",
	} {
		assert.Equal(t, want, serviceOf(path), path)
	}
}

func TestGrowingFiles(t *testing.T) {
	var files []logfile.Found
	for _, path := range []string{"a.log", "a.log.1", "b.log.2", "c.log.gz", "b.log.1", "d.log"} {
		files = append(files, logfile.Found{Path: path})
	}
	require.Equal(t, []logfile.Found{{Path: "a.log"}, {Path: "b.log.1"}, {Path: "d.log"}}, growingFiles(files))
}
