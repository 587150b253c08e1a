package querier

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/internal/membudget"
	"logstore/internal/trace"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
)

// An export is a log query whose pages the querier turns itself. Each page is an ordinary query, with its own turn in
// the queue, query_timeout and view of the members and the index. So an export outlasts flushes, compactions and
// restarts of peers, and between two pages it holds only the entries that its client has not taken yet. The engine
// keeps the blocks that reach into later pages (package blockcache).
//
// Pages never overlap. A full page may end among the entries of a timestamp, so it leaves them all to the next page.
// If that leaves nothing, the timestamp is read stream by stream.
//
// Unlike a query, an export that exceeds a limit is not narrowed to the streams of its service (own_streams.go). It
// fails, because a client that resumes it or turns pages may get all lines.

// ExportPage is a part of an export.
type ExportPage struct {
	// Entries are in the order of the query.
	Entries []ExportEntry
	// Warnings are those that no earlier page had.
	Warnings []string
	// Reached is the time at which the next page begins.
	Reached int64
}

// ExportEntry is an entry with the labels of its engine.LogStream.
type ExportEntry struct {
	*engine.LogEntry
	Labels labels.Labels
	// Tied is set if another entry of the export has the same timestamp.
	Tied bool
}

// kindExport is the type of an export among the running queries and in the query log.
const kindExport = "export"

// maxExportWarnings bounds the warnings of an export, each page of which may name other lost objects.
const maxExportWarnings = 100

// export is an export under way.
type export struct {
	q       *Querier
	ids     []string
	lim     *limits.Limits
	running *runningQuery
	// budget counts the bytes that all pages read.
	budget *engine.Budget
	// rest asks for the entries that were not sent yet.
	rest engine.LogRequest
	// nextStream is set if the entries of lesser streams at the first timestamp of rest were sent.
	nextStream *labels.Labels
	size       pageSize
	result     engine.Result
}

// Export passes all entries of a log query to send, page by page. max_entries_limit_per_query does not hold. The result
// has the statistics and all warnings, but no value. send must return soon after its context has ended.
func (q *Querier) Export(
	ctx context.Context, req engine.LogRequest, send func(context.Context, *ExportPage) error,
) (engine.Result, error) {
	ids, err := q.tenantIDs(ctx)
	if err != nil {
		return engine.Result{}, err
	}
	ctx, _, leave := q.deps.Memory.Enter(ctx)
	defer leave()
	lim := q.limitsOf(ctx, ids, req.LeastLength)
	req.Origins, req.Export = true, model.Interval{Start: req.Start, End: req.End}
	req.ExportID = rand.Uint64() | 1
	prepared, err := q.prepare(ctx, ids, lim, req, true)
	if err != nil {
		return engine.Result{}, err
	}

	start := q.now()
	run, inner, done := q.registry.add(ctx, ids, Running{
		Query: req.Text,
		Type:  kindExport,
		Start: time.Unix(0, req.Start).UTC(),
		End:   time.Unix(0, req.End).UTC(),
	}, start)
	defer done()
	inner, span := trace.Start(inner, "export")
	inner = q.deps.Pool.EnterPart(inner, req.ExportID) // Otherwise each page would queue as a new, short query.
	e := &export{
		q:       q,
		ids:     ids,
		lim:     lim,
		running: run,
		budget:  run.begin(),
		rest:    prepared.(engine.LogRequest),
		size:    newPageSize(cmp.Or(lim.MaxEntriesLimitPerQuery, plainPage), lim.QueryTimeout),
	}
	for err == nil && e.rest.Start < e.rest.End {
		err = explain(inner, e.turnPage(inner, send), lim)
	}
	e.result.Stats.ExecTime = q.now().Sub(start)
	traceQuery(span, req, &e.result, err)
	q.observe(ctx, req, e.result, err, e.result.Stats.ExecTime)
	return e.result, err
}

