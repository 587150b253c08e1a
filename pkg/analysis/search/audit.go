package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	prommodel "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/membudget"
	"logstore/internal/redact"
	"logstore/internal/truncate"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
	"logstore/pkg/ruler/rules"
)

// This file checks a rule against the stored lines. A rule that cannot fire and a rule with nothing to report both have
// an empty result, so emptiness alone is never a reason for a warning. audit_streams.go looks for evidence in the
// selectors, audit_fields.go in the stages, audit_levels.go in both, and never_fires.go in the text alone.

const (
	// auditedTime is how far back lines are looked up.
	auditedTime = 7 * 24 * time.Hour
	// ReplayedTime is how far back a rule is evaluated by default.
	ReplayedTime = 24 * time.Hour
	// auditStep is the resolution of the lookups.
	auditStep = 5 * time.Minute
)

// Audit is the result of AuditRule. Its lists are not nil.
type Audit struct {
	// Summary says how often an alerting rule would have fired, and Firings when. Replayed is nil if the replay
	// cannot tell.
	Summary  string             `json:"summary,omitempty"`
	Firings  []rules.FiredAlert `json:"firings"`
	Replayed *Replayed          `json:"replayed,omitempty"`
	// Facts describe what the rule sees, also if nothing is wrong.
	Facts []string `json:"facts"`
	// Warnings have the evidence that the rule cannot do its job, each with the likely cure.
	Warnings []string `json:"warnings"`
	// Unchecked is the reason why some checks were left out, or empty.
	Unchecked string `json:"unchecked,omitempty"`
}

// Replayed has the figures of an audit's summary.
type Replayed struct {
	// Since is the first evaluation, and Count the number of all firings, listed or not.
	Since time.Time `json:"since"`
	Count int       `json:"count"`
}

// AuditedRule is a rule with the settings under which the ruler runs it.
type AuditedRule struct {
	// Group has only that rule.
	Group   rules.Group
	Options rules.Options
	// Range is the time to replay. The zero value stands for the last ReplayedTime.
	Range model.Interval
}

// AuditStore answers the lookups of an audit. *querier.Querier implements it.
type AuditStore interface {
	Querier
	Series(ctx context.Context, selectors [][]*labels.Matcher, interval model.Interval) ([]labels.Labels, error)
}

// auditor checks one rule. After the first failed lookup it adds neither facts nor warnings.
type auditor struct {
	lookups
	store AuditStore
	// user is the caller's context. All limits apply to its queries, as they do to those of the ruler.
	user context.Context
	out  Audit
	// levels has the filters for levels in all queries of the rule.
	levels []levelFilter
	// spent is the time that briefly has taken.
	spent time.Duration
}

// AuditRule checks a rule against the week before now. It fails only if its expression is no metric query.
func AuditRule(ctx context.Context, s AuditStore, rule AuditedRule, now time.Time) (Audit, error) {
	text := rule.Group.Rules[0].Expr
	parsed, err := syntax.Parse(text)
	if err != nil {
		return Audit{}, err
	}
	expr, ok := parsed.(syntax.SampleExpr)
	if !ok {
		return Audit{}, refusal("expected a metric query, but this is a log query")
	}
	oldest, err := s.OldestVisible(ctx)
	week := model.Interval{Start: max(oldest, now.Add(-auditedTime).UnixNano()), End: now.UnixNano()}
	a := &auditor{
		lookups: lookups{querier: s, interval: week, err: err},
		store:   s,
		user:    ctx,
		out:     Audit{Firings: []rules.FiredAlert{}, Facts: []string{}, Warnings: []string{}},
	}
	for _, r := range rangesIn(expr) {
		a.levels = append(a.levels, levelFiltersOf(r.Query)...)
	}

	// If the caller may not run the rule, nothing is looked up.
	holds, failure := a.evaluate(text, expr, week.End-int64(rule.Options.OffsetOf(&rule.Group)))
	refused := a.err
	awaited := awaitedSilence(expr)
	syntax.Walk(expr, func(e syntax.Expr) {
		if r, ok := e.(*syntax.RangeAggregation); ok {
			a.ctx = querier.WithInternalQueries(ctx, r.Query.String())
			// A rule that fires, or that reads the time of the last line, may be about streams that stop.
			a.checkRange(r, awaited[r], holds && isCondition(expr) || r.Unwrap.IsTimestamp())
		}
	})
	// The replay needs less than the week, so it may succeed although a lookup has failed.
	unchecked, r := a.err, a.newReplay(rule, expr, oldest)
	apart, release := membudget.Apart(ctx) // Its values must leave room for the checks that follow.
	a.user, a.err = apart, refused
	failure = cmp.Or(failure, r.run(holds))
	a.user = ctx
	release()
	unchecked, a.err = cmp.Or(unchecked, a.err), nil
	if failure != nil { // It stays true if a later query could not be run.
		a.warnOfFailure(expr, failure, r.period())
	}
	a.err = cmp.Or(unchecked, a.err)
	a.checkComparisons(expr)
	// Two sides do match if the lines lack the labels in which the sides differ.
	if warning := neverFires(expr, !r.hasValues && !holds && r.first == r.wanted); warning != "" {
		a.out.Warnings = append(a.out.Warnings, warning)
	}
	if a.err != nil {
		a.out.Unchecked = redact.Places(a.err.Error())
	}
	return a.out, nil
}

