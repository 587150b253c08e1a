package rules

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"

	"logstore/internal/trace"
	"logstore/pkg/logql/syntax"
)

// Errors of an evaluation.
var (
	ErrDuplicateAlert  = errors.New("vector contains metrics with the same labelset after applying alert labels")
	ErrDuplicateSeries = errors.New("vector contains metrics with the same labelset after applying rule labels")
)

// Sample is one value of a series; Time is in milliseconds.
type Sample struct {
	Labels labels.Labels
	Time   int64
	Value  float64
}

// QueryFunc evaluates an instant metric query at ts. The caller owns the samples. They are valid if the error is nil or
// an *IncompleteError.
type QueryFunc func(ctx context.Context, query string, ts time.Time) ([]Sample, error)

// Options are the settings that all groups of a tenant share.
type Options struct {
	// ExternalURL is the address of Grafana or of this store, for templates and links; never nil.
	ExternalURL *url.URL
	// ExternalLabels are available in templates.
	ExternalLabels labels.Labels
	// Logs runs the log queries of templates; nil finds no lines.
	Logs LogsFunc
	// ResendDelay is the minimum time between two notifications of a firing alert.
	ResendDelay time.Duration
	// DeliveredSince reports whether an alert has reached an Alertmanager since a time; nil: it always has.
	DeliveredSince func(labels.Labels, time.Time) bool
	// DefaultInterval is the interval of groups without one.
	DefaultInterval time.Duration
	// QueryOffset returns the offset of groups without one. It is called at each evaluation. nil: 0.
	QueryOffset func() time.Duration
	// MaxSeries returns the most series for which a rule fires, or 0 for any number. nil: 0.
	MaxSeries func() int
	// OutageTolerance is the longest outage after which alerts are restored. GracePeriod is how long a restored pending
	// alert stays pending at least, unless its rule's `for` is shorter.
	OutageTolerance, GracePeriod time.Duration
	Logger                       *slog.Logger

	expansions map[expansion]string
}

// Result is the outcome of an evaluation.
type Result struct {
	// Samples are the recorded samples, including staleness markers of series that ended.
	Samples []Sample
	// Changed is true if an alert has changed its state, or a rule its health.
	Changed bool
	// Failed is the number of rules that failed, Evaluated that of all evaluated rules.
	Failed, Evaluated int
	// RuleSeconds are the durations of the rules, in their order.
	RuleSeconds []float64
}

// Evaluator is a rule group with its state. Eval must not be called concurrently; the other methods may.
type Evaluator struct {
	group    Group
	interval time.Duration
	opts     Options
	rules    []*ruleState
	// alertingRules is the number of rules that are not recording rules.
	alertingRules int
	// lines serves the templates of the evaluation under way.
	lines *lineFinder

	mu   sync.Mutex
	last time.Time // timestamp of the last evaluation
	took time.Duration
}

// ruleState is a rule with its state. The Evaluator's mu guards the fields from active on.
type ruleState struct {
	rule   Rule
	expr   syntax.Expr
	query  string
	labels map[string]string // the group's and the rule's
	id     ruleID
	// warning says why the rule may not do what was meant.
	warning string
	// readings is made by the first evaluation that meets an unparsable line.
	readings *readings

	active    alerts
	offered   alerts // until the first evaluation; see handOver
	history   history
	skipping  string                   // the last expression evaluated, if it had to skip lines
	series    map[string]labels.Labels // recorded by the last evaluation, those of alerts too
	err       error
	evaluated bool
	last      time.Time
	took      time.Duration
}

// NewEvaluator returns a group without any state yet.
func NewEvaluator(g Group, opts Options) *Evaluator {
	e := &Evaluator{group: g, opts: opts, interval: opts.IntervalOf(&g)}
	namesakes := map[string]int{}
	for _, r := range g.Rules {
		st := &ruleState{rule: r, query: r.Expr, active: alerts{}, labels: g.labelsOf(&r), series: map[string]labels.Labels{}}
		if expr, err := syntax.Parse(r.Expr); err == nil {
			st.expr, st.query = expr, expr.String()
			st.warning = missedEventWarning(expr, time.Duration(r.For), e.interval)
		}
		st.offered = alerts{}
		name := g.nameOf(&r)
		st.id = ruleID{Key: fmt.Sprintf("%s %d", name, namesakes[name]), Expr: st.query}.frozen()
		namesakes[name]++
		e.rules = append(e.rules, st)
		if r.Alert != "" {
			e.alertingRules++
		}
	}
	return e
}

