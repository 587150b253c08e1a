package soak

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestLargeExport reads ten million lines of 1,000 streams from a bucket through a member with 512 MiB, while pushes
// and other queries go on.
func TestLargeExport(t *testing.T) {
	harness.OnlyInSoak(t, "it exports a gigabyte")
	_, _, bucket := harness.StartS3(t, 1)
	start := func(memory string) *harness.Process {
		dir := t.TempDir()
		config := "-config.file=" + harness.WriteConfig(t, dir, inS3("boltdb-shipper", "v11"), "{{S3}}", bucket)
		p := harness.NewProcess(t, dir, append([]string{config}, harness.Unlimited...)...)
		p.Env = []string{"GOMEMLIMIT=" + memory}
		p.Start()
		return p
	}

	// A writer with much memory makes blocks of the full size, of which the export needs one for each stream at a time.
	writer := start("4GiB")
	lines := &harness.Numbered{Streams: 1000, Lines: 10_000_000, Start: time.Now().Add(-70 * time.Minute)}
	lines.Push(t, http.DefaultClient, writer.URL, 0, lines.Lines)
	harness.WaitFlushed(t, writer, 10*time.Minute)
	require.NoError(t, writer.Stop())

	p := start("512MiB")
	load, began := harness.StartLoad("beside", 2, []string{p.URL}), time.Now()
	defer load.End()
	stats := lines.Query(t, p.URL, "-stats").Succeeds()
	gets := p.Metric("loki_s3_request_duration_seconds_count", "GetObject")
	t.Logf("%s of CPU time, peak %d MiB, %.0f GETs\n%s", p.CPU(), p.PeakMemory()>>20, gets, stats)
	require.Positive(t, load.Queries.Load())
	load.Quiet(t, "during the export", began, false)

	require.Regexp(t, `requests +2\n`, stats, "the export was not resumed")
	require.Less(t, p.PeakMemory(), int64(512<<20))
	require.Positive(t, gets)
	require.Less(t, gets, float64(lines.Lines/200))
}