// add appends a text to the facts or the warnings, unless it is known or may rest on a lookup that has failed.
func (a *auditor) add(list *[]string, format string, args ...any) {
	if text := fmt.Sprintf(format, args...); a.err == nil && !slices.Contains(*list, text) {
		*list = append(*list, text)
	}
}

func (a *auditor) fact(format string, args ...any) { a.add(&a.out.Facts, format, args...) }

func (a *auditor) warn(format string, args ...any) { a.add(&a.out.Warnings, format, args...) }

// briefly runs a check that may have to read all lines of the week. If that fails or takes too long, the audit says
// what it has not checked, and goes on.
func (a *auditor) briefly(what string, check func()) {
	outer, err := a.ctx, a.err
	ctx, cancel := context.WithTimeout(outer, adviceTime-a.spent)
	defer cancel()
	a.ctx = ctx
	start := time.Now()
	check()
	a.spent += time.Since(start)
	a.ctx = outer
	if err == nil && a.err != nil {
		a.err = nil
		a.fact("Not all lines could be checked for %s.", what)
	}
}

// when writes a past time.
func (a *auditor) when(at int64) string {
	return fmt.Sprintf("%s (%s ago)", time.Unix(0, at).UTC().Format("2006-01-02 15:04 UTC"), roughly(a.interval.End-at))
}

// seesWeek reports whether max_query_lookback shows all of auditedTime. The limit has its own clock, hence the margin.
func (a *auditor) seesWeek() bool {
	return a.interval.End-a.interval.Start >= int64(auditedTime-time.Minute)
}

// period names auditedTime, or the part of it that is visible.
func (a *auditor) period() string {
	if !a.seesWeek() {
		return visiblePeriod(a.interval.End - a.interval.Start)
	}
	return "the last week"
}

func visiblePeriod(nanos int64) string { return "the last " + roughly(nanos) + " (max_query_lookback)" }

func roughly(nanos int64) string {
	length := time.Duration(max(0, nanos))
	for _, unit := range []time.Duration{time.Hour, time.Minute, time.Second} {
		if length >= 3*unit || unit == time.Second {
			length = length.Round(unit)
			break
		}
	}
	return prommodel.Duration(length).String()
}

// awaitedSilence returns the aggregations that may well have no lines: their absence fires the rule, or their lines
// suppress it.
func awaitedSilence(expr syntax.SampleExpr) map[syntax.Expr]bool {
	awaited := map[syntax.Expr]bool{}
	mark := func(e syntax.Expr) { awaited[e] = true }
	syntax.Walk(expr, func(e syntax.Expr) {
		switch e := e.(type) {
		case *syntax.RangeAggregation:
			awaited[e] = awaited[e] || e.Properties().Absence
		case *syntax.VectorAggregation, *syntax.LabelReplace:
		case *syntax.Call:
			if e.Properties().Absence {
				syntax.Walk(e, mark)
			}
		case *syntax.BinaryExpr:
			if e.Op == "unless" {
				syntax.Walk(e.Right, mark)
			}
			if value, op, limit := comparisonOf(e); withoutZeros(value) != value && holdsFor(0, op, limit) {
				syntax.Walk(withoutZeros(value), mark)
			}
		}
	})
	return awaited
}

