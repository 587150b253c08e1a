//go:build linux

package model

import (
	"net/http"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// racedKinds are the operations during which the second client goes on. Before any other operation it ends, and its
// answers are judged.
var racedKinds = []string{
	opPush, opDelete, opFlush, opSleep, opStop, opKill, opStart, opFreeze, opThaw,
	opPartition, opSlow, opBucket, opFill, opFree, opTrap, opAwait, opRetire,
}

// race starts the second client. It has a head start, so that the next operation meets one of its requests.
func (d *drawer) race() {
	tenant, window := d.tenant(), d.window()
	pause := oneOf(d.Rand, time.Millisecond, 30*time.Millisecond, 400*time.Millisecond, 2*time.Second)
	op := Op{Kind: opRace, Members: d.all(), Query: countQuery(tenant, window), Sleep: pause}
	for range 3 + d.IntN(3) {
		b := d.batch(tenant, window)
		b.Lines = oneOf(d.Rand, 1, 10)
		op.Batches = append(op.Batches, b)
	}
	d.add(op, Op{Kind: opSleep, Sleep: time.Duration(d.Int64N(int64(2 * pause)))})
}

// race is the second client. One goroutine pushes batches to the members in turn. Another goroutine lists the lines of
// the same window, and repeats a query that may be cached. The goroutines only record the answers and leave the model
// alone, so the model needs no lock.
type race struct {
	op       Op
	pushes   []*racingRequest
	listings []*racingRequest
	// pushed is the number of pushes that have ended.
	pushed atomic.Int64
	ending atomic.Bool
	wg     sync.WaitGroup

	// calm is set if the cluster was calm at the start, and disturbed is the time of the first fault after the start.
	calm      bool
	disturbed time.Time
	// required has the lines that were required at the start, and knows is the number of delete requests that all
	// members had seen by then.
	required map[*line]bool
	knows    int
}

// racingRequest is a push or a listing of the second client.
type racingRequest struct {
	member *member
	// lines are the lines of a push, and listing is the request of a listing.
	lines   []*line
	listing listing

	// pushedBefore is the number of pushes that had ended when a listing was sent.
	pushedBefore int
	response     response
	// ended is zero if the request was not sent.
	ended time.Time
}

func (w *world) startRace(op Op) {
	asked := w.serving(op.Members[0])
	if asked == nil || w.writer(0) == nil {
		return
	}
	r := &race{op: op, calm: w.calm(), required: map[*line]bool{}, knows: len(w.oracle.deletes)}
	for _, l := range w.oracle.all {
		r.required[l] = l.presence == required
	}
	for _, m := range w.members {
		r.knows = min(r.knows, m.knows)
	}
	for i, b := range op.Batches {
		from := op.Members[i%len(op.Members)]
		push := &racingRequest{member: w.writer(from), lines: w.oracle.linesOf(b)}
		list := &racingRequest{member: w.serving(from + 1), listing: w.newListing(b.Tenant, b.Window)}
		w.oracle.sending(push.lines, "")
		r.pushes, r.listings = append(r.pushes, push), append(r.listings, list)
		w.episode.mayHoldAlone[push.member.index] = true
	}
	w.race, w.flushed = r, false
	tenant := op.Query.Tenant
	_, path, values := w.params(op.Query)
	get := func(m *member, path string, values url.Values) response {
		return w.send(m, tenant, http.MethodGet, "/loki/api/v1/"+path, values, nil)
	}
	r.each(r.pushes, func(q *racingRequest) {
		q.response = w.send(q.member, tenant, http.MethodPost, "/loki/api/v1/push", nil, pushBody(q.lines, ""))
		r.pushed.Add(1)
	})
	r.each(r.listings, func(q *racingRequest) {
		get(asked, path, values)
		q.pushedBefore = int(r.pushed.Load())
		q.response = get(q.member, q.listing.path, q.listing.values)
	})
}

// each sends requests one after the other in the background. After the end of the race it sends them without pauses,
// as long as they get answers.
func (r *race) each(requests []*racingRequest, send func(*racingRequest)) {
	r.wg.Go(func() {
		for _, q := range requests {
			send(q)
			if q.ended = time.Now(); !r.ending.Load() {
				time.Sleep(r.op.Sleep)
			} else if q.response.unavailable() {
				return
			}
		}
	})
}

// wasCalm reports whether the cluster was calm until a request ended.
func (r *race) wasCalm(q *racingRequest) bool {
	return r.calm && (r.disturbed.IsZero() || q.ended.Before(r.disturbed))
}

// endRace waits for the second client and judges its answers. Then it repeats the query that may have been cached.
func (w *world) endRace() {
	r := w.race
	if r == nil {
		return
	}
	r.ending.Store(true)
	r.wg.Wait()
	w.race, w.flushed = nil, false
	for _, q := range r.pushes {
		if !q.ended.IsZero() {
			w.judgePush(q.member, q.lines, q.response, r.wasCalm(q), r.calm && r.disturbed.IsZero())
		}
	}
	for _, q := range r.listings {
		if !q.ended.IsZero() {
			complete := w.isComplete(q.member, q.listing.values, q.response, r.wasCalm(q))
			w.judgeListing(q.member, q.listing, q.response, func(l *line) presence {
				return r.narrow(w.oracle.presenceAt(l, q.member, complete), l, q)
			})
			w.count("racing listings judged")
		}
	}
	if m := w.serving(r.op.Members[0]); m != nil {
		w.ask(m, r.op.Query, 1)
	}
}

// narrow returns what a listing must do with a line: what the model demands now, if it demanded the same when the
// listing was sent.
func (r *race) narrow(now presence, l *line, q *racingRequest) presence {
	switch {
	case now == forbidden && l.deletedBy < r.knows:
		return forbidden
	case now != required:
		return optional
	case r.required[l]:
		return required
	}
	for _, push := range r.pushes[:q.pushedBefore] {
		if slices.Contains(push.lines, l) {
			return required
		}
	}
	return optional
}
