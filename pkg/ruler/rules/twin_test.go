package rules

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
)

// token is a field of some lines on which the rules fail. No rule asks for it.
const token = "tk-51d0c2"

// twinShapes are rules in published shapes. The mended twin has a filter in place of MEND.
var twinShapes = []struct {
	expr string
	// low is set for a rule about silence or a low count.
	low bool
}{
	{expr: `sum by (user) (count_over_time({app="APP"} | json | result!="ok" MEND [2m])) > 3`},
	{expr: `sum by (user) (count_over_time({app="APP"} | json | status>=500 MEND [2m])) / ` +
		`sum by (user) (count_over_time({app="APP"} | json MEND [2m])) > 0.5`},
	{expr: `max_over_time({app="APP"} | json | unwrap took MEND [1m]) by (user) > 2`},
	{expr: `topk(2, sum by (user) (sum_over_time({app="APP"} | json | unwrap took MEND [1m]))) > 2`},
	{expr: `sum by (user, share) (count_over_time({app="APP"} | json | status>=500 MEND | ` +
		`regexp "share (?P<share>[^ ]+) " [1m])) > 0`},
	{expr: `absent_over_time({app="APP"} | json | result!="none" MEND [1m])`, low: true},
	{expr: `sum(count_over_time({app="APP"} | json | result!="none" MEND [2m])) < 9`, low: true},
}

const twinMinutes = 60

// dirtyService returns the lines of a service with incidents and pauses, and the minutes that have unparsable ones.
func dirtyService(rng *rand.Rand) (source *enginetest.Queryable, dirty map[int]bool) {
	source = enginetest.New(enginetest.Options{})
	dirty = map[int]bool{}
	failing := make([]bool, 6)
	isDown := false
	dirt := []float64{0.3, 0.6, 1}[rng.IntN(3)]
	for minute := range twinMinutes {
		at := epoch.Add(time.Duration(minute)*time.Minute - 30*time.Second).UnixNano()
		add := func(n int, line string) {
			for range n {
				at++
				source.Add(labels.FromStrings("app", "shop"), model.Entry{Timestamp: at, Line: line})
			}
		}
		if dirty[minute] = rng.Float64() < dirt; dirty[minute] {
			add(1+rng.IntN(20), "panic: cannot start")
		}
		if isDown = isDown != (rng.IntN(7) == 0); isDown {
			continue
		}
		if dirty[minute] {
			add(1, `{"user":"u0","result":"ok","status":"-","took":"-","token":"`+token+`"}`)
		}
		for user := range failing {
			add(1, fmt.Sprintf(`{"user":"u%d","result":"ok","status":200,"took":0.1}`, user))
			if failing[user] = failing[user] != (rng.IntN(6) == 0); failing[user] {
				const failure = `{"user":"u%d","result":"refused","status":503,"took":%d,"msg":"share %s is full"}`
				add(4, fmt.Sprintf(failure, user, 3+user, "B\xfcro"))
			}
		}
	}
	return source, dirty
}

func queryOver(source *enginetest.Queryable) QueryFunc {
	return func(ctx context.Context, text string, ts time.Time) (samples []Sample, _ error) {
		req := engine.MetricRequest{Query: engine.Query{Text: text, End: ts.UnixNano()}, Instant: true}
		if err := req.Parse(); err != nil {
			return nil, err
		}
		res, err := new(engine.Engine).Run(ctx, source, req, engine.Limits{})
		if err != nil {
			return nil, err
		}
		for _, s := range res.Value.(engine.Vector) {
			samples = append(samples, Sample{Labels: s.Labels, Value: s.Points[0].V})
		}
		return samples, nil
	}
}

// watched is a group with the alerts that Alertmanager has got from it.
type watched struct {
	t      *testing.T
	e      *Evaluator
	firing map[string]bool
	// changes has the firings and resolutions of the last evaluation, and of what has preceded it.
	changes []string
}

func watch(t *testing.T, g Group, maxSeries int) *watched {
	return &watched{t: t, firing: map[string]bool{}, e: NewEvaluator(g, Options{
		ExternalURL:     &url.URL{},
		DefaultInterval: time.Minute,
		OutageTolerance: time.Hour,
		MaxSeries:       func() int { return maxSeries },
		Logger:          slog.New(slog.DiscardHandler),
	})}
}

func (w *watched) receive(due []DueAlert) {
	require.NotContains(w.t, jsonOf(w.t, due), token)
	for i := range due {
		key := jsonOf(w.t, due[i].Labels)
		if fires := due[i].State == Firing; fires != w.firing[key] {
			w.changes = append(w.changes, due[i].State.String()+key)
			w.firing[key] = fires
		}
	}
	maps.DeleteFunc(w.firing, func(_ string, fires bool) bool { return !fires })
	slices.Sort(w.changes)
}

func (w *watched) evaluate(ts time.Time, query QueryFunc) {
	w.e.Eval(w.t.Context(), ts, query)
	w.receive(w.e.Due(ts))
}

