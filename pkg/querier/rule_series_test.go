package querier_test

import (
	"fmt"
	"log/slog"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/querier"
	"logstore/pkg/ruler/rules"
)

// TestAlertsInAnOutage evaluates rules over too many series and a line that cannot be parsed, alone and in shards on
// three members. The second evaluation may use cached slices, which must not change what other queries get.
func TestAlertsInAnOutage(t *testing.T) {
	const (
		limit  = 5
		failed = `sum by (n) (count_over_time({app=~".+"} | json | status!="200" [40m]))`
		all    = `sum by (n) (count_over_time({app=~".+"} | json | __error__="" [40m]))`
	)
	for _, members := range []int{0, 3} {
		f := newFront(t, nil)
		f.use(t, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
			l.MaxQuerySeries = limit
			l.SplitInstantMetricQueriesByInterval = 10 * time.Minute
			if members > 0 {
				l.TSDBMaxBytesPerShard = 1
				d.Peers = newCrew(t, members, f.src).peers(f.src)
			}
		}, f.src)
		for i := range 60 {
			at := f.now.UnixNano() - int64(i)*int64(30*time.Second)
			f.add(fmt.Sprint("a", i%7), at, fmt.Sprintf(`{"n":"%02d","status":500}`, i%20))
		}
		f.add("a0", f.now.Add(-25*time.Minute).UnixNano()+1, "panic")

		quote := map[string]string{"lines": "{{ range lines 1 }}{{ .Labels.n }}{{ end }}"}
		group := rules.Group{Name: "g", Rules: []rules.Rule{
			{Alert: "Many", Expr: failed + " > 0"},
			{Alert: "One", Expr: "(" + all + " or 0 * " + all + `) and label_replace(vector(1), "n", "19", "", "")`,
				Annotations: quote},
			{Record: "r", Expr: all},
		}}
		e := rules.NewEvaluator(group, rules.Options{
			ExternalURL:     &url.URL{},
			DefaultInterval: time.Minute,
			MaxSeries:       func() int { return limit },
			Logs:            f.q.QueryRuleLines,
			Logger:          slog.New(slog.DiscardHandler),
		})
		for range 2 {
			e.Eval(ofTenant(t), f.now, f.q.QueryRule)
			status := e.Status("").Rules
			var got []string
			for _, a := range *status[0].Alerts {
				got = append(got, a.Labels.Get("n")+"="+a.Value)
			}
			require.Equal(t, []string{"00=3e+00", "01=3e+00", "02=3e+00", "03=3e+00", "04=3e+00"}, got)
			require.Contains(t, status[0].LastError, "15 of 20 series were skipped")
			require.Empty(t, status[1].LastError)
			require.Equal(t, "19", (*status[1].Alerts)[0].Annotations.Get("lines"))
			require.Equal(t, engine.SeriesError(limit).Error(), status[2].LastError)

			_, err := f.q.QueryRule(ofTenant(t), failed+" > 100", f.now)
			require.ErrorIs(t, err, engine.ErrPipeline)
		}
	}
}
