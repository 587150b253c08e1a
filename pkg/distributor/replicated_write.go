package distributor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"logstore/internal/background"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/ring"
)

// slowAfter is how long after the hedged request a push is abandoned: the member counts as unresponsive.
const slowAfter = time.Second

// heldUp is the delay of a timer from which this process counts as stalled, by a busy host or its own disk. An answer
// may then have arrived without being read, so the elapsed time is no sign that the member is slow.
const heldUp = 10 * time.Millisecond

// replicatedWrite is the state of one push while it is written to its replicas. There is no quorum. A push waits for
// all replicas of its streams, except for members that do not answer in time, and one replica is enough if no other
// member is available.
//
// One goroutine owns it. It is pooled, unless an abandoned batch may still get a result.
//
// Streams are sent in batches, one for each member. A batch counts for each of its streams:
//
//	send --> expected ---late---> hedged --------late again--> abandoned
//	         expected, awaited,   awaited,                     inFlight
//	         inFlight             inFlight
//	            |                    |                            |
//	            +--------------------+----------------------------+--> result: stored++, or an error
//
// While stored + expected < replication factor, the stream is sent to the next candidate. It is done (checkDone) when
//
//   - stored has reached the factor, or
//   - awaited is 0, no candidate is left, and it is stored somewhere or inFlight is 0, too.
type replicatedWrite struct {
	r       *replicatedIngester
	ctx     context.Context
	tenant  string
	streams []writeapi.Stream
	state   []streamWrite
	// pending is the number of streams that are not done.
	pending int
	// encoded has the encoded batches of the streams, nil until a peer needs them. Messages are copies of them.
	encoded *writeapi.Memory
	// waiting are the batches without an answer, in the order sent.
	waiting []*batch
	timer   *time.Timer

	rejections []writeapi.Rejection
	failure    error

	// wake receives a value when there are results.
	wake    chan struct{}
	mu      sync.Mutex
	results []result

	// These are buffers that are reused: the batches of a round, the streams of a batch, and received results.
	round  []*batch
	picked []writeapi.Stream
	list   []*writeapi.Stream
	taken  []result
}

// encodedPool is a pool of buffers for replicatedWrite.encoded.
var encodedPool = sync.Pool{New: func() any { return new(writeapi.Memory) }}

// newReplicatedWrites returns a pool of writes.
func newReplicatedWrites() *sync.Pool {
	return &sync.Pool{New: func() any { return &replicatedWrite{wake: make(chan struct{}, 1)} }}
}

// maxPooledStreams bounds the number of streams of a pooled write.
const maxPooledStreams = 1 << 10

func newReplicatedWrite(ctx context.Context, r *replicatedIngester, tenant string, streams []writeapi.Stream) *replicatedWrite {
	w := r.writes.Get().(*replicatedWrite)
	w.r, w.ctx, w.tenant, w.streams, w.pending = r, ctx, tenant, streams, len(streams)
	w.state = slices.Grow(w.state[:0], len(streams))[:len(streams)]
	for i := range w.state {
		w.state[i] = streamWrite{candidates: w.state[i].candidates[:0], holders: w.state[i].holders[:0]}
	}
	return w
}

// release returns a write that waits for no replica any more to the pool.
func (w *replicatedWrite) release() {
	if w.timer != nil {
		w.timer.Stop()
	}
	if w.encoded != nil {
		for i := range w.streams {
			w.streams[i].Batches = nil
		}
		w.encoded.Forget()
		encodedPool.Put(w.encoded)
	}
	if len(w.waiting) > 0 || cap(w.state) > maxPooledStreams {
		return
	}
	clear(w.picked[:cap(w.picked)])
	clear(w.list[:cap(w.list)])
	clear(w.round[:cap(w.round)])
	clear(w.taken[:cap(w.taken)])
	clear(w.results[:cap(w.results)])
	pool := w.r.writes
	w.r, w.ctx, w.streams, w.encoded, w.rejections, w.failure = nil, nil, nil, nil, nil, nil
	pool.Put(w)
}

// streamWrite is the state of one stream of the push.
type streamWrite struct {
	// candidates are members that may store the stream, in order; next is the first that it was not sent to. At first
	// they are the replica set (replicasFound). If that is not enough, the other members of the ring follow
	// (ringWalked), except for unresponsive ones: these are the lastResort.
	candidates, lastResort    []ring.Member
	next                      int
	replicasFound, ringWalked bool
	// stored is the number of members that have stored the stream, and holders are these members.
	stored  int
	holders []*ring.Member
	// These count the batches with the stream that have no result yet: inFlight all of them, awaited those that were not
	// abandoned, expected those that are neither hedged nor abandoned.
	expected, awaited, inFlight int
	done                        bool
}

