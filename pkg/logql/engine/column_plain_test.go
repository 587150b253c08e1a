package engine_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/fieldgen"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// sceneBegin is the timestamp of the first entry of the tests in this file.
const sceneBegin = int64(1_700_000_000e9)

// columnAsker runs queries on one engine with a cache of columns.
type columnAsker struct {
	engine engine.Engine
	// last are the statistics of the last query.
	last engine.Stats
}

func newColumnAsker() *columnAsker {
	cache := columns.New(columns.Config{MemoryBytes: 8 << 20, QueueBytes: 64 << 20}, nil)
	return &columnAsker{engine: engine.Engine{Columns: cache}}
}

// ask runs a query as a request of its own, and waits for the columns that it causes to be built.
func (a *columnAsker) ask(ctx context.Context, src logql.Queryable, p difftest.Params) (engine.Value, error) {
	res, err := a.engine.Run(logql.WithFetchStats(ctx, &logql.FetchStats{}), src, p.Request(), engine.Limits{})
	a.engine.Columns.Wait()
	a.last = res.Stats
	return res.Value, err
}

// sceneView is what a request for one tenant or for several tenants reads.
type sceneView struct {
	tenant  string
	source  logql.Queryable
	entries []refeval.Entry
}

// sceneViews returns two tenants whose entries have the same timestamps, and both tenants together.
func sceneViews(s *fieldgen.Scene, entries int) []sceneView {
	both, all := sceneView{tenant: "a|b"}, tenants{}
	var views []sceneView
	for _, id := range []string{"a", "b"} {
		described := *sharply
		described.FieldBytes = []int{0, 60, 150, 1 << 20}[s.IntN(4)]
		opts := enginetest.Options{BlockEntries: 8 + s.IntN(20), ChunkEntries: 40, Described: &described}
		all[id] = enginetest.New(opts)
		view := sceneView{tenant: id, source: all[id], entries: difftest.SceneEntries(s, entries, sceneBegin)}
		for _, e := range view.entries {
			all[id].Add(e.Stream, e.Entry)
			e.Stream = labels.NewBuilder(e.Stream).Set(model.TenantLabel, id).Labels()
			both.entries = append(both.entries, e)
		}
		views = append(views, view)
	}
	both.source = all
	return append(views, both)
}

// TestColumnsAgainstPlain compares answers from columns with the reference evaluator, and with answers from lines,
// which also shows errors that the reference evaluator leaves open. The queries of a round share one cache, so that
// each finds the columns of other pipelines and other tenants. COLUMN_SEED repeats a round; LOGSTORE_SOAK sets the
// duration.
func TestColumnsAgainstPlain(t *testing.T) {
	const entries = 48
	queries, failed, byFields, byMetadata := 0, 0, 0, 0
	for seed := range difftest.Seeds(t, "COLUMN_SEED", 60) {
		s, asker := fieldgen.NewScene(seed), newColumnAsker()
		s.Searches, s.Truncates = true, seed%2 == 0
		views := sceneViews(s, entries)
		for range 25 {
			p, err := difftest.SceneParams(s, sceneBegin, entries*time.Second)
			require.NoError(t, err, p.Text)
			view := views[s.IntN(len(views))]
			if diff := diffRepeated(t.Context(), asker, view, p); diff != "" {
				t.Errorf("COLUMN_SEED=%d, tenant %s: %s\n%s", seed, view.tenant, p.Text, diff)
				failed++
			}
			queries++
			byFields += int(min(1, asker.last.BlocksColumnar))
			byMetadata += int(min(1, asker.last.BlocksDescribed))
		}
		if failed >= 20 {
			return
		}
	}
	t.Logf("%d queries, %d answered by columns of lines, %d by columns of metadata", queries, byFields, byMetadata)
	if queries >= 1000 {
		require.Greater(t, byFields, queries/4)
		require.Greater(t, byMetadata, queries/100)
	}
}

// diffRepeated asks a query until columns answer it, and returns the first difference.
func diffRepeated(ctx context.Context, asker *columnAsker, view sceneView, p difftest.Params) string {
	ctx = tenant.Inject(ctx, view.tenant)
	lines, linesErr := new(engine.Engine).Run(ctx, view.source, p.Request(), engine.Limits{})
	var got engine.Value
	var err error
	for run := range 3 {
		got, err = asker.ask(ctx, view.source, p)
		if diff := diffValues(lines.Value, got, linesErr, err); diff != "" && !tiesMatter(view, p) {
			return fmt.Sprintf("run %d differs from the lines: %s", run, diff)
		}
	}
	if tiesMatter(view, p) {
		return ""
	}
	return difftest.Diff(view.entries, p, func(difftest.Params) (engine.Value, error) { return got, err })
}

