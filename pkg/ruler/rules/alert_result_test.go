package rules

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
)

// benchOfThree returns a bench whose max_query_series is 3.
func benchOfThree(t *testing.T, group string) *bench {
	b := newBench(t, "groups: [{name: g, "+group+"}]")
	b.e.opts.MaxSeries = func() int { return 3 }
	return b
}

// customers returns a sample for each letter.
func customers(letters string) (samples []Sample) {
	for _, c := range letters {
		samples = append(samples, Sample{Labels: labels.FromStrings("customer", string(c)), Value: 1})
	}
	return samples
}

// firing returns the letters of the firing alerts.
func (b *bench) firing() (letters string) {
	for _, a := range *b.e.Status("").Rules[0].Alerts {
		if a.State == "firing" {
			letters += a.Labels.Get("customer")
		}
	}
	return letters
}

func TestTooManySeries(t *testing.T) {
	b := benchOfThree(t, "rules: [{alert: A, expr: vector(1), for: 1m}]")
	b.set(customers("zyxwv")...)
	b.at(0)
	b.set(customers("abcvwxyz")...)
	res := b.at(time.Minute)
	require.Equal(t, "vwx", b.firing(), "new series do not restart the wait")
	require.Equal(t, 1, res.Failed)
	require.Contains(t, b.e.Status("").Rules[0].LastError, "5 of 8 series were skipped")
	require.Contains(t, res.Alerts[0].Annotations.Get(incompleteAnnotation), "max_query_series is 3")

	b.set(customers("abcd")...)
	b.at(2 * time.Minute)
	b.at(3 * time.Minute)
	require.Equal(t, "vwx", b.firing(), "nothing is resolved, and nothing added")

	b.set(customers("w")...)
	require.Zero(t, b.at(4*time.Minute).Failed)
	require.Equal(t, "w", b.firing())
	require.False(t, (*b.e.Status("").Rules[0].Alerts)[0].Annotations.Has(incompleteAnnotation))
}

func TestGroupLimitCountsSkippedSeries(t *testing.T) {
	b := benchOfThree(t, "limit: 4, rules: [{alert: A, expr: vector(1)}]")
	b.set(customers("abcde")...)
	require.Empty(t, b.at(0).Alerts)
	require.Equal(t, "exceeded limit of 4 with 5 alerts", b.e.Status("").Rules[0].LastError)
}

// TestAlertsStayBoundedWhileLinesAreSkipped uses a label that makes a new alert of one series at each evaluation.
func TestAlertsStayBoundedWhileLinesAreSkipped(t *testing.T) {
	const expr = `expr: 'sum(count_over_time({app="web"} | json [1m]))'`
	b := benchOfThree(t, `rules: [{alert: A, `+expr+`, labels: {customer: "{{ $value }}"}}, {record: r, `+expr+`}]`)
	for i := range 6 {
		query := func(_ context.Context, text string, _ time.Time) ([]Sample, error) {
			if !strings.Contains(text, errorLabel) {
				return nil, fmt.Errorf("%w in a line", engine.ErrPipeline)
			}
			return []Sample{{Value: float64(i)}}, nil
		}
		b.e.Eval(t.Context(), epoch.Add(time.Duration(i)*time.Minute), query)
	}
	require.Equal(t, "012", b.firing())
	status := b.e.Status("").Rules
	require.Contains(t, status[0].LastError, "further alerts were skipped")
	require.Equal(t, "pipeline error in a line", status[1].LastError, "a recording rule skips nothing")
}

func TestGroupLimitHoldsWhileLinesAreSkipped(t *testing.T) {
	const rules = `rules: [{alert: A, expr: 'sum by (customer) (count_over_time({app="web"} | json [1m]))'}]`
	for _, c := range []struct {
		limit, maxSeries int
		firing, why      string
	}{
		{2, 3, "ab", "has 2 (the limit of its group)"},
		{2, 0, "ab", "has 2 (the limit of its group)"},
		{4, 3, "abc", "has 3 (max_query_series)"},
	} {
		b := newBench(t, fmt.Sprintf("groups: [{name: g, limit: %d, %s}]", c.limit, rules))
		b.e.opts.MaxSeries = func() int { return c.maxSeries }
		for i, sample := range customers("abcdef") {
			query := func(_ context.Context, text string, _ time.Time) ([]Sample, error) {
				if !strings.Contains(text, errorLabel) {
					return nil, engine.ErrPipeline
				}
				return []Sample{sample}, nil
			}
			b.e.Eval(t.Context(), epoch.Add(time.Duration(i)*time.Minute), query)
		}
		require.Equal(t, c.firing, b.firing())
		require.Contains(t, b.e.Status("").Rules[0].LastError, c.why)
	}
}