// checkRange checks the lines of one aggregation.
func (a *auditor) checkRange(r *syntax.RangeAggregation, mayBeSilent, mayStop bool) {
	matchers, streams := a.streamsOf(r.Query)
	selector := truncate.Short(Selector(matchers))
	if len(matchers) == 0 || len(matchers) == 1 && syntax.IsAllStreams(matchers[0]) {
		selector = "It"
	}
	var last int64
	if len(streams) == 0 {
		a.fact("%s selects no stream in %s.", selector, a.period())
	} else {
		a.fact("%s selects %s.", selector, describeStreams(streams))
		if last = a.lastLine(r.Query); last == 0 {
			a.fact("There is no line%s in %s.", describeFilters(r.Query), a.period())
		} else {
			a.fact("The last line%s is from %s.", describeFilters(r.Query), a.when(last))
		}
	}
	own := queryOf(matchers, nil, r.Query.Stages...)
	var isRespelt bool
	if !mayBeSilent {
		a.briefly("the spelling of their levels", func() { isRespelt = a.warnOfLevel(r.Query, last) })
	}
	a.briefly("fields that a label hides", func() { a.checkHiddenFields(r.Query, matchers) })
	namesMetadata := a.warnOfMetadata(r.Query.Matchers, streams)
	if mayBeSilent || isRespelt || namesMetadata || !a.checkStreams(matchers, len(streams) > 0, mayStop) {
		return
	}
	a.checkNeeds(own, r.Unwrap)
	a.checkUnits(own)
}

// describeFilters returns the words that tell the lines of a query from other lines of its streams.
func describeFilters(query *syntax.LogQuery) string {
	var filters []string
	for _, stage := range query.Stages {
		if s := syntax.SearchIn(stage); s != nil {
			filters = append(filters, s.Text)
		} else if syntax.IsFilter(stage) {
			filters = append(filters, strings.TrimPrefix(stage.String(), "| "))
		}
	}
	if filters == nil {
		return ""
	}
	return " with " + truncate.Short(strings.Join(filters, " "))
}

// lastLine returns the time of the newest line of a query, or 0.
func (a *auditor) lastLine(query *syntax.LogQuery) int64 {
	for _, stream := range a.newest(query, 1) {
		return stream.Entries[0].Timestamp
	}
	return 0
}

// within returns the lookups for terms that continue a query.
func (a *auditor) within(query *syntax.LogQuery) *lookups {
	a.selector = query.String()
	return &a.lookups
}

// checkUnits warns of the comparisons and measurements of a query that rest on a guessed unit.
func (a *auditor) checkUnits(query *syntax.LogQuery) {
	for at, stage := range query.Stages {
		before := queryOf(query.Matchers, nil, query.Stages[:at]...)
		if x, ok := stage.(*syntax.Extract); ok && x.ReadsUnit() {
			a.checkDurations(before, nil)
		}
		s := syntax.SearchIn(stage)
		for i := 0; s != nil && i < len(s.Nodes); i++ {
			others := slices.Delete(typed(s, s.Nodes), i, i+1)
			for _, leaf := range distinctLeaves(s.Nodes[i]) {
				if !isField(leaf.Term) {
					continue
				}
				switch k := slices.IndexFunc(leaf.Term.Tests, hasUnit); {
				case k >= 0 && leaf.Term.IsDuration():
					a.checkDurations(before, others)
				case k >= 0:
					c := check{adviser: a.adviser(before), term: leaf.Term, test: &leaf.Term.Tests[k], others: others}
					c.parsed = &Query{search: s}
					c.checkNumbers()
					for _, note := range c.advice.Notes {
						a.warn("%s To rule out a guess, compare with a number without a unit.", note)
					}
				}
			}
		}
	}
}

