package engine_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/shortcut"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/fieldgen"
	"logstore/pkg/logql/logqltest/rangegen"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/model"
)

// requests returns an entry for each second, with an ID in its line or in its metadata. Some requests may be logged
// twice with another duration: the two entries belong to one series, although their streams and lines may differ.
func requests(r fieldgen.Random, count, repeats int) []refeval.Entry {
	streams := []labels.Labels{labels.FromStrings("app", "a"), labels.FromStrings("app", "a", "host", "h0")}
	idFormat, inMetadata := r.Of("%016x", "%d", "%d.0"), r.IntN(4) == 0
	ids := make([]uint32, count)
	for i := range ids {
		ids[i] = r.Uint32()
	}
	for range repeats {
		i := 1 + r.IntN(count-1)
		ids[i] = ids[max(0, i-1-r.IntN(50))]
	}

	entries := make([]refeval.Entry, count)
	for i, id := range ids {
		e := &entries[i]
		e.Stream, e.Timestamp = streams[0], sceneBegin+int64(i)*1e9
		fields := []string{fmt.Sprintf(`"n":%d`, r.IntN(100)), fmt.Sprintf(`"kind":"k%d"`, id%3)}
		if id%2 == 0 && r.IntN(2) == 0 {
			e.Stream = streams[1]
		} else {
			fields = append(fields, fmt.Sprintf(`"host":"h%d"`, id%2))
		}
		if text := fmt.Sprintf(idFormat, id); inMetadata || r.IntN(200) == 0 {
			e.Metadata = []model.Pair{{Name: "id", Value: text}}
		} else {
			fields = append(fields, fmt.Sprintf(`"id":%q`, text))
		}
		if r.IntN(4) == 0 {
			e.MoveLabel("host")
		}
		r.Shuffle(len(fields), func(a, b int) { fields[a], fields[b] = fields[b], fields[a] })
		e.Line = "{" + strings.Join(fields, ",") + "}"
	}
	return entries
}

// nestedQuery returns a vector aggregation around a range aggregation of requests.
func nestedQuery(r fieldgen.Random) string {
	stages := "{app=`a`} " + r.Of("", "", "!= `k2` ") + "| json " + r.Of("", "", "", "| kind!=`k1`", "| id!=``",
		"| id!~`1.*`", "| drop id", "| drop kind", "| keep id, n, host", "| label_format other=id", "| __error__=``")
	window := r.Of(" [1m])", " [5m])", " [2m] offset 1m)")
	inner := rangegen.Open(r.Rand, rangegen.Unwrapped...) + stages + " | unwrap n" + window
	if r.IntN(3) == 0 {
		inner = rangegen.Open(r.Rand, rangegen.Sums...) + stages + " | drop n" + window
	}
	outer := r.Of("avg", "avg", "count", "count", "sum", "min", "max", "stddev")
	return outer + r.Of("", " by (host)", " by (kind, app)", " by (id)") + " (" + inner + ")"
}

// TestUniqueLabelAgainstPlain compares nested aggregations of lines with IDs with the reference evaluator: by lines,
// by stored columns and by columns that are built on demand, with right and with wrong guesses.
func TestUniqueLabelAgainstPlain(t *testing.T) {
	const count, taken = 250, "aggregation: by a label that is unique to each line"
	before := shortcut.Counts()[taken]
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 15) {
		r := fieldgen.NewScene(seed).Random
		entries := requests(r, count, int(seed%3))
		described := *sharply
		described.FieldBytes = []int{0, 150, 1 << 20}[r.IntN(3)]
		src := enginetest.New(enginetest.Options{
			BlockEntries: 25,
			ChunkEntries: 75,
			Described:    &described,
			Live:         r.IntN(2) == 0,
			Replicas:     1 + r.IntN(4)/3,
		})
		for _, e := range entries {
			src.Add(e.Stream, e.Entry)
		}

		asker := newColumnAsker()
		for range 8 {
			p := rangeParams(t, nestedQuery(r), sceneBegin, count*time.Second)
			view := sceneView{tenant: "a", source: src, entries: entries}
			require.Empty(t, diffRepeated(t.Context(), asker, view, p), "PLAIN_SEED=%d: %s", seed, p.Text)
		}
	}
	if !testing.Short() {
		require.Greater(t, shortcut.Counts()[taken], before)
	}
}

