package logdiff

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// querier runs queries on lines in memory.
type querier struct{ src *enginetest.Queryable }

func (q querier) Query(ctx context.Context, p engine.Request) (engine.Result, error) {
	return new(engine.Engine).Run(ctx, q.src, p, engine.Limits{})
}

var start = time.Date(2026, 3, 14, 8, 0, 0, 0, time.UTC)

const (
	services = 5
	hosts    = 5
	usual    = 60_000 // lines, all of which are read
	late     = "the lease is renewed late"
)

// event is a line that a service is going to write.
type event struct {
	service, host, customer int
	now                     bool // it is in the last quarter of the hour
	late                    bool // and in its second half
	took                    int
	level, text, version    string
}

// differences writes an hour of ordinary lines of some services, which plant may change, and returns what differs in
// its last quarter. An hour earlier, service 1 had one late warning.
func differences(t *testing.T, total int, plant func(*event)) []*Row {
	t.Helper()
	rnd := rand.New(rand.NewPCG(1, 2))
	src := enginetest.New(enginetest.Options{})
	streams := map[string][]model.Entry{"service1": {{Timestamp: start.Add(-time.Hour).UnixNano(), Line: `level=warn msg="` + late + `"`, Metadata: []model.Pair{{Name: "detected_level", Value: "warn"}}}}}
	for i := range total {
		at := start.Add(time.Hour * time.Duration(i) / time.Duration(total))
		e := event{
			service: rnd.IntN(services), host: rnd.IntN(hosts), customer: rnd.IntN(60), now: i >= total*3/4, late: i >= total*7/8, took: 20 + rnd.IntN(80), level: "info",
			text: fmt.Sprintf("order %d is taken", rnd.IntN(1e6)), version: "1.4.2",
		}
		switch rnd.IntN(50) {
		case 0:
			e.level, e.text = "warn", fmt.Sprintf("stock of article %d is low", rnd.IntN(1000))
		case 1:
			e.level, e.text = "error", fmt.Sprintf("order %d failed: card is refused", rnd.IntN(1e6))
		case 2:
			e.text = "heartbeat sent"
		}
		plant(&e)
		if e.text == "" {
			continue
		}
		set := fmt.Sprintf("service%d", e.service)
		line := fmt.Sprintf(`{"level":%q,"msg":%q,"host":"web%d","customer":"c%d","took_ms":%d,"version":%q,"trace_id":"%x"}`,
			e.level, e.text, e.host, e.customer, e.took, e.version, rnd.Uint64())
		streams[set] = append(streams[set], model.Entry{Timestamp: at.UnixNano() + int64(i), Line: line, Metadata: []model.Pair{{Name: "detected_level", Value: e.level}}})
	}
	for name, entries := range streams {
		for _, e := range entries {
			src.Add(labels.FromStrings("service_name", name, "env", "prod"), e)
		}
	}
	expr, err := syntax.ParseLog(`{env="prod"}`)
	require.NoError(t, err)
	quarter := start.Add(45 * time.Minute).UnixNano()
	req := Request{
		Query: `{env="prod"}`, Expr: expr, Limit: 50,
		Now: TimeRange{quarter, start.Add(time.Hour).UnixNano()}, Other: TimeRange{start.UnixNano(), quarter},
	}
	var rows []*Row
	var progress Progress
	require.NoError(t, Compare(t.Context(), querier{src}, req, func(v any) error {
		switch v := v.(type) {
		case *Row:
			rows = append(rows, v)
		case Progress:
			progress = v
		}
		return nil
	}))
	if total > maxLines {
		require.EqualValues(t, total, progress.Of)
		require.InDelta(t, 0.75*maxLines, progress.Read, 0.25*maxLines+parts)
	} else {
		require.Equal(t, progress.Of, progress.Read)
	}
	require.Equal(t, []string{"trace_id"}, progress.LeftOut)
	for i, r := range rows {
		t.Logf("%d %s %s %s=%s %.4f was %.4f, %v, %s", i, r.Kind, r.Service, r.Name, r.Value, r.Now, r.Other, r.With, r.LogQL)
		if r.Kind != kindNumber && total <= maxLines { // the query of each row finds its lines
			expr, err := syntax.ParseLog(r.LogQL)
			require.NoError(t, err, r.LogQL)
			res, err := querier{src}.Query(t.Context(), engine.LogRequest{
				Query: engine.Query{Text: r.LogQL, Expr: expr, Start: req.Now.Start, End: req.Now.End},
				Limit: usual,
			})
			require.NoError(t, err)
			var n int64
			for _, s := range res.Value.(engine.Streams) {
				n += int64(len(s.Entries))
			}
			require.Equal(t, r.Lines, n, r.LogQL)
		}
	}
	return rows
}

func TestNothingDiffers(t *testing.T) {
	testshort.Skip(t)
	require.Empty(t, differences(t, usual, func(*event) {}))
	again := false
	require.Empty(t, differences(t, usual, func(e *event) {
		if e.now && !again && e.service == 1 {
			again, e.level, e.text = true, "warn", late
		}
	}), "a warning that comes now and then")
}

