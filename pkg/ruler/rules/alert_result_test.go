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

	b.set(customers("abcdw")...)
	b.at(2 * time.Minute)
	b.at(3 * time.Minute)
	require.Equal(t, "abw", b.firing(), "alerts that end make room")

	b.e.opts.MaxSeries = func() int { return 2 }
	b.at(3*time.Minute + time.Second)
	require.Equal(t, "abw", b.firing(), "no alert ends to make room")
	require.Contains(t, b.e.Status("").Rules[0].LastError, "2 of 5 series were skipped")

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

// evalSkipping evaluates a group whose queries fail unless they skip unparsable lines.
func (b *bench) evalSkipping(minute int, samples []Sample, gap error) {
	query := func(_ context.Context, text string, _ time.Time) ([]Sample, error) {
		if !strings.Contains(text, errorLabel) {
			return nil, fmt.Errorf("%w in a line", engine.ErrPipeline)
		}
		return samples, gap
	}
	b.e.Eval(b.t.Context(), epoch.Add(time.Duration(minute)*time.Minute), query)
}

func TestOnlyMissingDataAndTheGroupLimitHoldAlertsWhileLinesAreSkipped(t *testing.T) {
	const expr = `expr: 'sum by (customer) (count_over_time({app="web"} | json [1m]))'`
	b := benchOfThree(t, `limit: 2, rules: [{alert: A, `+expr+`}, {record: r, `+expr+`}]`)
	missing := &IncompleteError{Warnings: []string{"a member is missing"}}
	for minute, step := range []struct {
		found       string
		gap         error
		firing, why string
	}{
		{"ab", nil, "ab", "were skipped"},
		{"c", nil, "c", "were skipped"},
		{"d", missing, "cd", "a member is missing"},
		{"efg", nil, "cd", "exceeded limit of 2"},
		{"", nil, "", "were skipped"},
	} {
		b.evalSkipping(minute, customers(step.found), step.gap)
		status := b.e.Status("").Rules
		require.Equal(t, step.firing, b.firing())
		require.Contains(t, status[0].LastError, step.why)
		require.Equal(t, "pipeline error in a line", status[1].LastError, "a recording rule skips nothing")
	}
}

func TestSeriesThatDifferOnlyInInvalidBytesShareAnAlert(t *testing.T) {
	b := benchOfThree(t, "rules: [{alert: A, expr: vector(1)}]")
	b.set(
		Sample{Labels: labels.FromStrings("customer", "\xfc\xdf")},
		Sample{Labels: labels.FromStrings("customer", "\xe4\xdf")},
	)
	require.Zero(t, b.at(0).Failed)
	require.Equal(t, "\ufffd\ufffd", b.firing())
}
