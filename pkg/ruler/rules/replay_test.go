package rules

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"
)

// Each example has a letter for each minute, an x if the condition holds, and the minutes in which the alert fires and
// ends.
func TestReplayOfExamples(t *testing.T) {
	text, err := os.ReadFile("testdata/firings.json")
	require.NoError(t, err)
	var examples []struct {
		Rule
		Holds string
		Fires []string
	}
	require.NoError(t, json.Unmarshal(text, &examples))
	require.NotEmpty(t, examples)
	for _, e := range examples {
		minute := func(ts time.Time) int { return int(ts.Sub(epoch).Minutes()) }
		query := func(_ context.Context, _ string, ts time.Time) ([]Sample, error) {
			if e.Holds[minute(ts)] != 'x' {
				return nil, nil
			}
			return []Sample{web(1)}, nil
		}
		end := epoch.Add(time.Duration(len(e.Holds)-1) * time.Minute)
		g := Group{Interval: Duration(time.Minute), Rules: []Rule{e.Rule}}
		opts := watch(t, Group{}, 0).e.opts
		fired, err := Replay(t.Context(), g, opts, epoch, end, query)
		require.NoError(t, err)
		got := []string{}
		for _, f := range fired.Listed {
			got = append(got, fmt.Sprintf("%d-%d", minute(f.From), minute(f.To)))
			require.Equal(t, !strings.ContainsFunc(e.Holds[:minute(f.From)], func(r rune) bool { return r != 'x' }),
				f.AlreadyActive, e.Holds)
		}
		require.Equal(t, e.Fires, got, e.Holds)
	}
}

func TestReplayListsTheNewestFiringsAndThoseStillFiring(t *testing.T) {
	const minutes = 3000
	for _, steady := range []int{1, 1200} {
		query := func(_ context.Context, _ string, ts time.Time) (samples []Sample, _ error) {
			for i := range steady {
				samples = append(samples, Sample{Labels: labels.FromStrings("steady", fmt.Sprint(i))})
			}
			for i := range 30 {
				samples = append(samples, Sample{Labels: labels.FromStrings("pod", fmt.Sprint(ts.Unix(), i))})
			}
			return samples, nil
		}
		g := Group{Rules: []Rule{{Alert: "A", Expr: `vector(1)`}}}
		opts := Options{ExternalURL: &url.URL{}, DefaultInterval: 30 * time.Minute}
		end := epoch.Add(minutes * time.Minute)
		fired, err := Replay(t.Context(), g, opts, epoch, end, query)
		require.NoError(t, err)
		require.Equal(t, steady+30*(minutes/30+1), fired.Count)
		require.Equal(t, steady+30, fired.StillFiring)
		require.Len(t, fired.Listed, max(MaxListedFirings, 2*fired.StillFiring))
		for i, f := range fired.Listed {
			require.Equal(t, i < steady, f.Labels.Has("steady"))
			require.Equal(t, i < steady || f.From.Equal(end), f.StillFiring)
			require.True(t, i < steady || end.Sub(f.From) < 24*time.Hour)
		}
	}
}

func TestReplayExpandsEachLabelOnce(t *testing.T) {
	replay := func(label string) (fired []string) {
		g := Group{Rules: []Rule{{Alert: "A", Expr: `vector(1)`, Labels: map[string]string{"l": label}}}}
		query := func(_ context.Context, _ string, ts time.Time) ([]Sample, error) {
			value := float64(ts.Sub(epoch) / (12 * time.Hour))
			return []Sample{
				{Labels: labels.FromStrings("pod", "a"), Value: value}, {Labels: labels.FromStrings("pod", "b")},
			}, nil
		}
		opts := Options{ExternalURL: &url.URL{}, DefaultInterval: time.Minute}
		alerts, err := Replay(t.Context(), g, opts, epoch, epoch.Add(23*time.Hour), query)
		require.NoError(t, err)
		for _, a := range alerts.Listed {
			fired = append(fired, a.Labels.Get("l"))
		}
		return fired
	}
	require.Equal(t, []string{"a", "b"}, replay("{{ $labels.pod }}"))
	require.Equal(t, []string{"0", "0", "1"}, replay("{{ $value }}"))
	require.Equal(t, []string{"0", "0", "1", "1"}, replay(`{{ query "vector(1)" | first | value }}`))
	require.Equal(t, []string{"0", "0", "1", "1"}, replay(`{{ "rate({a=\"b\"}[1m])" | query | first | value }}`))
	for text, want := range map[string]bool{
		`{{ $labels.query }} slow query`:             false,
		`{{ $labels.db }}-query-{{ $labels.host }}`:  false,
		`{{ if eq $labels.a "query" }}now{{ end }}`:  false,
		`{{ $labels.db }} {{now}}`:                   true,
		"{{ `{a=\"}}\"}` | query }}":                 true,
		`{{ with printf "{a=%q}" .Labels.a|query }}`: true,
	} {
		require.Equal(t, want, readsTime.MatchString(text), text)
	}

	plain := testing.AllocsPerRun(1, func() { replay("plain") })
	require.Less(t, testing.AllocsPerRun(1, func() { replay("{{ $labels.pod }}") }), 2*plain)
}
