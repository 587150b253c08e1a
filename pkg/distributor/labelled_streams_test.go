package distributor

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/ingestrules"
	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
)

func labelRule(stages, name, value string) ingestrules.Rule {
	return ingestrules.Rule{
		Name:   stages + name,
		Match:  `{service_name="web"} ` + stages,
		Action: ingestrules.Label,
		Labels: map[string]string{name: value},
	}
}

// linesByStream makes a test's ingester record the lines of each stream, in the order in which they arrive.
func linesByStream(t *testing.T, m *memory) map[string][]string {
	lines := map[string][]string{}
	m.refuse = func(_ string, streams []writeapi.Stream) error {
		for _, s := range streams {
			require.True(t, slices.IsSortedFunc(s.Entries, compareTimestamps))
			for _, e := range s.Entries {
				lines[s.Text] = append(lines[s.Text], string(e.Line))
			}
		}
		return nil
	}
	return lines
}

func TestRulesDivideAStreamByLabels(t *testing.T) {
	lim := conformanceLimits()
	lim.MaxLabelNamesPerSeries, lim.MaxLineSize = 1, 30
	trial, ofLabelled := labelRule("", "trial", "yes"), dropRule(`{retention="long"}`)
	trial.DryRun = true
	d, m := withRules(t, lim,
		labelRule(`|= "token=vip"`, "tier", "gold"),
		maskRule(webStream, `token=(\w+)`),
		labelRule(`| __search__=~"? level>=error"`, "retention", "long"),
		labelRule(`| __search__=~"? level<=debug"`, "retention", "short"),
		labelRule("", "app", "replaced"),
		trial, ofLabelled, dropRule(webStream+` |= "noise"`),
	)
	stored := linesByStream(t, m)
	status, _ := pushTo(d, "u", stream(`{app="a", service_name="web"}`, "level=error 1", "level=info", "level=debug",
		"level=error noise", "level=error and far too long for the limit", "level=error token=vip",
		"level=debug GET /a 500", "level=error 2"))
	require.Equal(t, 400, status, "only the long line is refused")
	require.Equal(t, map[string][]string{
		`{app="a", service_name="web"}`:                                {"level=info"},
		`{app="a", retention="short", service_name="web"}`:             {"level=debug"},
		`{app="a", retention="long", service_name="web", tier="gold"}`: {"level=error token=[masked]"},
		`{app="a", retention="long", service_name="web"}`: {
			"level=error 1", "level=debug GET /a 500", "level=error 2",
		},
	}, stored)
	require.Equal(t, []string{"1 lines, 11 bytes", "0 lines, 0 bytes"}, effectsOf(d)[3:5])
}

// A label may shorten the life of a line, so a rule sets none where a drop rule would keep the line.
func TestLabelRulesAreAsCautiousAsDropRules(t *testing.T) {
	d, m := withRules(t, conformanceLimits(),
		labelRule(`| __search__=~"? duration<100ms OR host:web-1"`, "retention", "short"),
		labelRule(`| code < 400`, "retention", "short"),
	)
	stored := linesByStream(t, m)
	now, host := time.Now().UnixNano(), model.Pair{Name: "host", Value: "web-1"}
	const guessed = `{"method":"GET","url":"/","status":200,"responseTime":12}`
	status, text := pushTo(d, "u", stream(webStream, at(now, guessed), at(now+1, "duration=5ms"),
		at(now+2, "host=shop", host), at(now+3, "host=web-1", host),
		at(now+4, "none", model.Pair{Name: "code", Value: "none"}),
		at(now+5, "200", model.Pair{Name: "code", Value: "200"})))
	require.Equal(t, 204, status, text)
	require.Equal(t, map[string][]string{
		webStream: {guessed, "host=shop", "none"},
		`{retention="short", service_name="web"}`: {"duration=5ms", "host=web-1", "200"},
	}, stored)
}

func TestMovedRecordsKeepTheirLabels(t *testing.T) {
	lim := conformanceLimits()
	lim.UnorderedWrites = false
	d, m := withRules(t, lim, labelRule(`|= "error"`, "retention", "long"))
	stored, now := linesByStream(t, m), time.Now().UnixNano()
	export(t, d, 204, oneScope(logRecord(now, "error", nil), logRecord(now, "error", nil),
		logRecord(now, "info", nil), logRecord(now, "error 2", nil), logRecord(now+9, "last", nil)))
	require.Equal(t, map[string][]string{
		webStream:                                {"info", "last"},
		`{retention="long", service_name="web"}`: {"error", "error 2", "error"},
	}, stored)
}
