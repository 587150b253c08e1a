package ingester

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/shortcut"
	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

func oneOf(r refeval.Random, list ...string) string { return list[r.IntN(len(list))] }

// attributedEntry returns line n of a pod. Its attributes are constant, rare, unique or missing, and some are named
// like a label of the stream or a field of the line.
func attributedEntry(r refeval.Random, pod, n int) refeval.Entry {
	pairs := map[string]string{
		"detected_level": oneOf(r, "info", "info", "info", "error"),
		"node":           "node-" + strconv.Itoa(pod%2),
		"version":        "1." + strconv.Itoa(n/150),
		"span_id":        fmt.Sprintf("%016x", r.Uint64()),
		"user":           "u" + strconv.Itoa(r.IntN(40)),
		"status":         oneOf(r, "200", "200", "200", "404", "500"),
		"took":           strconv.Itoa(r.IntN(500)),
		"route":          oneOf(r, "/a", "/b", "/c/d"),
	}
	for k := range 8 * pod {
		pairs["resource_"+strconv.Itoa(k)] = fmt.Sprintf("attribute %d of pod %d", k, pod)
	}
	if r.IntN(10) == 0 {
		pairs[oneOf(r, "app", "app_extracted", "route_extracted", "took")] = oneOf(r, "other", "1e2")
	}
	if r.IntN(4) == 0 {
		delete(pairs, oneOf(r, "node", "status", "took", "route", "version", "detected_level"))
	}
	if r.IntN(60) == 0 {
		clear(pairs)
	}

	e := refeval.Entry{Stream: labels.FromStrings("app", "shop-"+strconv.Itoa(pod/2), "pod", strconv.Itoa(pod))}
	e.Timestamp = plainBegin + int64(n)*1e9 + r.Int64N(1e9)
	e.Line = fmt.Sprintf("order=%d user=u1 route=%s status=%s", n, oneOf(r, "/a", "/z"), oneOf(r, "200", "503"))
	for _, name := range slices.Sorted(maps.Keys(pairs)) {
		e.Metadata = append(e.Metadata, model.Pair{Name: name, Value: pairs[name]})
	}
	return e
}

// queryOfAttributes returns a query that filters, groups or unwraps by the metadata of attributedEntry.
func queryOfAttributes(t *testing.T, r refeval.Random, entries []refeval.Entry) difftest.Params {
	t.Helper()
	pair := model.Pair{Name: "user", Value: "nobody"}
	if pairs := entries[r.IntN(len(entries))].Metadata; len(pairs) > 0 {
		pair = pairs[r.IntN(len(pairs))]
	}
	stages := `{app=~".+"} `
	for range r.IntN(3) {
		stages += oneOf(r,
			fmt.Sprintf("| %s=%q ", pair.Name, pair.Value), fmt.Sprintf("| %s!=%q ", pair.Name, pair.Value),
			`| user="u1" or user="u41" `, `| user="u41" or status>=500 `, `| status>=500 `, `| route!="" `,
			`| node="" `, `| app_extracted="other" `, `| route=~"/a|/z" `, `| detected_level="error" `,
			`| drop route `, `| keep took, node `, `| logfmt `, `|= "/z" `,
			fmt.Sprintf("| __search__=~`? %s` ", oneOf(r, "user:u1", "-user:u1", "route:/z", "order:7 OR version:1.1")),
		)
	}
	by := oneOf(r, "", "detected_level", "app", "node, route", "app_extracted", "route_extracted", "version", "span_id")
	p := difftest.Params{
		Text: oneOf(r,
			stages,
			fmt.Sprintf("sum by (%s) (count_over_time(%s[1m]))", by, stages),
			fmt.Sprintf("sum by (%s) (count_over_time(%s[1m]))", by, stages),
			fmt.Sprintf("sum by (%s) (bytes_over_time(%s[90s]))", by, stages),
			fmt.Sprintf(`%s_over_time(%s| unwrap took | __error__="" [1m]) by (%s)`,
				oneOf(r, "avg", "max", "last"), stages, by),
			fmt.Sprintf(`max by (%s) (max_over_time(%s| unwrap took | __error__="" [2m]))`, by, stages),
		),
		Start:     plainBegin + r.Int64N(100)*1e9,
		End:       plainBegin + (101+r.Int64N(300))*1e9,
		Step:      time.Minute,
		Limit:     []int{0, 10}[r.IntN(2)],
		Direction: []model.Direction{model.Forward, model.Backward}[r.IntN(2)],
	}
	var err error
	p.Expr, err = syntax.Parse(p.Text)
	require.NoError(t, err, p.Text)
	return p
}