func storeOfRequests(entries []refeval.Entry) *enginetest.Queryable {
	described := *sharply
	described.FieldBytes = 150
	src := enginetest.New(enginetest.Options{BlockEntries: 25, ChunkEntries: 100, Described: &described})
	for _, e := range entries {
		src.Add(e.Stream, e.Entry)
	}
	return src
}

// uniqueRequests returns an entry with another ID for each second.
func uniqueRequests(count int) []refeval.Entry {
	entries := make([]refeval.Entry, count)
	for i := range entries {
		e := &entries[i]
		e.Stream, e.Timestamp = labels.FromStrings("app", "a"), sceneBegin+int64(i)*1e9
		e.Line = fmt.Sprintf(`{"id":"r%d","n":%d,"end":true}`, i, i%7)
	}
	return entries
}

const averageOfAverages = "avg(avg_over_time({app=`a`} | json | unwrap n [1m]))"

func TestColumnsAnswerAverageOfAverages(t *testing.T) {
	src, asker := storeOfRequests(uniqueRequests(400)), newColumnAsker()
	for range 3 {
		_, err := asker.ask(t.Context(), src, rangeParams(t, averageOfAverages, sceneBegin, 7*time.Minute))
		require.NoError(t, err)
	}
	require.Zero(t, asker.last.BlocksDecompressed)
}

// TestWrongGuessIsNotCharged repeats an ID in the last line, under a limit that allows reading each line once.
func TestWrongGuessIsNotCharged(t *testing.T) {
	entries := uniqueRequests(400)
	entries[399].Line = entries[398].Line
	src, p := storeOfRequests(entries), rangeParams(t, averageOfAverages, sceneBegin, 7*time.Minute)
	apart := rangeParams(t, strings.Replace(averageOfAverages, "])", "]) * 1", 1), sceneBegin, 7*time.Minute)
	once, err := new(engine.Engine).Run(t.Context(), src, apart.Request(), engine.Limits{})
	require.NoError(t, err)

	onePass := engine.Limits{MaxBytesRead: once.Stats.BytesProcessed}
	res, err := new(engine.Engine).Run(t.Context(), src, p.Request(), onePass)
	require.NoError(t, err)
	require.Greater(t, res.Stats.BytesProcessed, once.Stats.BytesProcessed)
}

// TestErrorsBehindRequiredLabels has one line that is malformed behind all labels that the queries need. Parsers may
// stop early only in the other blocks.
func TestErrorsBehindRequiredLabels(t *testing.T) {
	entries := uniqueRequests(400)
	entries[333].Line = strings.TrimSuffix(entries[333].Line, "true}")
	src := storeOfRequests(entries)
	_, err := newColumnAsker().ask(t.Context(), src, rangeParams(t, averageOfAverages, sceneBegin, 7*time.Minute))
	require.ErrorContains(t, err, "JSONParserErr")

	asker, valid := newColumnAsker(), slices.Delete(entries, 333, 334)
	const byID = "sum by (id) (count_over_time({app=`a`} | json | __error__=`` [1m]))"
	p := rangeParams(t, byID, sceneBegin, 7*time.Minute)
	for range 3 {
		require.Empty(t, difftest.Diff(valid, p, func(p difftest.Params) (engine.Value, error) {
			return asker.ask(t.Context(), src, p)
		}))
	}
}

// TestUniqueLabelThatOtherStreamsHaveAgainstPlain has an ID that is a field of most lines, but a label or metadata of
// a few. These few are one series with a line that has the ID as a field, whatever their own fields say.
func TestUniqueLabelThatOtherStreamsHaveAgainstPlain(t *testing.T) {
	const count = 400
	for _, line := range []string{`{"n":50,"end":true}`, `{"id":"other","n":50,"end":true}`} {
		for _, asMetadata := range []bool{false, true} {
			entries := uniqueRequests(count)
			e := &entries[10]
			e.Stream, e.Line = labels.FromStrings("app", "a", "id", "r9"), line
			if asMetadata {
				e.MoveLabel("id")
			}
			view := sceneView{tenant: "a", source: storeOfRequests(entries), entries: entries}
			for _, stage := range []string{"", "| drop id_extracted", "| keep id, n"} {
				text := "avg(avg_over_time({app=`a`} | json " + stage + " | unwrap n [1m]))"
				p := rangeParams(t, text, sceneBegin, count*time.Second)
				require.Empty(t, diffRepeated(t.Context(), newColumnAsker(), view, p), "%s over %v", text, e)
			}
		}
	}
}