// turnPage reads a page and sends it. It sends nothing if the page has to be read again with another size.
func (e *export) turnPage(ctx context.Context, send func(context.Context, *ExportPage) error) error {
	memory := membudget.Of(ctx)
	heldBefore := memory.Held()
	defer func() { memory.Give(memory.Held() - heldBefore) }()
	room, release := e.q.exports.take(memory.Limit())
	defer release()

	p, began := e.nextRequest(room), e.q.now()
	res, err := e.read(ctx, p)
	if err != nil {
		return e.adaptTo(ctx, err)
	}
	streams, _ := res.Value.(engine.Streams)
	var entries []ExportEntry
	if err := e.q.compute(ctx, func(cpu *cpupool.Slot) { entries = inOrder(cpu, streams, p.Direction) }); err != nil {
		return err
	}
	e.size.learn(&p, entries, pageBytes(streams), e.q.now().Sub(began))

	page := &ExportPage{Entries: e.advance(&p, entries), Warnings: e.newWarnings(res.Warnings), Reached: e.rest.Start}
	if p.Direction == model.Backward {
		page.Reached = e.rest.End
	}
	e.result.Stats.EntriesReturned += int64(len(page.Entries))
	return send(ctx, page)
}

// nextRequest returns the query of a page that should take so many bytes.
func (e *export) nextRequest(room int64) engine.LogRequest {
	p := e.rest
	entries, length := e.size.next(room, p.End-p.Start)
	if e.nextStream != nil {
		length = 1
	}
	p.Limit = smaller(entries, p.Limit)
	if p.Direction == model.Forward {
		p.End = p.Start + length
	} else {
		p.Start = p.End - length
	}
	return p
}

// read evaluates a page. Its entries stay in the memory account.
func (e *export) read(ctx context.Context, p engine.LogRequest) (res engine.Result, err error) {
	ctx, cancel := timed(ctx, e.lim)
	defer cancel()
	err = e.q.inTurn(ctx, e.running, func(ctx context.Context) (err error) {
		r := e.q.newRequest(ctx, e.ids, e.lim, p, e.running, e.budget)
		heldBefore := r.engine.Memory.Held()
		res, err = e.evaluate(r, p)
		res.Stats.EntriesReturned = 0
		e.addStats(&res.Stats)
		if err != nil {
			return err
		}
		streams, _ := res.Value.(engine.Streams)
		return r.engine.Hold(heldBefore + pageBytes(streams) - r.engine.Memory.Held())
	})
	res.Warnings = append(res.Warnings, warningsOf(ctx)...)
	return res, cmp.Or(explain(ctx, err, e.lim), completeness.Refusal(ctx, res.Warnings...))
}

func (e *export) evaluate(r *request, p engine.LogRequest) (engine.Result, error) {
	if mayBeLast := p.Limit == e.rest.Limit; mayBeLast {
		p.Export = model.Interval{} // No block is worth caching.
	}
	if e.nextStream != nil {
		// Neither other members nor the keys of the cache know of the restriction.
		r.src, r.spread, r.noCache = streamsFrom{r.src, *e.nextStream}, nil, true
	}
	return r.evaluate(p)
}

// addStats adds the statistics of a page. Pages select the same streams again, so the explanation has their maximum.
func (e *export) addStats(page *engine.Stats) {
	total := &e.result.Stats
	total.Add(*page)
	total.Splits += page.Splits
	if len(page.Parts) > 0 { // A log query has one part.
		part, streams := &total.Parts[0], page.Parts[0].Streams
		part.Streams = max(part.Streams-streams, streams)
	}
}

// adaptTo returns the error of a page, or nil if another attempt at the page may succeed.
func (e *export) adaptTo(ctx context.Context, err error) error {
	switch {
	case ctx.Err() != nil:
		return err
	case e.size.shrink(err):
		return nil
	case e.size.ties > 0 && errors.Is(err, engine.ErrMaxMemory):
		return LimitError("%d or more lines of one stream have the same timestamp, and do not fit into the memory of "+
			"a query: add a filter, or give the process more memory", e.size.ties)
	}
	return err
}