// Many lines are sampled, but every warning is read.
func TestOneWarningOfMany(t *testing.T) {
	testshort.Skip(t)
	warned, failed := false, int64(0)
	rows := differences(t, 300_000, func(e *event) {
		switch {
		case !e.now:
		case !warned:
			warned, e.level, e.text = true, "warn", "the cache is switched off"
		case e.service == 2 && e.host == 1:
			e.level, e.text = "error", "the database does not answer"
			failed++
		case e.service == 3 && e.host == 1:
			e.version = "1.5.0"
		}
	})
	require.GreaterOrEqual(t, len(rows), 3)
	require.Equal(t, "the database does not answer", rows[0].Value)
	require.Equal(t, failed, rows[0].Lines)
	require.Equal(t, "1.5.0", rows[1].Value)
	require.InDelta(t, 0.2, rows[1].Now, 0.02, "a share that is read off a sample")
	require.Equal(t, "the cache is switched off", rows[2].Value)
	require.EqualValues(t, 1, rows[2].Lines)
}

// The start of a change is when it came, not the first part that differs by chance.
func TestSince(t *testing.T) {
	testshort.Skip(t)
	rows := differences(t, usual, func(e *event) {
		if e.service == 4 && (e.customer < 20 || e.late && e.customer < 50) {
			e.version = "1.5.0"
		}
	})
	i := slices.IndexFunc(rows, func(r *Row) bool { return r.Value == "1.5.0" })
	require.GreaterOrEqual(t, i, 0)
	since, err := strconv.ParseInt(rows[i].Since, 10, 64)
	require.NoError(t, err)
	require.WithinDuration(t, start.Add(52*time.Minute+30*time.Second), time.Unix(0, since), 75*time.Second)
}

func TestPatterns(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	for i := range 30 {
		src.Add(labels.FromStrings("service_name", []string{"a", "b"}[i%2]), model.Entry{Timestamp: start.Add(time.Duration(i) * time.Minute).UnixNano(), Line: fmt.Sprintf("order %d is taken", i)})
	}
	expr, err := syntax.ParseLog(`{service_name=~".+"}`)
	require.NoError(t, err)
	middle := start.Add(20 * time.Minute).UnixNano()
	req := Request{
		Query: `{service_name=~".+"}`, Expr: expr, Limit: 50, Patterns: true,
		Now: TimeRange{middle, start.Add(30 * time.Minute).UnixNano()}, Other: TimeRange{start.UnixNano(), middle},
	}
	var got []string
	require.NoError(t, Compare(t.Context(), querier{src}, req, func(v any) error {
		if r, ok := v.(*Row); ok {
			got = append(got, fmt.Sprint(r.Service, ": ", r.Value, " ", r.Lines, " ", r.OtherLines))
		}
		return nil
	}))
	require.ElementsMatch(t, []string{"a: order <_> is taken 5 10", "b: order <_> is taken 5 10"}, got)
}

// Each fault must be among the first three rows.
func TestPlantedFaults(t *testing.T) {
	testshort.Skip(t)
	warned := false
	for _, c := range []struct {
		name  string
		plant func(*event)
		found func(*Row) bool
	}{
		{"certificate", func(e *event) {
			if e.now && e.service == 3 && e.customer < 2 {
				e.level, e.text = "error", "x509: certificate has expired or is not yet valid"
			}
		}, func(r *Row) bool {
			return r.Kind == kindPattern && r.Service == "service3" && r.Other == 0 && r.Level == "error"
		}},
		{"slow host", func(e *event) {
			if e.now && e.service == 1 && e.host == 4 {
				e.took *= 20
			}
		}, func(r *Row) bool {
			return r.Kind == kindNumber && r.Name == "took_ms" && len(r.With) == 1 && r.With[0] == "host=web4"
		}},
		{"bad customer", func(e *event) {
			if e.now && e.service == 2 && e.customer == 17 {
				e.level, e.text = "error", "request refused: quota is used up"
			}
		}, func(r *Row) bool { return r.Service == "service2" && len(r.With) > 0 && r.With[0] == "customer=c17" }},
		{"vanished heartbeat", func(e *event) {
			if e.now && e.service == 0 && e.text == "heartbeat sent" {
				e.text = ""
			}
		}, func(r *Row) bool { return r.Service == "service0" && r.Value == "heartbeat sent" && r.Now == 0 }},
		{"one warning", func(e *event) {
			if e.now && !warned {
				warned = true
				e.level, e.text = "warn", "the cache is switched off"
			}
		}, func(r *Row) bool { return r.Value == "the cache is switched off" && r.Lines == 1 }},
		{"changed version", func(e *event) {
			if e.now && e.service == 4 && e.host < 2 {
				e.version = "1.5.0"
			}
		}, func(r *Row) bool { return r.Service == "service4" && r.Value == "1.5.0" && r.Other == 0 }},
	} {
		t.Run(c.name, func(t *testing.T) {
			rows := differences(t, usual, c.plant)
			found := -1
			for i, r := range rows {
				if found < 0 && c.found(r) {
					found = i
				}
			}
			require.GreaterOrEqual(t, found, 0)
			require.Less(t, found, 3)
			since, err := strconv.ParseInt(rows[found].Since, 10, 64)
			require.NoError(t, err)
			require.WithinDuration(t, start.Add(45*time.Minute), time.Unix(0, since), 2*time.Minute)
		})
	}
}
