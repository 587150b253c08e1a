package ingester

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/fieldgen"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/wal"
)

// TestFieldsAgainstPlain compares queries of the fields of unflushed lines with the reference evaluator. The names of
// the fields collide with those of labels and metadata, and escapes hide some values.
func TestFieldsAgainstPlain(t *testing.T) { compareScenes(t, fieldgen.NewScene) }

// TestPanelsAgainstPlain does the same for filters behind line_format, and for metrics without a grouping.
func TestPanelsAgainstPlain(t *testing.T) { compareScenes(t, fieldgen.NewPanelScene) }

func compareScenes(t *testing.T, newScene func(seed uint64) *fieldgen.Scene) {
	var columnar int64
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 40) {
		scene, count := newScene(seed), 240
		entries := difftest.SceneEntries(scene, count, plainBegin+1)
		n := randomNode(t, refeval.NewRandom(seed), entries)
		for range 30 {
			p, err := difftest.SceneParams(scene, plainBegin, time.Duration(count)*time.Second)
			require.NoError(t, err, p.Text)
			diff := difftest.Diff(entries, p, func(p difftest.Params) (engine.Value, error) {
				res, err := ask(t, n.Ingester, p)
				columnar += res.Stats.BlocksColumnar
				return res.Value, err
			})
			require.Empty(t, diff, "PLAIN_SEED=%d: %s limit %d instant %v", seed, p.Text, p.Limit, p.Instant)
		}
		n.end()
	}
	if testing.Short() {
		return // A few rounds need not reach what is counted.
	}
	require.Positive(t, columnar, "no block was answered by columns of fields")
}

// TestSearchesAgainstWholeChunks compares searches, which read the columns of fields and outlines, with searches that
// read all lines.
func TestSearchesAgainstWholeChunks(t *testing.T) {
	terms := []string{
		"user:ann", "-user:ann", "user:*", "status:5xx", "status:200", "level:error", "took>500", "path:/cart",
		"refund",
	}
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 20) {
		r := refeval.NewRandom(seed)
		entries := r.Entries(50+r.IntN(300), plainBegin, plainSpan)
		forms := []string{
			`{"user":"%s","status":%d,"took":%d,"msg":"%s"}`,
			`user=%s status=%d took=%dms msg=%s`,
			`10.0.0.1 - %s [14/Mar/2026:08:15:01 +0000] "GET /cart HTTP/1.1" %d %d "-" "%s"`,
		}[r.IntN(3):]
		forms = forms[:1+r.IntN(len(forms))]
		of := func(list ...string) string { return list[r.IntN(len(list))] }
		for k := range entries {
			status := 200 + 300*r.IntN(2)
			entries[k].Line = fmt.Sprintf(of(forms...), of("ann", "bob"), status, 300*r.IntN(4), of("refund", "sale"))
			entries[k].Metadata = []model.Pair{{Name: "detected_level", Value: of("info", "error", "unknown")}}
		}
		n := randomNode(t, r, entries)

		for range 20 {
			search := of(terms...) + of("", " "+of(terms...), " OR "+of(terms...))
			lines := `{app=~".+"} | __search__=~"? ` + search + `"`
			text := fmt.Sprintf(of("%s", "sum by (app) (count_over_time(%s [1m]))"), lines)
			p := queryOfMinutes(t, text, 2, 10)
			want, err := ask(t, wholeChunks{n.Ingester}, p)
			require.NoError(t, err)
			got, err := ask(t, n.Ingester, p)
			require.NoError(t, err)
			require.Equal(t, want.Value, got.Value, "PLAIN_SEED=%d: %s", seed, text)
		}
		n.end()
	}
}