// advance returns the entries of a page that are sent now, and removes them from the rest.
func (e *export) advance(p *engine.LogRequest, entries []ExportEntry) []ExportEntry {
	if e.nextStream != nil && len(entries) > 0 {
		entries[0].Tied = true
	}
	start, end := p.End, p.Start // One of them becomes the bound of the rest.
	switch {
	case len(entries) < p.Limit:
		e.nextStream = nil
	case len(entries) == e.rest.Limit:
		start, end = e.rest.End, e.rest.Start
	default:
		last := entries[len(entries)-1]
		start, end = last.Timestamp, last.Timestamp+1
		entries = e.withoutLastTies(entries)
	}

	if p.Direction == model.Forward {
		e.rest.Start = start
	} else {
		e.rest.End = end
	}
	if e.rest.Limit > 0 {
		e.rest.Limit -= len(entries)
	}
	return entries
}

// withoutLastTies cuts a full page where the next page can begin: before its last timestamp, or else its last stream.
func (e *export) withoutLastTies(entries []ExportEntry) []ExportEntry {
	last := entries[len(entries)-1]
	if n := slices.IndexFunc(entries, func(x ExportEntry) bool { return x.Timestamp == last.Timestamp }); n > 0 {
		return entries[:n]
	}
	stream := last.Origin.Stream
	n := slices.IndexFunc(entries, func(x ExportEntry) bool { return labels.Equal(x.Origin.Stream, stream) })
	if n == 0 {
		e.size.ties = len(entries)
	} else {
		e.nextStream = &stream
	}
	return entries[:n]
}

// newWarnings adds warnings to the result, and returns those that it did not have.
func (e *export) newWarnings(warnings []string) []string {
	known := len(e.result.Warnings)
	for _, warning := range warnings {
		if len(e.result.Warnings) >= maxExportWarnings && completeness.MissesLines(warning) {
			warning = completeness.WarnLostMore
		}
		if !slices.Contains(e.result.Warnings, warning) {
			e.result.Warnings = append(e.result.Warnings, warning)
		}
	}
	return e.result.Warnings[known:]
}

// inOrder returns the entries of a result with origins in the order of its query.
func inOrder(cpu *cpupool.Slot, streams engine.Streams, d model.Direction) []ExportEntry {
	n, _ := countEntries(streams)
	// The entries of one run are in order by their ranks, which leaves the sort nothing to do.
	entries := make([]ExportEntry, n)
	var others []ExportEntry
	for i := range streams {
		if !cpu.Work(len(streams[i].Entries) * itemCost) {
			return nil
		}
		for k := range streams[i].Entries {
			e := ExportEntry{LogEntry: &streams[i].Entries[k], Labels: streams[i].Labels}
			if rank := uint(e.Origin.Rank); rank < uint(n) && entries[rank].LogEntry == nil {
				entries[rank] = e
			} else {
				others = append(others, e)
			}
		}
	}
	entries = slices.DeleteFunc(entries, func(e ExportEntry) bool { return e.LogEntry == nil })
	entries = append(entries, others...)
	slices.SortFunc(entries, cpupool.Comparing(cpu, n, func(a, b ExportEntry) int { return a.Compare(b.LogEntry, d) }))
	for i := 1; i < n; i++ {
		if entries[i].Timestamp == entries[i-1].Timestamp {
			entries[i].Tied, entries[i-1].Tied = true, true
		}
	}
	return entries
}

// streamsFrom is a Queryable that selects no stream whose labels are less than the first ones.
type streamsFrom struct {
	logql.Queryable
	first labels.Labels
}

// Select implements logql.Queryable.
func (s streamsFrom) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	streams, err := s.Queryable.Select(ctx, sel)
	return slices.DeleteFunc(streams, func(x logql.Stream) bool { return labels.Compare(x.Labels, s.first) < 0 }), err
}
