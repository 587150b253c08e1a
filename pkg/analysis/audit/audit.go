package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	prommodel "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/membudget"
	"logstore/internal/redact"
	"logstore/internal/truncate"
	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
	"logstore/pkg/ruler/rules"
)

const (
	// auditedTime is how far back lines are looked up.
	auditedTime = 7 * 24 * time.Hour
	// ReplayedTime is how far back a rule is evaluated by default.
	ReplayedTime = 24 * time.Hour
	// auditStep is the resolution of the lookups.
	auditStep = 5 * time.Minute
	// briefTime bounds all checks that may have to read every line of the week.
	briefTime = 10 * time.Second
	// sampleLines is the number of the newest lines from which a cure is guessed.
	sampleLines = 200
)

// Report is the result of Check. Its lists are not nil.
type Report struct {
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

// Rule is a rule with the settings under which the ruler runs it.
type Rule struct {
	// Group has only that rule.
	Group   rules.Group
	Options rules.Options
	// Range is the time to replay. The zero value stands for the last ReplayedTime.
	Range model.Interval
}

// Store answers the lookups of an audit. *querier.Querier implements it.
type Store interface {
	search.Querier
	Series(ctx context.Context, selectors [][]*labels.Matcher, interval model.Interval) ([]labels.Labels, error)
}

// auditor checks one rule. After the first failed lookup it adds neither facts nor warnings.
type auditor struct {
	store    Store
	interval model.Interval
	// ctx is the context of the lookups, and err the first of their errors. After it, all lookups are empty.
	ctx context.Context
	err error
	// user is the caller's context. All limits apply to its queries, as they do to those of the ruler.
	user context.Context
	out  Report
	// levels has the filters for levels in all queries of the rule.
	levels []levelFilter
	// spent is the time that briefly has taken.
	spent time.Duration
}

// Check checks a rule against the week before now. It fails only if its expression is no metric query.
func Check(ctx context.Context, s Store, rule Rule, now time.Time) (Report, error) {
	text := rule.Group.Rules[0].Expr
	parsed, err := syntax.Parse(text)
	if err != nil {
		return Report{}, err
	}
	expr, ok := parsed.(syntax.SampleExpr)
	if !ok {
		return Report{}, search.RefusalError("expected a metric query, but this is a log query")
	}
	oldest, err := s.OldestVisible(ctx)
	week := model.Interval{Start: max(oldest, now.Add(-auditedTime).UnixNano()), End: now.UnixNano()}
	a := &auditor{
		store:    s,
		interval: week,
		err:      err,
		user:     ctx,
		out:      Report{Firings: []rules.FiredAlert{}, Facts: []string{}, Warnings: []string{}},
	}
	for _, r := range syntax.RangesIn(expr) {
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

// take runs a check of package search, and adds its findings.
func (a *auditor) take(check func() (search.Findings, error)) {
	if a.err != nil {
		return
	}
	found, err := check()
	for _, text := range found.Facts {
		a.fact("%s", text)
	}
	for _, text := range found.Warnings {
		a.warn("%s", text)
	}
	a.err = err
}

// briefly runs a check that may have to read all lines of the week. If that fails or takes too long, the audit says
// what it has not checked, and goes on.
func (a *auditor) briefly(what string, check func()) {
	outer, err := a.ctx, a.err
	ctx, cancel := context.WithTimeout(outer, briefTime-a.spent)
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

func decimal(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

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
			if value, op, limit := comparisonOf(e); search.WithoutZeros(value) != value && holdsFor(0, op, limit) {
				syntax.Walk(search.WithoutZeros(value), mark)
			}
		}
	})
	return awaited
}

// checkRange checks the lines of one aggregation.
func (a *auditor) checkRange(r *syntax.RangeAggregation, mayBeSilent, mayStop bool) {
	matchers, streams := a.streamsOf(r.Query)
	selector := truncate.Short(search.Selector(matchers))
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
	own := syntax.QueryOf(matchers, r.Query.Stages...)
	var isRespelt bool
	if !mayBeSilent {
		a.briefly("the spelling of their levels", func() { isRespelt = a.warnOfLevel(r.Query, last) })
	}
	a.briefly("fields that a label hides", func() {
		a.take(func() (search.Findings, error) {
			return search.CheckHiddenFields(a.ctx, a.store, a.interval, r.Query, matchers)
		})
	})
	namesMetadata := a.warnOfMetadata(r.Query.Matchers, streams)
	if mayBeSilent || isRespelt || namesMetadata || !a.checkStreams(matchers, len(streams) > 0, mayStop) {
		return
	}
	a.checkNeeds(own, r.Unwrap)
	a.take(func() (search.Findings, error) { return search.CheckUnits(a.ctx, a.store, a.interval, own) })
}

// checkComparisons checks the comparisons of each query of a rule once.
func (a *auditor) checkComparisons(expr syntax.SampleExpr) {
	var checked []string
	for _, r := range syntax.RangesIn(expr) {
		text := r.Query.String()
		if slices.Contains(checked, text) {
			continue
		}
		checked = append(checked, text)
		a.ctx = querier.WithInternalQueries(a.user, text)
		a.briefly("values that its comparisons cannot read", func() {
			a.take(func() (search.Findings, error) {
				return search.CheckComparisons(a.ctx, a.store, a.interval, r.Query)
			})
		})
	}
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
		query = syntax.WithStages(query, isAnyNumber(u.Label, u.Conversion))
		place = " before or in unwrap " + u.Label
		for _, filter := range u.Filters {
			query = syntax.WithStages(query, &syntax.LabelFilterStage{Filter: filter})
		}
	}
	for _, stream := range a.newest(syntax.WithStages(query, syntax.LabelIs(labels.MatchNotEqual, errorLabel, "")), 1) {
		entry := &stream.Entries[0]
		return fmt.Sprintf("%s%s, last at %s for the line %q",
			stream.Labels.Get(errorLabel), place, a.when(entry.Timestamp), truncate.Prefix(entry.Line, 80))
	}
	return ""
}