// pushJSON pushes 50 lines of JSON to each of 20 streams, one for each minute.
func pushJSON(n *node) {
	n.t.Helper()
	for minute := range 50 {
		var push []writeapi.Stream
		for k := range 20 {
			const format = `{"level":%q,"path":"/p/%d","ms":%d,"status":%d,"msg":"took %d, %s"}`
			level := []string{"info", "info", "warn"}[(minute+k)%3]
			padding := strings.Repeat("as before ", 30)
			line := fmt.Sprintf(format, level, minute%4, minute%7, 200+k%2*300, minute, padding)
			ts := plainBegin + int64(minute)*int64(time.Minute) + 1
			push = append(push, app(fmt.Sprint(k), at(ts, line, "detected_level", level)))
		}
		n.push("t", push...)
	}
}

// TestFieldsReadNoPages checks that columns answer queries of the fields of spilled lines, also after a replay.
func TestFieldsReadNoPages(t *testing.T) {
	dir, fs := t.TempDir(), &countingFS{FS: wal.OS}
	for run := range 2 {
		n := build(t, testConfig(dir), newMemStore(), fs)
		n.describer.skipIndexes, n.spiller.fieldShare = &memSkipIndexes{}, fieldShare
		n.run()
		require.Eventually(t, func() bool { return n.Ready() == nil }, waitLong, waitShort)
		if run == 0 {
			pushJSON(n)
			require.NoError(t, n.spiller.spillChunks(t.Context(), func(*memChunk) bool { return true }))
		}

		for _, text := range []string{
			`sum by (path) (count_over_time({app=~".+"} | json [1m]))`,
			`sum(count_over_time({app=~".+"} | json | level="warn" [1m]))`,
			`sum by (app) (sum_over_time({app=~".+"} | json | unwrap ms [1m]))`,
			`{app=~".+"} | json | ms > 100`,
		} {
			p := queryOfMinutes(t, text, 1, 60)
			fs.bytes.Store(0)
			got, err := ask(t, n.Ingester, p)
			require.NoError(t, err)
			require.Zero(t, fs.bytes.Load(), text)

			want, err := ask(t, wholeChunks{n.Ingester}, p)
			require.NoError(t, err)
			require.Equal(t, want.Value, got.Value, text)
		}
		n.end()
	}
}

// TestValuesInHeads checks which heads a filter of a field skips, and that it finds a value wherever it hides.
func TestValuesInHeads(t *testing.T) {
	const query = `{app="a"} | json | path="/api/v7"`
	for _, c := range []struct {
		line     string
		metadata []string
		matches  bool
	}{
		{line: `{"path":"/api/v6","v7":1}`},
		{line: `{"path":"/api/v7"}`, matches: true},
		{line: `{"path":"\/api\/v7"}`, matches: true},
		{line: `{"path":"\u002Fapi\u002fv7"}`, matches: true},
		{line: `{"path":"/a\u0070i/v\u0037"}`, matches: true},
		{line: "{\"path\":\"/a\xffpi/v7\"}", matches: true},
		{line: `{}`, metadata: []string{"path", "/api/v7"}, matches: true},
	} {
		for _, layout := range []string{"batches", "builder", "fragment", "replayed"} {
			cfg := testConfig(t.TempDir())
			n := start(t, cfg, newMemStore(), nil)
			filler := 10
			if layout == "builder" {
				filler = n.appender.smallChunk()
			}
			s := app("a", at(plainBegin+1, strings.Repeat("x", filler)), at(plainBegin+2, c.line, c.metadata...))
			n.push("t", s)
			switch layout {
			case "fragment":
				require.NoError(t, n.spiller.spillChunks(t.Context(), func(*memChunk) bool { return true }))
			case "replayed":
				n.end()
				n = start(t, cfg, newMemStore(), nil)
			}

			res, err := ask(t, n.Ingester, queryOfMinutes(t, query, 0, 1))
			require.NoError(t, err)
			require.Equal(t, c.matches, len(res.Value.(engine.Streams)) == 1, "%s in %s", c.line, layout)
			if layout != "fragment" {
				require.Equal(t, !c.matches, res.Stats.BlocksSkipped > 0, "%s in %s", c.line, layout)
			}
			n.end()
		}
	}
}
