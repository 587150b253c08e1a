package logcli

import (
	"context"
	"errors"
	"flag"
	"math"
	"time"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// query are the flags of `query`.
type query struct {
	reading
	outputFlags
	limit, batch   int
	step, interval durationFlag
	forward        bool
	stats          bool
	tail           bool
	delay          durationFlag
	part           durationFlag
	workers        int
	parts          partFlags
	context        contextFlags
	stdin, explain bool
	set            *flag.FlagSet
	// asSearch makes a search of an argument that could also be literal text.
	asSearch bool
	// limitIsPipe is set if the search itself asks for no more lines than limit.
	limitIsPipe bool
}

const (
	defaultLimit = 30
	defaultBatch = 1000
)

func queryCommand() *cli.Command {
	q := &query{}
	return &cli.Command{
		Name: "query", Args: "QUERY|WORD...", Summary: "search logs, or compute metrics from them over a time range",
		Help: `The argument is LogQL or a search. Plain words are literal text: they find the lines that contain all
of them, and work against Loki too. So service:web matches that literal text; with -search it selects that service.

Log entries are written newest first, or oldest first with -forward. Metric results are written as JSON, or in columns
with -output=table. A note on the standard error says if -limit has truncated the result. On a terminal the output is
coloured (not with $NO_COLOR), and shown by $PAGER or less if it is longer than the screen.

  logstore query error
  logstore query -search 'service:web level>=error'
  logstore query '{app="web"} |= "timeout"'
  logstore query -since=24h -limit=0 -forward -output=jsonl '{app="web"} | json | status >= 500' > errors.jsonl
  logstore query -since=24h -limit=0 -forward -output=export '{app="web"}' | logstore push -addr=http://other:3100 -input=jsonl
  logstore query -since=6h -step=5m -output=table 'sum by (app) (rate({env="prod"}[5m]))'

-A, -B and -C show context lines from the same stream around each match, as grep does. Context is searched up to a day
away, and -limit counts the matches. The default output marks a match with > and writes -- between groups. Add -forward
to list the oldest line first.

  logstore query -forward -C=3 '{app="web"} |= "panic"'

After the first page (-batch), the remaining entries are streamed in a single request, which is resumed if the
connection breaks. From Loki they are fetched page by page. A terminal shows the progress if the output is redirected.
A time range that is too long for the store is fetched in parts. -parallel-duration and -parallel-max-workers fetch
several parts at a time, and write them in order. -part-path-prefix writes each part to a file. If the download
breaks, run it again: it fetches only the parts that are missing or incomplete. A part is incomplete
(*.incomplete.part) if the store returned a warning for it, or if its time range had not ended.

  logstore query -from=2026-01-01T00:00:00Z -to=2026-01-31T00:00:00Z -output=jsonl -parallel-duration=15m -parallel-max-workers=4 \
    -part-path-prefix=/tmp/january -merge-parts '{app="web"}' > january.jsonl

With -stdin the lines come from the standard input, without a store. The query has only stages, such as '|= "error" | json'.
A selector before them has no effect. Lines keep their order. Without -limit all of them are written.

  kubectl logs -f deploy/web | logstore query -stdin -output=raw '| json | status >= 500 | line_format "{{.path}} {{.status}}"'

` + connectHelp,
		Flags: func(set *flag.FlagSet) {
			q.register(set)
			q.registerSearch(set)
		},
		Run: q.over(q.do),
	}
}

func (q *query) register(set *flag.FlagSet) {
	q.reading.register(set)
	q.outputFlags.register(set)
	set.IntVar(&q.limit, "limit", defaultLimit, "maximum number of `ENTRIES` to write; 0: all")
	set.IntVar(&q.batch, "batch", defaultBatch, "number of `ENTRIES` to fetch per request")
	q.step, q.interval, q.delay, q.part = 0, 0, 0, durationFlag(time.Hour)
	set.Var(&q.step, "step", "`DURATION` between the points of a metric query; the store chooses if not given")
	set.Var(&q.interval, "interval", "return at most one log entry per `DURATION`")
	set.BoolVar(&q.forward, "forward", false, "write the oldest entries first")
	set.BoolVar(&q.stats, "stats", false, "write the store's statistics of the query to the standard error")
	set.BoolVar(&q.explain, "explain", false, explainHelp)
	for _, name := range []string{"tail", "t", "follow", "f"} {
		set.BoolVar(&q.tail, name, false, "follow new lines, like logstore tail")
	}
	set.Var(&q.delay, "delay-for",
		"with -tail: delay lines by this `DURATION`, at most 5s, so that late lines appear in order")
	set.Var(&q.part, "parallel-duration", "`DURATION` of each part, for parallel downloads and part files")
	set.IntVar(&q.workers, "parallel-max-workers", 1, "number of parallel `WORKERS` that fetch parts of a log query")
	q.parts.register(set)
	q.context.register(set)
	set.BoolVar(&q.stdin, "stdin", false, "run a LogQL pipeline on standard input, without a store")
	q.set = set
}

func (q *query) registerSearch(set *flag.FlagSet) {
	set.BoolVar(&q.asSearch, "search", false,
		"treat the argument as search syntax (service:web, OR, -word) instead of literal text")
	q.command += " -search"
}

func (q *query) do(ctx context.Context, io *cli.IO, cl *client.Client, span client.TimeRange, args []string) error {
	if q.limit < 0 || q.batch < 1 || q.workers < 1 || q.part <= 0 {
		return cli.Usagef("-limit must not be negative, and -batch, -parallel-duration and -parallel-max-workers must be above 0")
	}
	if err := q.parts.check(); err != nil {
		return err
	}
	if q.context.wanted() && (q.stdin || q.tail || q.parts.prefix != "") {
		return errNoContext
	}
	if q.stdin {
		return q.stages(io, args)
	}
	typed, err := queryText(io, args...)
	if err != nil {
		return err
	}
	if zone, err := time.LoadLocation(q.zone); err == nil { // The printer reports an unknown zone.
		cl = cl.In(zone)
	}
	rest, done, err := q.pipes(ctx, io, cl, typed)
	if done {
		return err
	}
	if len(args) == 1 || rest != typed {
		args = []string{rest} // The standard input can be read only once.
	}
	translate := q.literalLinesOf
	if q.asSearch {
		translate = q.linesOf
	}
	text, err := translate(ctx, io, cl, args...)
	if err != nil {
		return err
	}
	if q.asSearch || q.subject.search != "" {
		q.searched = searchedFields(text)
	}
	p, err := q.linePrinter(io)
	if err != nil {
		return err
	}
	r := q.rangeOf(text)
	switch expr, err := syntax.Parse(text); {
	case q.tail && err == nil && isMetric(expr):
		return errors.New("only log queries can be tailed")
	case q.tail:
		return q.follow(ctx, io, cl, client.TailRequest{Query: text, Start: span.Start, Limit: max(q.limit, 1), Delay: time.Duration(q.delay)}, p)
	case err == nil && isMetric(expr):
		if q.context.wanted() {
			return errNoContext
		}
		if q.parts.prefix != "" {
			return cli.Usagef("-part-path-prefix is only for log queries")
		}
		return q.metric(ctx, io, cl, r, p)
	}
	// A newer store may accept what this program cannot parse, or else reports the error.
	return q.logs(ctx, io, cl, r, p)
}

func (q *query) linePrinter(io *cli.IO) (*printer, error) {
	p, err := q.printer(io, q.quiet)
	if err != nil {
		return nil, err
	}
	choseLabels := len(q.include) > 0 || q.includeCommon
	p.rows = q.asSearch && q.mode == modeDefault && io.OnTerminal() && !choseLabels
	q.noteZone = p.location
	return p, nil
}

// rangeOf returns the request that the flags make of a query.
func (q *query) rangeOf(text string) client.Range {
	r := client.Range{
		Query: text, Start: q.span.Start, End: q.span.End, Limit: q.limit, Direction: client.Backward,
		Step: time.Duration(q.step), Interval: time.Duration(q.interval), Categorize: q.mode == modeExport || q.context.wanted(), Explain: q.explain,
	}
	if q.forward {
		r.Direction = client.Forward
	}
	return r
}

// stages runs the query on the lines of the standard input.
func (q *query) stages(io *cli.IO, args []string) error {
	if q.asSearch || len(args) > 1 {
		return cli.Usagef("-stdin needs a LogQL pipeline as a single argument: use logstore query -stdin '|= \"text\"'")
	}
	text := args[0]
	if text == "-" || q.tail || q.parts.prefix != "" {
		return cli.Usagef("with -stdin, pass the query as an argument, and do not use -tail or -part-path-prefix")
	}
	p, err := q.printer(io, true)
	if err != nil {
		return err
	}
	if p.mode == modeTable {
		return cli.Usagef("-output=table is only for metric queries")
	}
	p.includeCommon = true // lines are written as they arrive, before common labels can be found
	return q.filter(io, text, q.givenLimit(), p)
}

func isMetric(expr syntax.Expr) bool {
	_, ok := expr.(syntax.SampleExpr)
	return ok
}

func (q *query) logs(ctx context.Context, io *cli.IO, cl *client.Client, r client.Range, p *printer) error {
	if p.mode == modeTable && p.fields == nil {
		return cli.Usagef("-output=table is only for metric queries")
	}
	q.listsLines = true
	show := newProgress(io, r, q.quiet)
	defer show.End()
	all, write := &stats{}, p.page
	if q.context.wanted() {
		w, err := newContextWriter(ctx, cl, r, &q.context, p)
		if err != nil {
			return err
		}
		p.includeCommon = true // the first group has the labels of one stream alone
		write = func(page []client.Entry) error { return w.page(ctx, page) }
	}
	// One entry more than the limit is fetched, to tell whether the limit has cut the result.
	fetched := 0
	if q.limit > 0 && q.limit < math.MaxInt {
		r.Limit++
	}
	emit := func(page []client.Entry) error {
		// The first entries may come with a note.
		if fetched == 0 || !io.ToFile() {
			show.End()
		}
		if fetched += len(page); q.limit > 0 && fetched > q.limit {
			page = page[:max(0, len(page)-(fetched-q.limit))]
		}
		if len(page) > 0 {
			io.Page()
		}
		return write(page)
	}
	var err error
	if q.parts.prefix != "" {
		if err = q.download(ctx, io, cl, r, all, show); err == nil {
			all.note(io, q.stats)
		}
		return err
	}
	if q.workers > 1 && r.End.Sub(r.Start) > time.Duration(q.part) {
		err = q.parallel(ctx, cl, r, all, show, emit)
	} else {
		pages := q.pager(cl, r, all)
		pages.progress = show.reached
		err = pages.run(ctx, emit)
	}
	show.End()
	if err != nil {
		return err
	}
	all.note(io, q.stats)
	if q.limit > 0 && fetched > q.limit && !q.quiet && !q.limitIsPipe {
		io.Notef("stopped at -limit=%d, and there are more entries; use -limit=0 to get all of them", q.limit)
	}
	return q.check(p.count > 0)
}

// progress shows the timestamp that a query has reached.
type progress struct {
	*cli.Progress
	query client.Range
	quiet bool
}

func newProgress(io *cli.IO, r client.Range, quiet bool) *progress {
	return &progress{Progress: io.Progress("", 0), query: r, quiet: quiet}
}

func (p *progress) reached(at time.Time, entries int) {
	if p.quiet {
		return
	}
	done := p.query.End.Sub(at)
	if p.query.Direction == client.Forward {
		done = at.Sub(p.query.Start)
	}
	percent := 100 * float64(done) / float64(p.query.End.Sub(p.query.Start))
	p.Show("%.0f%% of the time range, at %s, %d entries", percent, at.Format(time.RFC3339), entries)
}
