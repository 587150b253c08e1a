//go:build linux

package model

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/analysis/detected"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/compactor"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/syntax"
	pkgmodel "logstore/pkg/model"
	"logstore/pkg/querier"
)

// The guarantees that a history can violate.
const (
	lost          = "acknowledged lines are missing"
	resurrected   = "deleted lines are returned"
	wrong         = "an answer is wrong"
	stale         = "a repeated query differs from a new one"
	unavailable   = "an answer has a warning or an error without need"
	refused       = "a write is refused without need"
	forgotten     = "a restart invalidates the cached result of a past day"
	unlisted      = "a delete request is forgotten"
	stateLost     = "a rule group or a saved query is forgotten"
	stateUnwanted = "a member has state that was deleted, or that no client has made"
	stuck         = "the compactor does not do its work"
	retained      = "deleted lines stay in the bucket"
	inconsistent  = "the index and the chunks in the bucket differ"
	commandFailed = "a backup or a restore fails without need"
	misreported   = "a backup or a restore misreports what is lost or damaged"
	badRotation   = "a backup keeps the wrong snapshots"
	unrestored    = "a chunk does not come back from the backup"
	crashed       = "a process crashes or hangs"
	broken        = "the test itself fails"
)

func (l *line) String() string {
	at := time.Unix(0, l.Timestamp).UTC().Format(time.RFC3339Nano)
	return fmt.Sprintf("the line of batch %d at %s in %s %s: %q", l.batch, at, l.tenant, l.Stream, l.Line)
}

// read sends a request that reads, and reports whether the answer is complete.
func (w *world) read(m *member, tenant, path string, params url.Values) (r response, complete bool) {
	demanded := w.mustBeComplete(m)
	r = w.get(m, tenant, path, params)
	if demanded = demanded && w.mustBeComplete(m); demanded && w.episode.faults&classSilence != 0 && !w.calm() {
		w.count("answers demanded beside a silent member")
	}
	return r, w.isComplete(m, params, r, demanded)
}

// isComplete reports whether an answer has no warning and does not say that the store is unavailable. Both are
// violations if a complete answer is demanded.
func (w *world) isComplete(m *member, params url.Values, r response, demanded bool) bool {
	warnings := slices.DeleteFunc(r.warnings(), w.isAboutLateRows)
	if slices.Equal(warnings, []string{completeness.WarnLostMore}) {
		warnings = nil // All chunks that are named have late rows.
	}
	if params.Has("catalogue") {
		// A catalogue leaves out names that are too long, and says so.
		warnings = slices.DeleteFunc(warnings, func(w string) bool { return w == detected.PartialCatalogue })
	}
	w.trace("%s answers %s with %d, warnings %q", m, params["query"], r.status, r.warnings())
	if !r.unavailable() && len(warnings) == 0 {
		return true
	}
	needless := slices.DeleteFunc(slices.Clone(warnings), w.isAboutWrongBucket)
	if demanded && (r.unavailable() || len(needless) > 0) {
		w.fail(unavailable, "%s answers %s with warnings %q: %s", m, params["query"], warnings, r)
	}
	w.count("answers marked as incomplete")
	return false
}

// isAboutLateRows reports whether a warning names a chunk that the compactor has removed during a fault, in a store
// with a size limit. Such a store does not wait for absent members, which may upload rows of the chunk afterwards
// (docs/operations.md, "Corrupt data in the bucket"). No line is missing then, so the answer is judged as complete.
func (w *world) isAboutLateRows(warning string) bool {
	key, ok := missingChunk(warning)
	if !ok || !w.oracle.hadMaxBytes() || !w.bucket.removedDuringFault(key) {
		return false
	}
	w.count("warnings of chunks that were removed during a fault")
	return true
}

// missingChunk returns the key of the chunk that a warning names.
func missingChunk(warning string) (key string, ok bool) {
	key, ok = strings.CutPrefix(warning, "lines may be missing: chunk ")
	key, _, _ = strings.Cut(key, " ")
	return key, ok
}

