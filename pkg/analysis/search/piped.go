package search

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"logstore/internal/cpupool"
	"logstore/internal/english"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/warn"
	"logstore/pkg/querier"
)

// MaxRows is the most rows of a table that are returned. Ranking covers all groups even so.
const MaxRows = 100_000

// Runner runs the queries that pipes and subsearches stand for. *querier.Querier implements it.
type Runner interface {
	Query(ctx context.Context, req engine.Request) (engine.Result, error)
	BeginPipes(ctx context.Context, lines engine.Query) (_ context.Context, maxLines int, _ error)
}

// Request says which part of the result of a search is wanted.
type Request struct {
	// Interval includes its start, but not its end.
	Interval model.Interval
	// Limit is the most rows or lines, or 0 for as many as the store allows.
	Limit int
	// Direction orders the lines that no pipe tells apart.
	Direction model.Direction
}

// Result has either Columns and Rows, or Lines.
type Result struct {
	Columns []Column `json:"columns,omitzero"`
	Rows    []Row    `json:"rows,omitzero"`
	// Groups is the number of groups that the table had before its pipes removed any.
	Groups int `json:"groups,omitzero"`
	// Intervals has the bounds of each cell of the time column, in nanoseconds and within the time range.
	Intervals map[string][2]string `json:"intervals,omitempty"`
	// Lines has a stream for each line, in the order of the result. Its labels are categorized.
	Lines engine.Streams `json:"-"`
	// Cut is set if the search has more rows or lines than the request or the store allows.
	Cut bool `json:"cut"`
	// converted is run.converted.
	converted bool
}

// Run returns the result of a resolved search with its pipes. The warnings go to the context.
func (q *Query) Run(ctx context.Context, runner Runner, req Request, advice *Advice) (Result, error) {
	if q.search == nil {
		return Result{}, syntax.NewError(q.logQL, 0, "this LogQL query has no pipes",
			"add a pipe to a log query, such as | stats count()")
	}
	r, err := q.begin(ctx, runner, req, q.outer(), advice)
	if err != nil {
		return Result{}, err
	}
	if !r.pipes.HasRows() {
		return r.listLines(r.lines)
	}
	if !r.pipes.IsTable() {
		return r.listFields()
	}

	t, err := r.allRows()
	if err != nil {
		return Result{}, err
	}
	most, all := min(cmp.Or(req.Limit, MaxRows), MaxRows), len(t.rows)
	out, err := r.firstRows(t, most)
	if err != nil {
		return Result{}, err
	}
	if out.Cut = all > most; out.Cut && most != req.Limit {
		querier.Warn(ctx, warn.Remark, "the table is cut after %s of %s: add | where, or | sort and | limit",
			english.Grouped(most), english.Plural(all, "row"))
	}
	out.converted = r.converted
	r.nameIntervals(&out)
	out.choose(r.pipes.Fields)
	return out, nil
}

// part is the outer search, or one of the searches within it.
type part struct {
	selector string
	// from is the offset of the part in the text.
	from    int
	nodes   []*searchexpr.Node
	filters []searchexpr.Filter
	pipes   searchexpr.Pipes
}

func (q *Query) outer() part {
	return part{q.selector, 0, q.search.Nodes, q.search.Filters, q.search.Pipes}
}

func (q *Query) inner(s *searchexpr.Subsearch) part {
	return part{q.text(s.Selector), s.Selector.From, s.Nodes, s.Filters, s.Pipes}
}

// run computes the result of one part. Its queries run one after the other, since each uses all processors.
type run struct {
	part
	Request
	ctx    context.Context
	runner Runner
	parsed *Query
	advice *Advice
	// mixed has the fields whose numbers have different units.
	mixed []string
	// converted is set if durations of different units are converted to seconds.
	converted bool
	// lines selects the lines of the part, and maxLines is the most of them that may be returned.
	lines    *syntax.LogQuery
	maxLines int
	// intervals is set if the table has a time column.
	intervals []interval
}