// restart goes on with a version of the group, and with the saved state.
func (w *watched) restart(g Group, ts time.Time) {
	saved := jsonOf(w.t, w.e.Snapshot())
	require.NotContains(w.t, saved, token)
	var s Snapshot
	require.NoError(w.t, json.Unmarshal([]byte(saved), &s))
	w.e = NewEvaluator(g, w.e.opts)
	require.True(w.t, w.e.Restore(s, ts))
}

// edit goes on with another version of the group.
func (w *watched) edit(g Group, ts time.Time) {
	old := w.e
	w.e = NewEvaluator(g, old.opts)
	w.e.CopyState(old, ts)
	w.receive(old.Resolutions(ts, nil))
}

func jsonOf(t *testing.T, v any) string {
	text, err := json.Marshal(v)
	require.NoError(t, err)
	return string(text)
}

// TestRuleFiresAndResolvesAsItsMendedTwin runs a rule over lines that it cannot all parse, through restarts and edits
// of other rules of its name. Its twin skips such lines itself, and is left alone.
func TestRuleFiresAndResolvesAsItsMendedTwin(t *testing.T) {
	reached := map[string]int{}
	for seed := range testshort.Rounds(10 * len(twinShapes)) {
		rng := rand.New(rand.NewPCG(uint64(seed), 1))
		shape := twinShapes[seed%len(twinShapes)]
		source, dirty := dirtyService(rng)
		query := queryOver(source)
		hold := Duration(time.Duration(rng.IntN(3)) * time.Minute)
		keep := Duration(time.Duration(rng.IntN(2)) * 2 * time.Minute)
		limit, maxSeries := []int{0, 4}[rng.IntN(2)], []int{0, 2}[rng.IntN(2)]
		rule := func(app, mend string) Rule {
			expr := strings.NewReplacer("APP", app, "MEND", mend).Replace(shape.expr)
			return Rule{Alert: "A", Expr: expr, For: hold, KeepFiringFor: keep}
		}
		withNamesakes := func() Group {
			g := Group{Name: "g", Limit: limit, Rules: []Rule{rule("shop", "")}}
			for range rng.IntN(3) {
				quiet := Rule{Alert: "A", Expr: fmt.Sprintf(`rate({app="mail%d"}[1m]) > 0`, rng.IntN(3))}
				g.Rules = slices.Insert(g.Rules, rng.IntN(len(g.Rules)+1), quiet)
			}
			return g
		}
		mended := Group{Name: "g", Limit: limit, Rules: []Rule{rule("shop", `| __error__=""`)}}
		got, twin, unlimited := watch(t, withNamesakes(), maxSeries), watch(t, mended, maxSeries), watch(t, mended, 0)

		cleanMinutes := 0
		for minute := range twinMinutes {
			ts := epoch.Add(time.Duration(minute) * time.Minute)
			where := fmt.Sprintf("seed %d, minute %d: %s", seed, minute, shape.expr)
			before := maps.Clone(got.firing)
			got.changes, twin.changes = nil, nil
			switch action := rng.IntN(10); {
			case minute == 0:
			case action == 0:
				got.restart(got.e.Group(), ts)
			case action == 1:
				got.restart(withNamesakes(), ts)
			case action == 2:
				got.edit(withNamesakes(), ts)
			}
			for _, w := range []*watched{got, twin, unlimited} {
				w.evaluate(ts, query)
			}

			for key := range before {
				require.Equal(t, unlimited.firing[key], got.firing[key], "%s ends with its cause; %s", key, where)
			}
			if cleanMinutes++; dirty[minute] {
				cleanMinutes = 0
				reached["changes among dirt"] += len(got.changes)
			}
			reached["skipped series"] += len(unlimited.firing) - len(twin.firing)
			switch {
			case !shape.low:
				require.Equal(t, twin.changes, got.changes, where)
			case len(twin.firing) == 0:
				require.Empty(t, got.firing, where)
			case cleanMinutes > 4 && keep == 0: // The window and the wait have had no unparsable line.
				require.Equal(t, twin.firing, got.firing, where)
			case len(got.firing) == 0:
				reached["the exception"]++
			}
		}
	}
	if !testing.Short() {
		for _, what := range []string{"changes among dirt", "skipped series", "the exception"} {
			require.Greater(t, reached[what], 50, what)
		}
	}
}

func TestSkippedLinesNeitherCompleteNorRestartTheWaitOfALowCount(t *testing.T) {
	source := enginetest.New(enginetest.Options{})
	rule := Rule{Alert: "A", Expr: `sum(count_over_time({app="shop"} | json | result!="none" [1m])) < 5`}
	rule.For = Duration(2 * time.Minute)
	w := watch(t, Group{Name: "g", Rules: []Rule{rule}}, 0)
	for minute, plainLines := range []int{9, 0, 9, 9, 9, 0, 9} {
		ts := epoch.Add(time.Duration(minute) * time.Minute)
		for i, line := range append(slices.Repeat([]string{"plain"}, plainLines), `{"result":"ok"}`) {
			source.Add(labels.FromStrings("app", "shop"), model.Entry{Timestamp: ts.UnixNano() - int64(i), Line: line})
		}
		w.evaluate(ts, queryOver(source))
		require.Equal(t, minute >= 5, len(w.firing) > 0, minute)
	}
}
