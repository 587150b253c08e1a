package rules

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"
)

// FiredAlert is a time in which an alert has fired.
type FiredAlert struct {
	Labels labels.Labels `json:"labels"`
	// From is when it has begun to fire, after the rule's `for`. To is when it was resolved, or the last evaluation.
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// Replay evaluates the first rule of a group, an alerting rule, at each step from start to end. It returns the alerts
// that have fired, the oldest first, and the last error that the rule has shown. It expands no annotation.
func Replay(
	ctx context.Context, g Group, opts Options, start, end time.Time, step time.Duration, query QueryFunc,
) (fired []FiredAlert, failure error) {
	opts.expansions = map[expansion]string{}
	opts.Logs = nil
	opts.DeliveredSince = nil
	opts.Logger = slog.New(slog.DiscardHandler)
	e := NewEvaluator(g, opts)
	e.alertingRules = 1 // The rule may lack a name.
	e.lines = newLineFinder(nil, query, step)
	st := e.rules[0]
	st.rule.Annotations = nil

	open := map[uint64]int{} // The alerts that fire, with their index in fired.
	for ts := start; !ts.After(end) && ctx.Err() == nil; ts = ts.Add(step) {
		failure = cmp.Or(e.evalAlert(ctx, st, ts, query, &Result{}), failure)
		for h, i := range open {
			fired[i].To = ts
			if a := st.active[h]; a == nil || a.State != Firing {
				delete(open, h)
			}
		}
		for h, a := range st.active {
			if _, isOpen := open[h]; a.State == Firing && !isOpen {
				open[h] = len(fired)
				fired = append(fired, FiredAlert{Labels: a.Labels, From: ts, To: ts})
			}
		}
	}
	slices.SortFunc(fired, func(a, b FiredAlert) int {
		return cmp.Or(a.From.Compare(b.From), labels.Compare(a.Labels, b.Labels))
	})
	return fired, failure
}

// readsTime matches a call of query or now: within an action, and outside its strings.
var readsTime = regexp.MustCompile(
	`{{((` + quotedText.String() + `|\x60[^\x60]*\x60|[^}"\x60])*[^.\w$}"\x60])?(query|now)\b`)

// ValueTemplates counts the labels of a group's first rule that a replay may have to expand for each sample.
func (g *Group) ValueTemplates() (n int) {
	for _, text := range g.labelsOf(&g.Rules[0]) {
		if IsTemplate(text) && (readsValue(text) || readsTime.MatchString(text)) {
			n++
		}
	}
	return n
}

func readsValue(text string) bool {
	return strings.Contains(text, "$value") || strings.Contains(text, ".Value")
}

// expansion has all that decides the result of a template. A replay meets the same ones at most of its steps.
type expansion struct {
	text          string
	series, value uint64
}

// expansionOf reports false outside a replay, and for a template that may depend on the time.
func (e *expander) expansionOf(text string) (key expansion, ok bool) {
	if e.known == nil || readsTime.MatchString(text) {
		return key, false
	}
	key = expansion{text: text, series: e.sample.Labels.Hash()}
	if readsValue(text) {
		key.value = math.Float64bits(e.sample.Value)
	}
	return key, true
}