// tiesMatter reports whether the answer depends on the order of entries of several tenants with equal timestamps.
func tiesMatter(view sceneView, p difftest.Params) bool {
	if _, several := view.source.(tenants); !several {
		return false
	}
	_, ordered := p.Expr.(*syntax.LogQuery)
	if agg, ok := p.Expr.(*syntax.RangeAggregation); ok {
		ordered = !agg.Properties().IgnoresTimes
	}
	return ordered
}

// TestDashboardsReadColumns checks that the usual queries of dashboards, among them those of the benchmark, read no
// line once their columns are built.
func TestDashboardsReadColumns(t *testing.T) {
	src := enginetest.New(enginetest.Options{BlockEntries: 100, Described: sharply})
	for i := range 300 {
		status, padding := 200+100*(i%4), "request completed in the usual way and without any further remark"
		for app, line := range map[string]string{
			"json":   fmt.Sprintf(`{"status":%d,"method":"GET","pod":"own","ms":%d,"msg":%q}`, status, i%7, padding),
			"logfmt": fmt.Sprintf(`status=%d duration=%dms uri=/a?x=%d msg=%q`, status, i%7, i%2, padding),
			"nginx":  fmt.Sprintf(`10.0.0.1 - - [today] "GET /a HTTP/1.1" %d %q`, status, padding),
		} {
			meta := []model.Pair{{Name: "detected_level", Value: []string{"info", "warn"}[i%2]}}
			entry := model.Entry{Timestamp: sceneBegin + int64(i)*1e9, Line: line, Metadata: meta}
			src.Add(labels.FromStrings("app", app, "pod", "p"), entry)
		}
	}
	const nginx = "{app=`nginx`} | pattern `<_> - - [<_>] \"<method> <path> <_>\" <status> <_>`"
	for _, text := range []string{
		`sum(count_over_time({app=~".+"} |= "request" != "500" [1m]))`,
		`sum by (detected_level) (count_over_time({app=~".+"} |~ "(?i)usual" [1m]))`,
		`sum by (detected_level) (count_over_time({app=~".+"} | drop __error__ [1m]))`,
		`sum by (pod) (bytes_rate({app=~".+"} | detected_level="warn" [1m]))`,
		`sum(count_over_time({app="json"} | json | status >= 500 [1m]))`,
		`sum by (status) (count_over_time({app="json"} | json | status = 400 [1m]))`,
		`sum by (pod) (count_over_time({app="json"} | json | __error__="" | status >= 500 [1m]))`,
		`sum by (pod_extracted) (count_over_time({app="json"} | json pod [1m]))`,
		`sum by (code) (rate({app="json"} | json | label_format code=status | keep code [1m]))`,
		`avg_over_time({app="json"} |= "request completed" | json | unwrap ms [1m]) by (pod)`,
		`quantile_over_time(0.99, {app="json"} |= "request completed" | json | unwrap ms [1m]) by (pod)`,
		`max_over_time({app="json"} | json | unwrap ms [1m]) by (method)`,
		`sum(count_over_time({app="logfmt"} | logfmt | duration > 3ms [1m]))`,
		`sum by (uri) (count_over_time({app="logfmt"} |= "request" | logfmt [1m]))`,
		`sum by (status) (count_over_time({app=~".+"} | json | logfmt | drop __error__, __error_details__ [1m]))`,
		`topk(10, sum by (path) (count_over_time(` + nginx + ` [1m])))`,
		"sum by (status) (count_over_time({app=`nginx`} | regexp ` (?P<status>[0-9]{3}) ` [1m]))",
		`{app="json"} | json | ms > 5000`,
		`count_over_time({app="json"} | json status | status = 500 [1m])`,
		`rate({app="logfmt"} | logfmt | duration > 3ms | keep status [1m])`,
		`avg_over_time({app="json"} | json ms | unwrap ms [1m])`,
		`avg(avg_over_time({app="json"} | json ms, status | unwrap ms [1m]))`,
		`sum without (path) (count_over_time(` + nginx + ` [1m]))`,
		"count_over_time({app=`nginx`} | regexp ` (?P<status>[0-9]{3}) ` [1m])",
		`sum by (status) (count_over_time({app="json"} | json | line_format "{{.ms}} {{.msg}}" | __error__="" [1m]))`,
	} {
		expr, err := syntax.Parse(text)
		require.NoError(t, err)
		p := difftest.Params{Text: text, Expr: expr, Start: sceneBegin, End: sceneBegin + 300e9, Step: time.Minute}
		asker := newColumnAsker()
		for range 3 {
			_, err = asker.ask(t.Context(), src, p)
			require.NoError(t, err, text)
		}
		require.Positive(t, asker.last.BlocksColumnar+asker.last.BlocksDescribed, text)
		require.Zero(t, asker.last.BlocksDecompressed, text)
	}
}