// fresh returns a selector that selects the same streams and that no cache has seen.
func (w *world) fresh(selector string) string {
	w.nonce++
	return fmt.Sprintf("{app!=`%d`, %s", w.nonce, selector[1:])
}

// params returns a query as the engine and as the API take it.
func (w *world) params(q *Query) (p difftest.Params, path string, values url.Values) {
	from, to := w.cfg.window(q.Window)
	expr, err := syntax.Parse(q.Text)
	w.must(err)
	p = difftest.Params{Text: q.Text, Expr: expr, Limit: q.Limit, Step: q.Step, Direction: pkgmodel.Forward}
	path, values = "query_range", url.Values{"query": {q.Text}}
	switch q.Kind {
	case kindLogs:
		from, to = w.cfg.bounds(q)
		values.Set("limit", strconv.Itoa(q.Limit))
		values.Set("direction", "forward")
		if q.Exported {
			path = exportRoute
		}
		if q.Backward {
			p.Direction = pkgmodel.Backward
			values.Set("direction", "backward")
		}
	case kindInstant:
		path, p.Instant = "query", true
		if q.Window > liveWindow {
			to = to.Add(-windowSpan / 4)
		}
		values.Set("time", nanos(to))
	default:
		from, to = from.Truncate(q.Step), to.Truncate(q.Step).Add(q.Step)
		values.Set("step", seconds(q.Step))
	}
	p.Start, p.End = from.UnixNano(), to.UnixNano()
	if !p.Instant {
		values.Set("start", nanos(from))
		values.Set("end", nanos(to))
	}
	return p, path, values
}

// returned finds the lines of an answer to a query without stages. None of them may be unknown or deleted.
func (w *world) returned(m *member, viewer string, streams engine.Streams, demand func(*line) presence) []*line {
	var lines []*line
	for _, s := range streams {
		tenant, _, _ := strings.Cut(viewer, where)
		if seesSeveral(viewer) {
			tenant = s.Labels.Get(tenantLabel)
		}
		lbls := labels.NewBuilder(s.Labels).Del(tenantLabel).Labels()
		for _, e := range s.Entries {
			l := w.oracle.find(tenant, e.Timestamp, identity(e.Line, lbls))
			if l == nil || !sees(viewer, l) {
				w.fail(wrong, "%s returns a line that %s may not read: %d %q %s", m, viewer, e.Timestamp, e.Line, lbls)
			}
			if demand(l) == forbidden {
				w.fail(resurrected, "%s returns %s, deleted by %s", m, l, w.oracle.deletes[l.deletedBy].query)
			}
			// The comparison with the reference evaluator finds any other level.
			if level := lbls.Get(logline.DetectedLevel); slices.Contains(l.levels, level) {
				l.level = level
			}
			lines = append(lines, l)
		}
	}
	slices.SortFunc(lines, byTime)
	return slices.Compact(lines)
}

// judgeTimestamps judges an answer whose lines the stages of the query may have changed. The viewer must be allowed to
// read a line with each of its timestamps.
func (w *world) judgeTimestamps(m *member, viewer string, streams engine.Streams, demand func(*line) presence) {
	for _, s := range streams {
		for _, e := range s.Entries {
			seen := slices.DeleteFunc(slices.Clone(w.oracle.byTime[e.Timestamp]), func(l *line) bool {
				return !sees(viewer, l)
			})
			if len(seen) == 0 {
				w.fail(wrong, "%s returns a line that %s may not read: %d %q", m, viewer, e.Timestamp, e.Line)
			}
			if l := seen[0]; !slices.ContainsFunc(seen, func(l *line) bool { return demand(l) != forbidden }) {
				w.fail(resurrected, "%s returns %s, deleted by %s", m, l, w.oracle.deletes[l.deletedBy].query)
			}
		}
	}
}

