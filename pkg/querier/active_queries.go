package querier

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/truncate"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// ErrStopped is returned by a query that was stopped by a request.
var ErrStopped = errors.New("the query was stopped by a request to DELETE /logstore/api/v1/queries/{id}")

// Running is an active request: a query, or one for labels, series, sizes or a tail.
type Running struct {
	// ID is unique over all members.
	ID     string    `json:"id"`
	Tenant string    `json:"tenant"`
	Query  string    `json:"query"`
	Type   string    `json:"type"`
	Start  time.Time `json:"start"`
	End    time.Time `json:"end"`
	Since  time.Time `json:"since"`
	// Source is the program that sent it, if known, Tags are the client's query tags, which identify its own requests.
	Source string `json:"source,omitempty"`
	Tags   string `json:"tags,omitempty"`
	// Policy is the text of its label policy, if it has one.
	Policy string `json:"label_policy,omitempty"`
	// BytesRead is what was read for it so far. Parts on other members count when they are done.
	BytesRead int64 `json:"bytes_read"`
	// Queued is set while it waits for its turn.
	Queued bool `json:"queued"`
}

// runningOf describes a request about the streams of a selector.
func runningOf(kind string, matchers []*labels.Matcher, span model.Interval) Running {
	text := (&syntax.LogQuery{Matchers: matchers}).String()
	return Running{Type: kind, Query: text, Start: time.Unix(0, span.Start).UTC(), End: time.Unix(0, span.End).UTC()}
}

// activeQueries holds the requests under way in this process.
type activeQueries struct {
	// process distinguishes its ids from those of other members, and of earlier runs.
	process string

	mu   sync.Mutex
	last uint64
	list map[string]*runningQuery
}

func newActiveQueries() *activeQueries {
	return &activeQueries{process: fmt.Sprintf("%08x", rand.Uint32()), list: map[string]*runningQuery{}}
}

type runningQuery struct {
	Running
	stop context.CancelCauseFunc
	// budget is what the current attempt draws on; nil before the first one.
	budget atomic.Pointer[engine.Budget]
	// waiting counts the parts that wait; guarded by the registry's mutex.
	waiting int
}

// begin returns the budget of an attempt to answer.
func (q *runningQuery) begin() *engine.Budget {
	b := &engine.Budget{}
	q.budget.Store(b)
	return b
}