// Interval is the time between two evaluations.
func (e *Evaluator) Interval() time.Duration { return e.interval }

// Group returns the group as it was parsed.
func (e *Evaluator) Group() Group { return e.group }

// offset returns the query offset of the group.
func (e *Evaluator) offset() time.Duration { return e.opts.OffsetOf(&e.group) }

// IntervalOf returns the time between the evaluations of a group.
func (o *Options) IntervalOf(g *Group) time.Duration {
	if g.Interval <= 0 {
		return o.DefaultInterval
	}
	return time.Duration(g.Interval)
}

// OffsetOf returns the query offset of a group.
func (o *Options) OffsetOf(g *Group) time.Duration {
	switch {
	case g.QueryOffset != nil:
		return time.Duration(*g.QueryOffset)
	case o.QueryOffset != nil:
		return o.QueryOffset()
	}
	return 0
}

// Eval evaluates all rules at ts, in their order. A rule that fails keeps its state and does not affect the others. When
// ctx ends, the remaining rules are not evaluated.
func (e *Evaluator) Eval(ctx context.Context, ts time.Time, query QueryFunc) Result {
	return e.eval(ctx, ts, query, false)
}

// CatchUp evaluates only the recording rules, at a timestamp that was missed.
func (e *Evaluator) CatchUp(ctx context.Context, ts time.Time, query QueryFunc) Result {
	return e.eval(ctx, ts, query, true)
}