// demandOf returns what an answer that a member has just given must do with each line.
func (w *world) demandOf(m *member, complete bool) func(*line) presence {
	return func(l *line) presence { return w.oracle.presenceAt(l, m, complete) }
}

// listing is a query for all lines of a window that no cache has seen.
type listing struct {
	viewer string
	params difftest.Params
	path   string
	values url.Values
}

func (w *world) newListing(viewer string, window int) listing {
	p, path, values := w.params(&Query{Kind: kindLogs, Text: w.fresh("{app=~`.+`}"), Window: window, Limit: allLines})
	return listing{viewer: viewer, params: p, path: path, values: values}
}

// list asks a member for all lines of a window, and judges them.
func (w *world) list(m *member, viewer string, window int) (visible []*line, complete bool) {
	q := w.newListing(viewer, window)
	if w.nonce%3 == 0 {
		q.path = exportRoute
	}
	r, complete := w.read(m, viewer, q.path, q.values)
	return w.judgeListing(m, q, r, w.demandOf(m, complete)), complete
}

// judgeListing judges the lines of a listing one by one, and returns them.
func (w *world) judgeListing(m *member, q listing, r response, demand func(*line) presence) []*line {
	if r.unavailable() {
		return nil
	}
	value, err := r.value()
	if err != nil {
		w.fail(wrong, "%s does not list the lines: %s", m, r)
	}
	visible := w.returned(m, q.viewer, value.(engine.Streams), demand)
	entries := w.oracle.entriesOf(visible, q.viewer, q.params.Expr)
	if diff := difftest.Diff(entries, q.params, answerOf(r)); diff != "" {
		w.fail(wrong, "%s lists a line twice or out of range: %s", m, diff)
	}
	var missing []*line
	for _, l := range w.oracle.within(q.viewer, time.Unix(0, q.params.Start), time.Unix(0, q.params.End)) {
		if _, found := slices.BinarySearchFunc(visible, l, byTime); found {
			if l.seenExpired && demand(l) == required {
				l.seenExpired = false
				w.count("lines seen back after an expiry")
			}
			continue
		}
		if demand(l) == required {
			missing = append(missing, l)
		} else if l.presence == required && w.calm() && w.oracle.mayExpire(l) {
			l.seenExpired = true
			w.count("lines seen expired")
		}
	}
	if len(missing) > 0 {
		w.fail(lost, "%s lists %d lines with warnings %q and lacks %d, such as %s",
			m, len(visible), r.warnings(), len(missing), missing[0])
	}
	w.count("listings judged")
	return visible
}

func answerOf(r response) difftest.Answer {
	return func(difftest.Params) (engine.Value, error) { return r.value() }
}

// checkAll lets every member list every window that has lines.
func (w *world) checkAll() {
	for _, m := range w.members {
		for _, tenant := range tenants {
			for window := range windows {
				from, to := w.cfg.window(window)
				if m.serving() && !w.cfg.isGivenUp(window) && len(w.oracle.within(tenant, from, to)) > 0 {
					w.list(m, tenant, window)
				}
			}
		}
	}
}

// certain returns the lines that a complete answer is made of. It returns false if some lines are optional.
func (w *world) certain(m *member, q *Query) (lines []*line, ok bool) {
	from, to := w.cfg.window(q.Window)
	for _, l := range w.oracle.within(q.Tenant, from, to) {
		switch w.oracle.presenceAt(l, m, true) {
		case optional:
			return nil, false
		case required:
			lines = append(lines, l)
		}
	}
	return lines, true
}

// ask asks a query several times, since caches and columns answer it from the second and third time on.
func (w *world) ask(m *member, q *Query, times int) {
	var last repetition
	for range times {
		w.askOnce(m, q, &last)
	}
}

