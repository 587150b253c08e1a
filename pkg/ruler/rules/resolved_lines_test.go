package rules

import (
	"context"
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
)

const quotingRule = `
groups:
- name: g
  rules:
  - alert: A
    expr: sum by (app) (count_over_time({app="web"}[1m])) > 0
    annotations:
      plain: '{{ $labels.app }} has {{ $value }}'
      lines: '{{ range lines 3 }}{{ . }}{{ end }}'
      again: '{{ $labels.app }} {{ $value }}: {{ range lines 3 }}{{ .Line }}{{ else }}none{{ end }}'
      query: 'logs:{{ range query "{app=\"web\"}" }}{{ .Line }}{{ end }}'
      first: '{{ (lines 1 | first).Line }}'
      mixed: '{{ range query "vector(1)" }}{{ .Value }}{{ end }}:{{ range lines 1 }}{{ . }}{{ end }}'
`

// quoting returns a bench whose lookups find a line with a password.
func quoting(t *testing.T, text string) *bench {
	b := newBench(t, text)
	b.e.opts.Logs = func(context.Context, engine.LogRequest) (engine.Result, error) {
		entries := []engine.LogEntry{{Timestamp: epoch.UnixNano(), Line: "tulip"}}
		return engine.Result{Value: engine.Streams{{Labels: labels.FromStrings("app", "web"), Entries: entries}}}, nil
	}
	return b
}

func TestResolvedAlertQuotesNoLines(t *testing.T) {
	restart := func(t *testing.T, b *bench, change func(*Alert)) []DueAlert {
		saved, err := json.Marshal(b.e.Snapshot())
		require.NoError(t, err)
		var s Snapshot
		require.NoError(t, json.Unmarshal(saved, &s))
		change(&s.Rules[0].Alerts[0].Alert)
		b = quoting(t, quotingRule)
		require.True(t, b.e.Restore(s, epoch.Add(time.Minute)))
		return b.at(time.Minute).Alerts
	}
	for name, c := range map[string]struct {
		end   func(t *testing.T, b *bench) []DueAlert
		mixed string
	}{
		"its condition ends": {mixed: "2:", end: func(t *testing.T, b *bench) []DueAlert {
			b.set()
			alerts := b.at(time.Minute).Alerts
			saved, err := json.Marshal(b.e.Snapshot())
			require.NoError(t, err)
			require.NotContains(t, string(saved), "tulip")
			return alerts
		}},
		"its rule is removed": {mixed: "2:", end: func(_ *testing.T, b *bench) []DueAlert {
			return b.e.Resolutions(epoch.Add(time.Minute), nil)
		}},
		"its rule is edited": {mixed: "2:", end: func(t *testing.T, b *bench) []DueAlert {
			edited := quoting(t, ruleWith(`vector(0) > 1`, "other"))
			edited.e.CopyState(b.e, epoch.Add(time.Minute))
			return edited.at(time.Minute).Alerts
		}},
		"after a restart": {mixed: "2:", end: func(t *testing.T, b *bench) []DueAlert {
			return restart(t, b, func(*Alert) {})
		}},
		"after an upgrade": {mixed: ":", end: func(t *testing.T, b *bench) []DueAlert {
			return restart(t, b, func(a *Alert) { a.WithoutLines = nil })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := quoting(t, quotingRule)
				b.set(web(2))
				require.Equal(t, texts{
					"plain": "web has 2", "lines": "tulip", "again": "web 2: tulip", "query": "logs:tulip",
					"first": "tulip", "mixed": "2:tulip",
				}, b.at(0).Alerts[0].Annotations.Map())

				alerts := c.end(t, b)
				require.Len(t, alerts, 1)
				require.Equal(t, Inactive, alerts[0].State)
				require.Equal(t, texts{
					"plain": "web has 2", "lines": "", "again": "web 2: none", "query": "logs:",
					"first": "", "mixed": c.mixed,
				}, alerts[0].Annotations.Map())
			})
		})
	}
}

func TestFormatOfAnnotationsWithoutLines(t *testing.T) {
	const saved = `{"annotations":{"text":"found: tulip"},"withoutLines":{"text":"found: "},"state":2,"value":"1"}`
	var alert AlertSnapshot
	require.NoError(t, json.Unmarshal([]byte(saved), &alert))
	alert.resolve(epoch)
	require.Equal(t, texts{"text": "found: "}, alert.Annotations.Map())
}