// isOnlyLocal reports whether this member has stored the stream, and no other.
func (s streamWrite) isOnlyLocal() bool { return s.stored == 1 && s.holders[0].Self }

// batch has the streams that are sent to one member.
type batch struct {
	member  *ring.Member
	streams []int
	// hedged: late, so its streams were sent to other members as well. abandoned: late again, no longer waited for.
	hedged, abandoned bool
	// due is the time when it is late. extended is set if that was postponed because this process was stalled.
	due      time.Time
	extended bool
	// size is the size of the message.
	size int
}

type result struct {
	b   *batch
	err error
}

// hasCandidate reports whether there is a member that a stream was not sent to. It looks for more on the ring if needed.
func (w *replicatedWrite) hasCandidate(i int) bool {
	s := &w.state[i]
	if !s.replicasFound {
		s.replicasFound = true
		s.candidates = w.r.ring.Replicas(s.candidates, ring.Token(w.tenant, w.streams[i].Hash))
		for k := range s.candidates {
			if w.health(&s.candidates[k]) != rpc.Healthy {
				s.candidates = s.candidates[:0]
				break
			}
		}
	}
	if s.next == len(s.candidates) && s.ringWalked && s.stored == 0 && s.inFlight == 0 {
		// No other member has stored it: trying the unresponsive ones is better than failing.
		s.candidates, s.lastResort = append(s.candidates, s.lastResort...), nil
	}
	if s.next < len(s.candidates) || s.ringWalked {
		return s.next < len(s.candidates)
	}
	s.ringWalked = true
	asked := slices.Clone(s.candidates)
	var slow []ring.Member
	for m := range w.r.ring.Walk(ring.Token(w.tenant, w.streams[i].Hash)) {
		if slices.ContainsFunc(asked, func(a ring.Member) bool { return a.ID == m.ID }) {
			continue
		}
		switch w.health(&m) {
		case rpc.Healthy:
			s.candidates = append(s.candidates, m)
		case rpc.Slow:
			slow = append(slow, m)
		default:
			s.lastResort = append(s.lastResort, m)
		}
	}
	s.candidates = append(s.candidates, slow...)
	return w.hasCandidate(i)
}

func (w *replicatedWrite) health(m *ring.Member) rpc.Health {
	if m.Self {
		return rpc.Healthy
	}
	return w.r.peers.Health(m.Addr)
}

// advance sends every under-replicated stream to further members, and ends the wait for those that can get no more
// replicas.
func (w *replicatedWrite) advance() {
	for {
		batches := w.round[:0]
		for i := range w.state {
			s := &w.state[i]
			for !s.done && s.stored+s.expected < w.r.factor && w.hasCandidate(i) {
				m := w.nextCandidate(i, batches)
				s.expected++
				s.awaited++
				s.inFlight++
				batches = addTo(batches, m, i)
			}
			w.checkDone(i)
		}
		w.round = batches
		if len(batches) == 0 {
			return
		}
		var own *batch
		for _, b := range batches {
			if b.member.Self {
				own = b
				continue
			}
			if w.encoded == nil {
				// Encoded once, for the local member as well.
				w.encoded = encodedPool.Get().(*writeapi.Memory)
				w.encoded.Encode(w.streams)
			}
			w.send(b)
		}
		if own == nil {
			return
		}
		// This goroutine writes to the local member while the others are in flight.
		w.finished(result{own, w.r.local.Push(w.ctx, w.tenant, w.pick(own))})
	}
}

// addTo adds a stream to the batch of a member.
func addTo(batches []*batch, m *ring.Member, stream int) []*batch {
	for _, b := range batches {
		if b.member.ID == m.ID {
			b.streams = append(b.streams, stream)
			return batches
		}
	}
	return append(batches, &batch{member: m, streams: append(make([]int, 0, 4), stream)})
}

// checkDone ends the wait for a stream that has its replicas, or that cannot get more.
func (w *replicatedWrite) checkDone(i int) {
	s := &w.state[i]
	switch {
	case s.done:
		return
	case s.stored >= w.r.factor:
	case s.awaited > 0 || w.hasCandidate(i):
		return
	case s.stored == 0 && s.inFlight > 0:
		return
	}
	s.done = true
	w.pending--
}

// pick returns the streams of a batch. They are valid until the next call.
func (w *replicatedWrite) pick(b *batch) []writeapi.Stream {
	if len(b.streams) == len(w.streams) {
		return w.streams
	}
	w.picked = w.picked[:0]
	for _, i := range b.streams {
		w.picked = append(w.picked, w.streams[i])
	}
	return w.picked
}

