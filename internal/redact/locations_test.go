package redact

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestLocations(t *testing.T) {
	t.Cleanup(func() { locations.names, locations.values = nil, nil })
	for _, name := range []string{
		"s3 logs", "s3 http://minio:9000/acme-1, s3 http://minio:9000/acme-2 under team a/", "gcs our.logs",
		"filesystem /mnt/old chunks", "filesystem /mnt/a:b", "filesystem /", "azure 503", "memory", "",
	} {
		AddBucket(name)
	}
	for _, dir := range []string{"/loki", "./data", "./data/wal/", "/srv/wal", ""} {
		AddDirectory(dir)
	}
	cwd, err := os.Getwd()
	require.NoError(t, err)

	f := func(in, want string) {
		t.Helper()
		assert.Equal(t, want, Places(in))
		assert.Equal(t, want, Places(want))
	}
	// The words around a location do not matter, and they stay.
	f("filesystem /mnt/old chunks and filesystem /mnt/a:b both have state",
		"filesystem <redacted> and filesystem <redacted> both have state")
	f("the state is in s3 logs, but gcs our.logs has state of its own",
		"the state is in s3 <redacted>, but gcs <redacted> has state of its own")
	f("cannot write to s3 logs.", "cannot write to s3 <redacted>.")
	f("cannot write to s3 http://minio:9000/acme-1, s3 http://minio:9000/acme-2 under team a/: late",
		"cannot write to s3 <redacted>, s3 <redacted>: late")
	f(`AccessDenied: no access to "arn:aws:s3:::acme-2/fake/ab"`,
		`AccessDenied: no access to "arn:aws:s3:::<redacted>/fake/ab"`)
	f("/loki/index/1 is damaged, and /srv/wal is full", "<redacted>/index/1 is damaged, and <redacted> is full")
	f("cannot use data/wal/01 or "+cwd+"/data", "cannot use <redacted>/01 or <redacted>")

	// A known location does not reveal an unknown one, such as that of another member.
	f("open /loki/more chunks/a: denied", "open <redacted>: denied")
	f("cannot list chunks in filesystem /mnt/old chunks/more of them: late",
		"cannot list chunks in filesystem <redacted>: late")
	f("cannot list chunks in s3 logs-2: late", "cannot list chunks in s3 <redacted>: late")
	f("cannot list chunks in s3 logs under other/: late", "cannot list chunks in s3 <redacted> under <redacted>: late")
	f("the state is in s3 logs, but s3 other has state", "the state is in s3 <redacted>, but s3 <redacted>")
	f("cannot write to filesystem /other: late", "cannot write to filesystem <redacted>: late")

	for _, text := range []string{
		"HTTP 503: the logs of /v1/logs have no data in memory", "send the data to /loki/api/v1/push",
		"acme-10, my-acme-1 and acme-1.yaml", "/lokidata and /var/loki", `the group "s3 alerts" of a / b`,
		`duplicate series {filename="/loki/app.log", mount="/srv/wal"}`, "in {bucket=~`acme-1`}",
	} {
		f(text, text)
	}
}
