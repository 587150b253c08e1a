package upgrade

import (
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

const (
	// rareLinesStart is the time of the first line of each stream in data/unicode, in seconds.
	rareLinesStart = 1798761600
	// rareRoom is the value of a label with a character that Unicode 17 has, and Unicode 15 lacks.
	rareRoom = "night \U0001fae9"
)

// TestReleasedRareCharacters opens two buckets with the same lines, both with boltdb-shipper. 0.15.0 wrote one on v13
// when built with Go 1.26, and the other on v11 when built with Go 1.27. Their Bloom filters differ in the case folding
// of some words, and their indexes in the series ID of the stream with rareRoom.
func TestReleasedRareCharacters(t *testing.T) {
	t.Parallel()
	for _, toolchain := range []string{"go1.26", "go1.27"} {
		open := func(t *testing.T) (s *store, disk string) {
			s = newStore(t, &releaseCfb82018)
			return s, filepath.Join(s.dir, "unicode", toolchain)
		}
		t.Run(toolchain+"/searches", func(t *testing.T) {
			t.Parallel()
			s, disk := open(t)
			s.startIn(disk)
			s.findRareWords()
		})
		t.Run(toolchain+"/check", func(t *testing.T) {
			t.Parallel()
			s, disk := open(t)
			s.requireIntactBucket(disk)
		})
		t.Run(toolchain+"/push", func(t *testing.T) {
			t.Parallel()
			s, disk := open(t)
			s.continueRareStream(disk)
		})
	}
}

// askRare sends a request for the hour that has all lines of data/unicode, and returns the body of the response.
func (s *store) askRare(path string, params ...string) string {
	s.t.Helper()
	end := seconds(rareLinesStart + 3600)
	params = append(params, "start", seconds(rareLinesStart-1), "end", end, "time", end)
	status, body := s.get(caller{}, "/loki/api/v1/"+path, params...)
	require.Equal(s.t, http.StatusOK, status, body)
	return body
}

// assertRareLines checks the lines of a log query, and their count.
func (s *store) assertRareLines(when, query string, want ...string) {
	s.t.Helper()
	got := s.textsOf(s.askRare("query_range", "query", query, "direction", "forward"))
	assert.Equal(s.t, want, got, "%s: %s", when, query)
	count := s.askRare("query", "query", "sum(count_over_time("+query+" [2h]))")
	assert.Equal(s.t, fmt.Sprintln(len(want)), s.jq(`.data.result[].value[1] | tonumber`, count),
		"%s: count of %s", when, query)
}

// findRareWords searches three streams of 300 lines. Each stream has one line with one of the words.
func (s *store) findRareWords() {
	// Unicode 17 folds U+FB06 and U+1FD3 differently than Unicode 15. The last word is folded alike in both.
	for _, word := range []string{"\ufb06ation", "\u03c0\u03c1\u03c9\u03c4\u03b5\u1fd3\u03bd\u03b7", "stra\u00dfe"} {
		for _, filter := range []string{`|= "%s"`, `|~ "(?i)%s"`, `| __search__=~"? %s"`} {
			query := `{app=~"text.*"} ` + fmt.Sprintf(filter, word)
			s.assertRareLines("as released", query, "arrived at "+word+" gate 150")
		}
	}
}

// requireIntactBucket runs logstore check on the bucket of a data directory.
func (s *store) requireIntactBucket(disk string) {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), harness.Binary(s.t),
		"check", "-config.file=config.yaml", "-config.expand-env")
	cmd.Dir = disk
	// The configuration needs ports, but this command listens on none.
	cmd.Env = []string{"TMPDIR=" + s.t.TempDir(), "DATA=" + disk, "HTTP=3100", "GRPC=9095"}
	out, err := cmd.CombinedOutput()
	require.NoError(s.t, err, "logstore check\n%s", out)
}

// continueRareStream pushes the stored line of the stream with rareRoom again, and two new lines. They must stay one
// stream, even if the index then has that stream under two series IDs.
func (s *store) continueRareStream(disk string) {
	const selector = `{room="` + rareRoom + `"}`
	assertOneStream := func(when string) {
		s.t.Helper()
		for _, query := range []string{selector, `{app="chat"}`} {
			s.assertRareLines(when, query, "tired", "yawning", "asleep")
			for _, c := range []struct{ path, param, filter string }{
				{"series", "match[]", `.data | length`},
				{"index/stats", "query", `.streams`},
				{"query_range", "query", `.data.result | length`},
			} {
				streams := s.jq(c.filter, s.askRare(c.path, c.param, query))
				assert.Equal(s.t, "1\n", streams, "%s: streams of %s in %s", when, query, c.path)
			}
		}
	}

	s.startIn(disk)
	s.assertRareLines("as released", selector, "tired")
	const push = `{"streams": [{"stream": {"app": "chat", "room": "%s"},
		"values": [["%d000000000", "tired"], ["%d000000000", "yawning"], ["%d000000000", "asleep"]]}]}`
	harness.Send(s.t, s.URL+"/loki/api/v1/push", "application/json",
		fmt.Sprintf(push, rareRoom, rareLinesStart, rareLinesStart+1, rareLinesStart+2))
	assertOneStream("before the flush")
	harness.PostFlush(s.URL)
	harness.WaitFlushed(s.t, s.Process, time.Minute)
	assertOneStream("after the flush")
	s.stop()
	s.requireIntactBucket(disk)

	// Now only the bucket has the lines, and the compactor merges the index files.
	s.startIn(disk, "COMPACT=1s", "RESYNC=1s")
	assertOneStream("after a restart")
	harness.Eventually(s.t, time.Minute, "the table is one file", func() bool {
		files, err := filepath.Glob(filepath.Join(disk, "bucket/index/index_20819/*.gz"))
		require.NoError(s.t, err)
		return len(files) == 1
	})
	s.stop()
	s.requireIntactBucket(disk)
	s.startIn(disk)
	assertOneStream("after a compaction")
}