// send writes a batch to another member. The message is encoded before it returns: the streams belong to the caller of
// Push, which does not wait for members that are too slow.
func (w *replicatedWrite) send(b *batch) {
	w.list = w.list[:0]
	for _, i := range b.streams {
		w.list = append(w.list, &w.streams[i])
	}
	message := rpc.EncodePush(w.list)
	b.size = len(message)
	b.due = w.due(b)
	w.waiting = append(w.waiting, b)
	w.r.peers.Send(w.ctx, b.member.Addr, w.tenant, message, w.r.timeout, func(err error) {
		w.mu.Lock()
		w.results = append(w.results, result{b, err})
		w.mu.Unlock()
		background.Wake(w.wake)
	})
}

// wait waits until a batch has a result or is late, and handles that.
func (w *replicatedWrite) wait() error {
	var due <-chan time.Time
	first := w.firstDue()
	if first != nil {
		if pause := time.Until(first.due); w.timer == nil {
			w.timer = time.NewTimer(pause)
		} else {
			w.timer.Reset(pause)
		}
		due = w.timer.C
	}
	select {
	case <-w.wake:
		w.mu.Lock()
		w.taken, w.results = w.results, w.taken[:0]
		w.mu.Unlock()
		for _, res := range w.taken {
			w.waiting = slices.DeleteFunc(w.waiting, func(b *batch) bool { return b == res.b })
			w.finished(res)
		}
	case <-due:
		now := time.Now()
		held := now.Sub(first.due) > heldUp
		for _, b := range w.waiting {
			switch {
			case b.abandoned || b.due.After(now):
			case held && !b.extended:
				b.extended, b.due = true, w.due(b)
			default:
				w.r.peers.ReportSlow(b.member.Addr)
				w.overdue(b, now)
			}
		}
	case <-w.ctx.Done():
		return w.ctx.Err()
	}
	return nil
}

// due returns the time when a batch that is sent now is late.
func (w *replicatedWrite) due(b *batch) time.Time {
	return time.Now().Add(w.r.peers.PushTimeout(b.member.Addr, b.size))
}

// firstDue returns the batch that is late first, nil if none will be.
func (w *replicatedWrite) firstDue() *batch {
	var first *batch
	for _, b := range w.waiting {
		if !b.abandoned && (first == nil || b.due.Before(first.due)) {
			first = b
		}
	}
	return first
}

// overdue is called when a batch is late. The first time its streams are sent to the next members as well (hedged
// request); the second time the batch is abandoned.
func (w *replicatedWrite) overdue(b *batch, now time.Time) {
	if !b.hedged {
		b.hedged = true
		w.r.metrics.hedged.Inc()
		for _, i := range b.streams {
			w.state[i].expected--
		}
		b.due, b.extended = now.Add(slowAfter), false
		return
	}
	b.abandoned = true
	w.failure = fmt.Errorf("%w: member %s does not answer", writeapi.ErrUnavailable, b.member.ID)
	for _, i := range b.streams {
		w.state[i].awaited--
	}
}

// finished records the result of a batch.
func (w *replicatedWrite) finished(res result) {
	b := res.b
	var refused *writeapi.RejectedError
	stored := res.err == nil || errors.As(res.err, &refused)
	w.r.metrics.append(b.member.ID, stored)
	if !stored {
		w.failure = res.err
		w.r.log.Debug("push to a peer failed, trying the next peer", "member", b.member.ID, "err", res.err)
	}
	for _, i := range b.streams {
		s := &w.state[i]
		s.inFlight--
		if !b.abandoned {
			s.awaited--
		}
		if !b.hedged {
			s.expected--
		}
		if stored {
			s.stored++
			s.holders = append(s.holders, b.member)
		}
	}
	if refused != nil {
		for k := range refused.Rejections {
			w.refuse(b, refused.Rejections[k])
		}
	}
}

// refuse adds a rejection of a replica. If several replicas refuse entries of a stream for one reason, the largest
// number counts.
func (w *replicatedWrite) refuse(b *batch, r writeapi.Rejection) {
	if r.Stream < 0 || r.Stream >= len(b.streams) {
		return
	}
	r.Stream = b.streams[r.Stream]
	r.Labels = w.streams[r.Stream].Text
	for k := range w.rejections {
		if old := &w.rejections[k]; old.Stream == r.Stream && old.Kind == r.Kind {
			if r.Entries > old.Entries {
				*old = r
			}
			return
		}
	}
	w.rejections = append(w.rejections, r)
}

// refused reports whether entries of a stream were refused.
func (w *replicatedWrite) refused(stream int) bool {
	return slices.ContainsFunc(w.rejections, func(r writeapi.Rejection) bool { return r.Stream == stream })
}