func (q *Query) begin(ctx context.Context, runner Runner, req Request, p part, advice *Advice) (*run, error) {
	lines, err := q.linesOfPart(&p, nil)
	if err != nil {
		return nil, err
	}
	r := &run{part: p, Request: req, runner: runner, parsed: q, advice: advice, lines: lines}
	if err := r.admit(ctx); err != nil {
		return nil, err
	}
	if p.pipes.Interval > 0 {
		r.intervals, err = intervalsOf(r.Interval, p.pipes.Interval, q.zone)
	}
	return r, err
}

func (r *run) admit(ctx context.Context) (err error) {
	if r.Interval.Start == r.Interval.End {
		r.Interval.End++ // Equal bounds select that one timestamp, as in a log query.
	}
	r.ctx, r.maxLines, err = r.runner.BeginPipes(ctx, r.over(r.lines))
	r.maxLines = min(cmp.Or(r.maxLines, MaxRows), MaxRows)
	return err
}

func (r *run) over(expr syntax.Expr) engine.Query {
	return engine.Query{Text: expr.String(), Expr: expr, Start: r.Interval.Start, End: r.Interval.End}
}

// window returns the length of time that a row covers.
func (r *run) window() time.Duration {
	return cmp.Or(r.pipes.Interval, time.Duration(r.Interval.End-r.Interval.Start))
}

// evaluate returns the value of a metric query over the run's window, and whether a sketch has estimated it. If the
// table has a time column, there is a series for each interval, with timeLabel.
func (r *run) evaluate(expr syntax.SampleExpr) (_ engine.Vector, estimated bool, _ error) {
	if r.pipes.Interval > 0 {
		return r.evaluateByTime(expr)
	}
	return r.series(engine.InstantOver(expr, r.Interval))
}

// evaluateGroups is evaluate without label sets. names are the labels of the query's groups, in ascending order.
func (r *run) evaluateGroups(expr syntax.SampleExpr, names []string) (_ *engine.Groups, estimated bool, err error) {
	var value engine.Value
	if r.pipes.Interval > 0 {
		value, estimated, err = r.evaluateByTime(expr)
	} else {
		req := engine.InstantOver(expr, r.Interval)
		req.Groups = true
		value, estimated, err = r.value(req)
	}
	if err != nil {
		return nil, false, err
	}

	cpu := cpupool.NewSlot(r.ctx)
	vector, _ := value.(engine.Vector)
	if g, ok := value.(*engine.Groups); ok {
		if slices.Equal(g.Names, names) {
			return g, estimated, nil
		}
		vector = g.Vector(cpu, 0)
	}
	return engine.GroupsOf(cpu, vector, names), estimated, cpu.Err()
}

// series runs a metric query.
func (r *run) series(req engine.MetricRequest) (_ []engine.Series, estimated bool, _ error) {
	value, estimated, err := r.value(req)
	if matrix, ok := value.(engine.Matrix); ok {
		return matrix, estimated, err
	}
	vector, _ := value.(engine.Vector)
	return vector, estimated, err
}

// memoryAdvice replaces the engine's advice, because a search has neither labels nor a step.
const memoryAdvice = "a table keeps all groups in memory, even with top or limit: group by a field with fewer " +
	"values, add terms, or shorten the time range"

// value is series for a result of any type.
func (r *run) value(req engine.MetricRequest) (_ engine.Value, estimated bool, err error) {
	// The text runs, and not the tree, because the user and other members get the text.
	if req.Expr, err = syntax.Parse(req.Text); err != nil {
		return nil, false, err
	}
	req.Unordered = req.Instant && !topSwitch.Off()
	res, err := r.runner.Query(r.ctx, req)
	if refusal, ok := errors.AsType[*engine.MemoryError](err); ok {
		err = &engine.MemoryError{Fault: refusal.Fault, Advice: memoryAdvice}
	}
	querier.PassOn(r.ctx, res.Warnings)
	estimated = slices.ContainsFunc(res.Stats.Parts, func(p engine.PartStats) bool { return p.Estimated > 0 })
	return res.Value, estimated, err
}

// count returns the number of lines for each combination of the values of some labels.
func (r *run) count(lines *syntax.LogQuery, by ...string) (engine.Vector, error) {
	vector, _, err := r.evaluate(engine.CountLines(lines, r.window(), by...))
	return vector, err
}
