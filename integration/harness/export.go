package harness

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/push/wire"
)

// NumberedSelector matches the streams of Numbered.
const NumberedSelector = `{job="numbered"}`

// Numbered is a set of lines that can be checked without keeping them. Line n is in the stream n % Streams, and is the
// nth line of a forward query. Each two lines share a timestamp.
type Numbered struct {
	// Streams must be even.
	Streams int
	Lines   int
	// Padding is added to the length of each line.
	Padding int
	// Start is the beginning of the hour that the lines fill.
	Start time.Time
}

// NewNumbered returns lines of a recent hour, with more bytes than the buffers of some sockets hold. So their export
// is still running while its client pauses.
func NewNumbered() *Numbered {
	return &Numbered{Streams: 20, Lines: 20_000, Padding: 2000, Start: time.Now().Add(-70 * time.Minute)}
}

// Line returns the text of a line.
func (s *Numbered) Line(n int) string {
	r := uint64(n) * 0x9e3779b97f4a7c15
	return fmt.Sprintf(`level=info n=%d method=GET path=/api/v1/items/%d took=%dms request=%016x msg="completed%s"`,
		n, r%5003, r%997, r, strings.Repeat(".", s.Padding))
}

// Push pushes the lines from one number up to another. It repeats refused pushes, as agents do.
func (s *Numbered) Push(t *testing.T, client *http.Client, base string, from, to int) {
	t.Helper()
	step := int64(time.Hour) / int64(s.Lines)
	for n := from; n < to; {
		streams := make([]wire.PushStream, s.Streams)
		for i := range streams {
			streams[i].Labels = fmt.Sprintf(`{job="numbered", pod="%04d"}`, i)
		}
		for size := 0; n < to && size < 2<<20; n++ {
			entry := wire.PushEntry{Timestamp: s.Start.UnixNano() + int64(n-n%2)*step, Line: []byte(s.Line(n))}
			stream := &streams[n%s.Streams]
			stream.Entries = append(stream.Entries, entry)
			size += len(entry.Line)
		}
		Eventually(t, time.Minute, "a push is accepted", func() bool {
			return PushProto(t.Context(), client, base, streams) == nil
		})
	}
}

// Export requests all lines without compression. The response is closed when the test ends.
func (s *Numbered) Export(t *testing.T, base, format string) (status int, body io.Reader) {
	t.Helper()
	params := url.Values{
		"query":     {NumberedSelector},
		"start":     {fmt.Sprint(s.Start.UnixNano())},
		"direction": {"forward"},
		"format":    {format},
	}
	target := base + "/logstore/api/v1/export?" + params.Encode()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, target, http.NoBody)
	require.NoError(t, err)
	req.Header.Set("Accept-Encoding", "identity")
	// A connection that was used before may have grown its buffers.
	req.Close = true
	resp, err := new(http.Transport).RoundTrip(req)
	require.NoError(t, err)
	t.Cleanup(func() { _ = resp.Body.Close() })
	return resp.StatusCode, resp.Body
}

// NumberedQuery is a running logstore query for all lines of a Numbered. It pauses while its output is not read.
type NumberedQuery struct {
	// Omits, if it is not nil, reports whether a line must be missing.
	Omits func(n int) bool

	t      *testing.T
	set    *Numbered
	cmd    *exec.Cmd
	stdout *bufio.Scanner
	stderr Tail
	next   int
}

// Query starts the command.
func (s *Numbered) Query(t *testing.T, base string, flags ...string) *NumberedQuery {
	t.Helper()
	from := fmt.Sprint("-from=", s.Start.UnixNano())
	args := append([]string{"query", "-addr=" + base, from, "-limit=0", "-forward", "-output=raw"}, flags...)
	q := &NumberedQuery{t: t, set: s}
	q.cmd = exec.CommandContext(t.Context(), Binary(t), append(args, NumberedSelector)...)
	q.cmd.Stderr = &q.stderr
	stdout, err := q.cmd.StdoutPipe()
	require.NoError(t, err)
	q.stdout = bufio.NewScanner(stdout)
	require.NoError(t, q.cmd.Start())
	return q
}

// read checks the output up to a line, and reports whether it goes that far.
func (q *NumberedQuery) read(to int) bool {
	q.t.Helper()
	for ; q.next < to; q.next++ {
		if q.Omits != nil && q.Omits(q.next) {
			continue
		}
		if !q.stdout.Scan() {
			return false
		}
		if got := q.stdout.Text(); got != q.set.Line(q.next) {
			q.t.Fatalf("line %d is %.100s", q.next, got)
		}
	}
	return true
}

// ReadTo requires the lines before a number.
func (q *NumberedQuery) ReadTo(n int) {
	q.t.Helper()
	if !q.read(n) {
		err := q.cmd.Wait()
		q.t.Fatalf("the output ends before line %d: %v: %s", q.next, err, q.stderr.String())
	}
}

// Succeeds requires all remaining lines and exit code 0. It returns the standard error.
func (q *NumberedQuery) Succeeds() string {
	q.t.Helper()
	q.ReadTo(q.set.Lines)
	require.False(q.t, q.stdout.Scan(), "the output goes on")
	require.NoError(q.t, q.cmd.Wait(), q.stderr.String())
	return q.stderr.String()
}

// Fails requires that the output ends early, after a whole line, with exit code 1. It returns the standard error.
func (q *NumberedQuery) Fails() string {
	q.t.Helper()
	require.False(q.t, q.read(q.set.Lines), "the output is complete")
	require.EqualError(q.t, q.cmd.Wait(), "exit status 1")
	return q.stderr.String()
}

// RunningExports returns the IDs of the exports that run on a member or its peers.
func RunningExports(t *testing.T, p *Process) (ids []string) {
	t.Helper()
	var running struct{ Queries []struct{ ID, Type string } }
	GetJSONOnce(t, p.URL, "/logstore/api/v1/queries", nil, &running)
	for _, q := range running.Queries {
		if q.Type == "export" {
			ids = append(ids, q.ID)
		}
	}
	return ids
}