// add registers a request of tenants; its context ends when it is stopped. done must be called.
func (r *activeQueries) add(ctx context.Context, ids []string, what Running, now time.Time) (q *runningQuery, inner context.Context, done func()) {
	inner, stop := context.WithCancelCause(ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last++
	id := r.process + "-" + strconv.FormatUint(r.last, 10)
	what.ID, what.Tenant, what.Since, what.Source = id, listedAs(ids), now.UTC(), SourceOf(ctx)
	if what.Policy = labelpolicy.From(ctx).Text(); tenant.NamedAll(ctx) {
		what.Tenant = tenant.All
	}
	what.Tags = truncate.Prefix(tagsOf(ctx), MaxShownTags)
	q = &runningQuery{stop: stop, Running: what}
	r.list[id] = q
	return q, inner, func() {
		r.mu.Lock()
		delete(r.list, id)
		r.mu.Unlock()
		stop(nil)
	}
}

// listedAs returns the Tenant of the requests of tenants.
func listedAs(ids []string) string { return strings.Join(tenant.Real(ids), "|") }

// wait records that a part of the query begins (1) or ends (-1) to wait.
func (r *activeQueries) wait(q *runningQuery, n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	q.waiting += n
}

// of returns the requests of tenants, or all requests if ids is nil.
func (r *activeQueries) of(ids []string) []Running {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := []Running{}
	for _, q := range r.list {
		if ids == nil || q.Tenant == listedAs(ids) {
			one := q.Running
			one.Queued = q.waiting > 0
			if b := q.budget.Load(); b != nil {
				one.BytesRead = b.BytesRead()
			}
			out = append(out, one)
		}
	}
	return out
}

// stop ends a request of tenants and returns it, if it is here.
func (r *activeQueries) stop(ids []string, id string) []Running {
	r.mu.Lock()
	defer r.mu.Unlock()
	q := r.list[id]
	if q == nil || q.Tenant != listedAs(ids) {
		return nil
	}
	q.stop(ErrStopped)
	return []Running{q.Running}
}

// attend runs fn for a request that is no query: in the list of active requests, and under query_timeout. fn may
// run again (inTurn).
func (q *Querier) attend(ctx context.Context, ids []string, what Running, fn func(ctx context.Context, run *runningQuery) error) error {
	ctx, _, leave := q.deps.Memory.Enter(ctx)
	defer leave()
	run, ctx, done := q.registry.add(ctx, ids, what, q.now())
	defer done()
	return within(ctx, q.strictest(ids), func(ctx context.Context) error {
		return q.inTurn(ctx, run, func(ctx context.Context) error { return fn(ctx, run) })
	})
}

// Register lists a request of tenants that the caller answers itself, until done is called. If the request is stopped,
// the returned context ends with the cause ErrStopped.
func (q *Querier) Register(ctx context.Context, ids []string, what Running) (inner context.Context, done func()) {
	_, inner, done = q.registry.add(ctx, ids, what, q.now())
	return inner, done
}

// Running returns the requests under way of the context's tenants, on all members that answer, the oldest first.
// Under a label policy they are those with the same policy: the text of a query may name what the policy hides.
func (q *Querier) Running(ctx context.Context) ([]Running, error) {
	out, err := q.manage(ctx, "")
	if policy := labelpolicy.From(ctx); policy != nil {
		out = slices.DeleteFunc(out, func(r Running) bool { return r.Policy != policy.Text() })
	}
	slices.SortFunc(out, oldestFirst)
	return out, err
}

func oldestFirst(a, b Running) int {
	return cmp.Or(a.Since.Compare(b.Since), strings.Compare(a.ID, b.ID))
}

// listAll in place of the ID of a request asks a member for the requests of all tenants.
const listAll = "*"

// RunningOfAll is like Running, for all tenants and all label policies. The caller decides who may see a request.
func (q *Querier) RunningOfAll(ctx context.Context) ([]Running, error) {
	out, err := q.manage(tenant.Inject(ctx, tenant.Nobody), listAll)
	slices.SortFunc(out, oldestFirst)
	return out, err
}

// Stop ends a request of the context's tenants, on whichever member it is, and reports whether there was such a one.
func (q *Querier) Stop(ctx context.Context, id string) (bool, error) {
	if labelpolicy.From(ctx) != nil {
		visible, err := q.Running(ctx)
		if err != nil || !slices.ContainsFunc(visible, func(r Running) bool { return r.ID == id }) {
			return false, err
		}
	}
	stopped, err := q.manage(ctx, id)
	return id != listAll && len(stopped) > 0, err
}

// manage lists the requests of all members, or stops the one of an id.
func (q *Querier) manage(ctx context.Context, id string) ([]Running, error) {
	out, err := q.manageHere(ctx, id)
	if err != nil || q.deps.Others == nil || id != "" && id != listAll && len(out) > 0 {
		return out, err
	}
	for _, answer := range q.deps.Others(ctx, []byte(id)) {
		var list []Running
		if err := json.Unmarshal(answer, &list); err != nil {
			return nil, fmt.Errorf("cannot read another member's running queries: %w", err)
		}
		out = append(out, list...)
	}
	return out, nil
}

func (q *Querier) manageHere(ctx context.Context, id string) ([]Running, error) {
	ids, err := q.tenantIDs(ctx)
	if err != nil {
		return nil, err
	}
	switch id {
	case "":
		return q.registry.of(ids), nil
	case listAll:
		return q.registry.of(nil), nil
	}
	return q.registry.stop(ids, id), nil
}

// ServeRunning answers another member's Running, if the request is empty, RunningOfAll, or Stop, whose id it is then.
func (q *Querier) ServeRunning(ctx context.Context, req []byte) ([]byte, error) {
	list, err := q.manageHere(ctx, string(req))
	if err != nil {
		return nil, err
	}
	return json.Marshal(list)
}

type (
	sourceKey struct{}
	tagsKey   struct{}
)

// RuleSource is the source of queries of rules.
const RuleSource = "ruler"

// drilldownSource is the source of queries of Grafana's Logs Drilldown. It draws a panel for each field of the lines,
// whatever number of values the field has: it gets the first max_query_series series and a warning.
const drilldownSource = "grafana-lokiexplore-app"

// WithSource returns a context with the program that sent a query, for the query log and the list of running queries.
func WithSource(ctx context.Context, source string) context.Context {
	return context.WithValue(ctx, sourceKey{}, source)
}

// MaxShownTags is the length to which query tags are cut in logs and lists.
const MaxShownTags = 256

// WithTags returns a context with all of the client's query tags, for blocked_queries and the list of running queries.
func WithTags(ctx context.Context, tags string) context.Context {
	return context.WithValue(ctx, tagsKey{}, tags)
}

func tagsOf(ctx context.Context) string {
	tags, _ := ctx.Value(tagsKey{}).(string)
	return tags
}

// SourceOf returns what WithSource put into the context, or "".
func SourceOf(ctx context.Context) string {
	s, _ := ctx.Value(sourceKey{}).(string)
	return s
}