func hasUnit(t searchexpr.Test) bool {
	return len(t.Bounds) > 0 && t.Bounds[len(t.Bounds)-1].Unit != searchexpr.Plain
}

// adviser returns an adviser for terms that continue a query.
func (a *auditor) adviser(query *syntax.LogQuery) *adviser {
	return &adviser{
		lookups: *a.within(query),
		advice:  &Advice{},
		first:   firstLines{searched: a.interval},
		samples: map[string][]serviceSample{},
	}
}

func (a *auditor) checkDurations(query *syntax.LogQuery, terms []string) {
	check := a.adviser(query)
	samples, err := check.sampleServices(check.lookups, terms) // The check finds them in its cache.
	a.err = cmp.Or(a.err, err)
	check.checkDurations(check.lookups, terms, true)
	for _, note := range check.advice.Notes {
		if note == partlyCheckedNote(len(samples)) { // It is no evidence against the rule.
			a.fact("%s", note)
		} else {
			a.warn("%s", note)
		}
	}
}

// ask runs a metric query as the caller. An error that the ruler would get, too, is the failure. Any other error ends
// the audit.
func (a *auditor) ask(ctx context.Context, req engine.MetricRequest) (_ engine.Value, failure error) {
	if a.err != nil {
		return nil, nil
	}
	res, err := a.store.Query(ctx, req)
	querier.PassOn(a.user, res.Warnings)
	for _, kind := range []error{
		engine.ErrPipeline, engine.ErrMaxSeries, engine.ErrManyToMany, engine.ErrDuplicateSeries,
	} {
		if errors.Is(err, kind) {
			return nil, err
		}
	}
	a.err = err
	return res.Value, nil
}

func (a *auditor) evaluate(text string, expr syntax.SampleExpr, at int64) (hasSeries bool, failure error) {
	query := engine.Query{Text: text, Expr: expr, Start: at, End: at}
	value, failure := a.ask(a.user, engine.MetricRequest{Query: query, Instant: true})
	vector, _ := value.(engine.Vector)
	return len(vector) > 0, failure
}

// isCondition reports whether an expression filters its series, unlike that of a recording rule.
func isCondition(expr syntax.SampleExpr) bool {
	e, ok := expr.(*syntax.BinaryExpr)
	return ok && (syntax.IsComparison(e.Op) || syntax.IsSetOperator(e.Op))
}

// warnOfFailure names the stage that has failed, if the newest line with an error shows it.
func (a *auditor) warnOfFailure(expr syntax.SampleExpr, failure error, period string) {
	reason, _, _ := strings.Cut(failure.Error(), "\n")
	reason = truncate.Prefix(strings.TrimSuffix(redact.Places(reason), "."), 200)
	cure := "Aggregate by fewer labels, or by those on which both sides match."
	if errors.Is(failure, engine.ErrPipeline) {
		cure = `A recording rule fails on such lines; an alerting rule skips them, but shows an error. ` +
			`Add | __error__="" as the last stage, after any unwrap.`
		syntax.Walk(expr, func(e syntax.Expr) {
			if r, ok := e.(*syntax.RangeAggregation); ok {
				reason = cmp.Or(a.lastError(r), reason)
			}
		})
	}
	a.warn("It failed in %s: %s. %s", period, reason, cure)
}

func (a *auditor) lastError(r *syntax.RangeAggregation) string {
	query, place := r.Query, ""
	if u := r.Unwrap; u != nil && !u.IsTimestamp() && u.Conversion != syntax.ConversionHash {
		query = withStages(query, isAnyNumber(u.Label, u.Conversion))
		place = " before or in unwrap " + u.Label
		for _, filter := range u.Filters {
			query = withStages(query, &syntax.LabelFilterStage{Filter: filter})
		}
	}
	for _, stream := range a.newest(withStages(query, labelIs(labels.MatchNotEqual, errorLabel, "")), 1) {
		entry := &stream.Entries[0]
		return fmt.Sprintf("%s%s, last at %s for the line %q",
			stream.Labels.Get(errorLabel), place, a.when(entry.Timestamp), truncate.Prefix(entry.Line, 80))
	}
	return ""
}