// askOnce demands that an answer is marked as incomplete, or equals that of the reference evaluator.
func (w *world) askOnce(m *member, q *Query, last *repetition) {
	last.explanation = querier.Explanation{}
	if !m.serving() {
		return
	}
	lines, ok := w.certain(m, q)
	if !ok {
		w.askUncertain(m, q, last)
	} else if diff := w.compare(m, q, lines, last); diff != "" {
		// Retention may have begun while the query ran. Otherwise a listing names the missing lines best.
		if _, ok := w.certain(m, q); ok {
			w.list(m, q.Tenant, q.Window)
			w.fail(wrong, "%s answers %s: %s", m, q.Text, diff)
		}
	}
	time.Sleep(20 * time.Millisecond)
}

// compare asks a query once. It returns how a complete answer differs from the reference evaluator's over some lines.
func (w *world) compare(m *member, q *Query, lines []*line, last *repetition) string {
	p, path, values := w.params(q)
	values.Set("explain", "true")
	r, complete := w.read(m, q.Tenant, path, values)
	if q.Kind == kindLogs && r.status == http.StatusOK {
		value, err := r.value()
		w.must(err)
		w.judgeTimestamps(m, q.Tenant, value.(engine.Streams), w.demandOf(m, complete))
	}
	if !complete || w.oracle.dependsOnCopy(lines, p.Expr) {
		return ""
	}

	w.count("answers compared")
	if hasSearch(q.Text) {
		w.count("answers to searches compared")
	}
	answer := w.explainedOf(r)
	last.explanation = answer.Explain
	return last.judge(p, lines, answer.Result, func() string {
		return difftest.Diff(w.oracle.entriesOf(lines, q.Tenant, p.Expr), p, answerOf(r))
	})
}

func hasSearch(query string) bool { return strings.Contains(query, "__search__") }

// askUncertain judges a query over optional lines by the lines that the member lists before and after it.
func (w *world) askUncertain(m *member, q *Query, last *repetition) {
	w.eventually(stale, w.tablesAgreeBy(q), func() string {
		before, complete := w.list(m, q.Tenant, q.Window)
		last.result = nil // The lines may have changed between the last listing and its answer.
		diff := w.compare(m, q, before, last)
		if diff == "" || !complete {
			return ""
		}
		if after, complete := w.list(m, q.Tenant, q.Window); !complete || !slices.Equal(before, after) {
			return ""
		}
		return fmt.Sprintf("%s answers %s: %s", m, q.Text, diff)
	})
}

// tablesAgreeBy returns until when a query and a listing may differ in expired lines, or zero. A chunk across midnight
// leaves the tables of its two days one after the other, and the lookback of a metric query reads a table that the same
// split of a listing does not. If a fault has stopped the compactor in between, its successor waits for the lease.
func (w *world) tablesAgreeBy(q *Query) time.Time {
	from, to := w.cfg.window(q.Window)
	isOneDay := from.Truncate(day).Equal(to.Truncate(day))
	if isOneDay || !slices.ContainsFunc(w.oracle.within(q.Tenant, from, to), w.oracle.mayExpire) {
		return time.Time{}
	}
	// A pass begins to watch the lease, and another one takes it. Files are removed after the grace period, and
	// members notice that with their next listing.
	return w.disturbed.Add(compactor.DefaultConfig.LockTTL + 2*compactionInterval + 3*resyncInterval)
}

// eventually fails if a difference lasts in a calm cluster. Members learn at different times that retention has removed
// a day, so the difference may last as long as members use an old listing of the index, and until notBefore.
func (w *world) eventually(violation string, notBefore time.Time, differs func() string) {
	for attempt := 0; ; attempt++ {
		wasCalm := w.calm()
		diff := differs()
		if diff == "" || !wasCalm || !w.calm() {
			return
		}
		if attempt >= 2 && time.Now().After(notBefore) {
			w.fail(violation, "%s", diff)
		}
		time.Sleep(2 * resyncInterval)
	}
}
