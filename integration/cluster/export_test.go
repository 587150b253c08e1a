package cluster

import (
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestExportOfThreeMembers exports stored and unflushed lines of two replicas on schema v11, while members die.
func TestExportOfThreeMembers(t *testing.T) {
	t.Parallel()
	c := &harness.Cluster{
		T:            t,
		Size:         3,
		File:         clusterFileWithoutRedis(t),
		Net:          harness.LoopbackNet(),
		WithoutRedis: true,
		Args:         append([]string{"-server.http-write-timeout=10m"}, harness.Unlimited...),
	}
	c.InBucket()
	asked, lines := c.Members[0].URL, harness.NewNumbered()
	lines.Push(t, http.DefaultClient, asked, 0, lines.Lines/2)
	c.FlushWait(t)
	lines.Push(t, http.DefaultClient, asked, lines.Lines/2, lines.Lines)

	q := lines.Query(t, asked, "-stats")
	q.ReadTo(1100)
	c.Members[1].Kill()
	require.Regexp(t, `requests +2\n`, q.Succeeds(), "one export outlasts the death of a peer")

	// Without both replicas of some lines, text breaks off or is refused, and the command warns.
	status, text := lines.Export(t, asked, "text")
	c.Members[2].Kill()
	_, err := io.Copy(io.Discard, text)
	require.True(t, err != nil || status == http.StatusServiceUnavailable)
	require.Contains(t, harness.Output(t, "query", "-addr="+asked, "-since=2h", "-limit=0", "-forward", "-output=raw",
		harness.NumberedSelector+`| line_format "."`), "Warning: ")
}