func (e *Evaluator) eval(ctx context.Context, ts time.Time, query QueryFunc, onlyRecord bool) Result {
	var res Result
	begin := time.Now()
	e.lines = newLineFinder(e.opts.Logs, query, e.interval)
	defer func() { e.lines = nil }() // It may hold many series.
	for _, st := range e.rules {
		if ctx.Err() != nil {
			return res
		}
		if onlyRecord && st.rule.Record == "" {
			continue
		}
		start := time.Now()
		err := e.evalRule(ctx, st, ts, query, &res)
		if ctx.Err() != nil && err != nil {
			return res // interrupted: the rule has not failed
		}
		took := time.Since(start)
		res.Evaluated++
		res.RuleSeconds = append(res.RuleSeconds, took.Seconds())
		if err != nil {
			res.Failed++
			e.opts.Logger.Warn("rule evaluation failed", "group", e.group.Name, "rule", st.rule.Name(), "err", err)
		}
		e.mu.Lock()
		res.Changed = res.Changed || (err == nil) != (st.err == nil)
		st.err, st.evaluated, st.last, st.took = err, true, start, took
		e.mu.Unlock()
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.last, e.took = ts, time.Since(begin)
	return res
}

func (e *Evaluator) evalRule(ctx context.Context, st *ruleState, ts time.Time, query QueryFunc, res *Result) (err error) {
	ctx, span := trace.Start(ctx, "rule")
	span.Text("logstore.rule", st.rule.Name())
	defer func() { span.End(err) }()
	if st.rule.Alert == "" {
		return e.evalRecord(ctx, st, ts, query, res)
	}
	err = e.evalAlert(ctx, st, ts, query, res)
	// The alerts of a rule that has failed go on, and so do their series.
	if interrupted := err != nil && ctx.Err() != nil; !interrupted {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.endOffersLocked(st, ts)
		st.recordAlerts(ts.Add(-e.offset()), res)
	}
	return err
}

func (e *Evaluator) evalAlert(ctx context.Context, st *ruleState, ts time.Time, query QueryFunc, res *Result) error {
	e.mu.Lock()
	alerting, firing := st.active.series(Pending), st.active.series(Firing)
	e.mu.Unlock()
	result, err := st.queryAlerts(ctx, query, ts.Add(-e.offset()), firing)
	if err != nil {
		return err
	}
	if limit := e.group.Limit; limit > 0 && len(result.samples) > limit {
		return fmt.Errorf("exceeded limit of %d with %d alerts", limit, len(result.samples))
	}
	if e.opts.MaxSeries != nil {
		result.cutTo(e.opts.MaxSeries(), alerting)
	}
	e.lines.grantShare(e.interval, e.alertingRules)
	found := make(alerts, len(result.samples))
	seen := make(map[uint64]bool, len(result.samples))
	b := labels.NewBuilder(labels.EmptyLabels())
	var templateErr, linesErr error
	for _, s := range result.samples {
		x := newExpander(st.rule.Alert, s, &e.opts, ts, query)
		x.lines = alertLines{finder: e.lines, expr: result.expr, at: ts.Add(-e.offset()), result: s.Labels}
		b.Reset(s.Labels)
		b.Del(model.MetricNameLabel)
		if err := x.expandAll(ctx, st.labels, func(name, v string) { b.Set(name, v) }); err != nil {
			templateErr = err
		}
		b.Set(labels.AlertName, st.rule.Alert)
		annotations, err := annotationsOf(ctx, x, st.rule.Annotations)
		if err != nil {
			templateErr = err
		}
		linesErr = cmp.Or(linesErr, x.lines.err)
		set := b.Labels()
		h := set.Hash()
		if seen[h] {
			return ErrDuplicateAlert
		}
		seen[h] = true
		set = asSent(set) // Series that differ only in invalid bytes share an alert, as they do in Alertmanager.
		found[set.Hash()] = &Alert{
			Labels:       set,
			Annotations:  annotations,
			WithoutLines: x.withoutLines,
			Series:       s.Labels,
			State:        Pending,
			Value:        s.Value,
			ActiveAt:     ts,
		}
	}
	if linesErr != nil {
		e.opts.Logger.Warn("cannot look up the lines of an alert", "group", e.group.Name, "rule", st.rule.Alert, "err", linesErr)
	}
	if templateErr != nil {
		e.opts.Logger.Warn("cannot expand alert template", "group", e.group.Name, "rule", st.rule.Alert, "err", templateErr)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	st.takeOffers(found)
	err = result.applyGaps(st.active, found)
	if st.skipping = ""; result.skipsLines {
		st.skipping = st.readings.skipping
	}
	waiting := st.active.takePending(result.unconfirmed)
	res.Changed = st.active.advance(found, &st.rule, ts) || res.Changed
	maps.Copy(st.active, waiting)
	undelivered, changed := st.active.trackDelivery(e.opts.DeliveredSince)
	res.Changed = res.Changed || changed
	st.history = st.history.withUndelivered(undelivered, ts).after(st.active, ts)
	return err
}

// staleNaN is Prometheus' staleness marker: the end of a series.
var staleNaN = math.Float64frombits(value.StaleNaN)

func (e *Evaluator) evalRecord(ctx context.Context, st *ruleState, ts time.Time, query QueryFunc, res *Result) error {
	at := ts.Add(-e.offset())
	samples, err := query(ctx, st.rule.Expr, at)
	if !hasSamples(err) {
		return err
	}
	b := labels.NewBuilder(labels.EmptyLabels())
	series := make(map[string]labels.Labels, len(samples))
	for i := range samples {
		s := &samples[i]
		b.Reset(s.Labels)
		b.Set(model.MetricNameLabel, st.rule.Record)
		for name, v := range st.labels {
			b.Set(name, v)
		}
		s.Labels = b.Labels()
		key := string(s.Labels.Bytes(nil))
		if _, ok := series[key]; ok {
			return ErrDuplicateSeries
		}
		series[key] = s.Labels
		s.Time = at.UnixMilli()
	}
	if limit := e.group.Limit; limit > 0 && len(samples) > limit {
		return fmt.Errorf("exceeded limit of %d with %d series", limit, len(samples))
	}
	e.mu.Lock()
	before := st.series
	st.series = series
	e.mu.Unlock()
	res.Samples = append(res.Samples, samples...)
	res.Samples = append(res.Samples, staleMarkers(before, series, at)...)
	return err
}

// staleMarkers returns a marker for each series of before that is not in now, in ascending order of their labels.
func staleMarkers(before, now map[string]labels.Labels, at time.Time) []Sample {
	var out []Sample
	for key, set := range before {
		if _, ok := now[key]; !ok {
			out = append(out, Sample{Labels: set, Time: at.UnixMilli(), Value: staleNaN})
		}
	}
	slices.SortFunc(out, func(a, b Sample) int { return labels.Compare(a.Labels, b.Labels) })
	return out
}

// End returns staleness markers for all series that the group recorded last. It is called when the group is removed.
func (e *Evaluator) End(ts time.Time) []Sample {
	at := ts.Add(-e.offset())
	e.mu.Lock()
	defer e.mu.Unlock()
	var out []Sample
	for _, st := range e.rules {
		out = append(out, staleMarkers(st.series, nil, at)...)
		st.series = nil
	}
	return out
}