// TestAttributesAgainstPlain compares queries of lines with many attributes with the reference evaluator. The queries
// come between the pushes, so heads have pieces of earlier queries. Some pushes are late, and some are repeated.
func TestAttributesAgainstPlain(t *testing.T) {
	before := shortcut.Counts()
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 12) {
		r := refeval.NewRandom(seed)
		cfg := testConfig("")
		cfg.BlockSize, cfg.SyncPeriod = []int{8 << 10, 256 << 10, 256 << 10}[r.IntN(3)], 0
		n := build(t, cfg, newMemStore(), nil)
		n.describer.skipIndexes = &memSkipIndexes{}
		n.run()
		require.Eventually(t, func() bool { return n.Ready() == nil }, waitLong, waitShort)

		// The lines are of schema v13, of an earlier one, or of both.
		store := refeval.Levels{Detector: logline.DefaultDetector}
		store.V13From = []int64{0, 2 * plainBegin, plainBegin + 200e9}[seed%3]

		var entries []refeval.Entry
		for len(entries) < 400 {
			for range 1 + r.IntN(80) {
				e := attributedEntry(r, r.IntN(3), len(entries))
				if len(entries) > 0 && r.IntN(200) == 0 {
					pushEntry(n, &entries[r.IntN(len(entries))])
				}
				if r.IntN(200) == 0 {
					e.Timestamp -= r.Int64N(100e9)
				}
				pushEntry(n, &e)
				entries = append(entries, e)
			}
			if r.IntN(6) == 0 {
				require.NoError(t, n.spiller.spillChunks(t.Context(), func(*memChunk) bool { return true }))
			}

			slices.SortFunc(entries, func(a, b refeval.Entry) int { return int(a.Timestamp - b.Timestamp) })
			for range 5 {
				p := queryOfAttributes(t, r, entries)
				p.Levels = pipeline.Levels{
					Asked:     pipeline.NamesLevel(p.Expr),
					BeforeV13: model.Intervals{{Start: math.MinInt64, End: store.V13From}},
					Tenants:   map[string]pipeline.TenantLevels{"t": {Detector: store.Detector}},
				}.Within(model.Interval{Start: 0, End: math.MaxInt64})
				diff := difftest.Diff(store.Seen(entries, p.Expr), p, func(p difftest.Params) (engine.Value, error) {
					res, err := ask(t, n.Ingester, p)
					return res.Value, err
				})
				require.Empty(t, diff, "the answer differs from the lines: PLAIN_SEED=%d: %s", seed, p.Text)
			}
		}
		n.end()
	}

	if testing.Short() {
		return // A few rounds need not reach what is counted.
	}
	for _, name := range []string{
		"head: has its columns from an earlier query",
		"head: skipped for lack of a value of metadata",
		"block: filtered by some of its metadata",
	} {
		require.Greater(t, shortcut.Counts()[name], before[name], name)
	}
}

// A dashboard that is refreshed after each push reads no line of a head, and the head keeps few pieces.
func TestHeadsWithAttributesAreAnsweredByColumns(t *testing.T) {
	for _, pod := range []int{0, 3} { // The first stays in batches for long, and the second gets a builder at once.
		r := refeval.NewRandom(1)
		n := start(t, testConfig(""), newMemStore(), nil)
		most := 0
		for k := range 400 {
			e := attributedEntry(r, pod, k)
			if len(e.Metadata) == 0 {
				continue
			}
			pushEntry(n, &e)
			index := n.chunks()[0].CachedBlockIndex(nil, skipindex.Columns)
			most = max(most, len(index.Blocks()))
		}
		require.Greater(t, most, 1, "the head was described as a whole for each query")
		require.LessOrEqual(t, most, 5)

		for _, text := range []string{
			`sum by (detected_level) (count_over_time({app=~".+"} [1m]))`,
			`sum by (node) (count_over_time({app=~".+"} | status>=500 [1m]))`,
			`avg_over_time({app=~".+"} | unwrap status [1m]) by (route)`,
		} {
			p := difftest.Params{Text: text, Start: plainBegin, End: plainBegin + int64(plainSpan), Step: time.Minute}
			var err error
			p.Expr, err = syntax.Parse(text)
			require.NoError(t, err)
			res, err := ask(t, n.Ingester, p)
			require.NoError(t, err)
			require.NotEmpty(t, res.Value)
			require.Zero(t, res.Stats.LinesProcessed, text)
		}
		n.end()
	}
}

// Plain text has no columns of fields. A search needs none for a name that each entry has as metadata.
func TestSearchOfAnAttributeReadsNoSealedLine(t *testing.T) {
	cfg := testConfig("")
	cfg.BlockSize = 64 << 10
	n := build(t, cfg, newMemStore(), nil)
	n.describer.skipIndexes = &memSkipIndexes{}
	n.run()
	defer n.end()
	require.Eventually(t, func() bool { return n.Ready() == nil }, waitLong, waitShort)
	r := refeval.NewRandom(1)
	for k := range 1000 {
		line := fmt.Sprintf("order %x%x of customer=ann", r.Uint64(), r.Uint64())
		customer := []string{"ann", "bob"}[k%2]
		n.push("t", app("shop", at(plainBegin+int64(k+1)*1e8, line, "customer", customer, "node", "n1")))
	}
	n.streams.eachChunk(n.sealer.cutLocked)
	n.sealed()

	p := difftest.Params{Text: "sum(count_over_time({app=`shop`} | __search__=~`? customer:ann` [10m]))", Instant: true}
	p.Start, p.End = plainBegin+int64(plainSpan), plainBegin+int64(plainSpan)
	var err error
	p.Expr, err = syntax.Parse(p.Text)
	require.NoError(t, err)
	res, err := ask(t, n.Ingester, p)
	require.NoError(t, err)
	require.EqualValues(t, 500, res.Stats.PostFilterLines)
	require.Zero(t, res.Stats.LinesProcessed)
}
