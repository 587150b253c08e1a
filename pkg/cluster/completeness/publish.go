package completeness

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

const (
	publishTimeout = 5 * time.Second
	// heartbeatPeriod is the time after which a member writes its record again. Ledger.tick does so sooner.
	heartbeatPeriod = 5 * time.Minute
)

var errNotListed = errors.New("the object store has accepted this member's membership record, but does not list it yet")

// publication is the state of this member's record. It belongs to the runs of Ledger.publishing.
type publication struct {
	// record is the last record that was sent to the bucket, and version the version of the ledger that it has.
	record  *record
	version uint64
	// written is when the bucket last took the record. It is zero if the record has to be sent again.
	written time.Time
	// listed is set if a view has shown the record.
	listed bool
}

// Register tries to write the record of this process, which Run repeats until it succeeds. Register is called before
// the member joins the ring, so that its peers do not know a process that has no record. hasLines is set if the
// disk may have lines that are not in the bucket.
func (l *Ledger) Register(ctx context.Context, hasLines bool) {
	l.readNote(hasLines)
	l.tryPublish(ctx)
}

// LoseWAL records that the write-ahead log has turned out to lack lines. It is called before the member answers reads.
func (l *Ledger) LoseWAL(ctx context.Context) {
	l.deps.WAL.Renew()
	l.mu.Lock()
	l.walLost = true
	l.mu.Unlock()
	l.tryPublish(ctx)
}

// Leave records that all lines of this member are in the bucket or transferred, and that it takes no more. It
// reports whether the register has that. After a transfer it does not wait for a bucket that has just failed.
func (l *Ledger) Leave(ctx context.Context) (recorded bool) {
	l.mu.Lock()
	hasTransferred := l.transferred
	l.left = true
	l.ends++
	l.version++
	for key, e := range l.own {
		if slices.Contains(e.Members, l.cfg.Self.ID) {
			delete(l.own, key)
			l.changed = true
		}
	}
	l.mu.Unlock()
	l.save()
	if hasTransferred && l.publishing.err() != nil {
		return false
	}
	l.tryPublish(ctx)
	return l.publishing.err() == nil
}

// tryPublish brings the register up to date if the bucket allows it. Run repeats an attempt that has failed.
func (l *Ledger) tryPublish(ctx context.Context) {
	if l.deps.Bucket == nil {
		return
	}
	failed := l.publishing.err() != nil
	switch err := l.publishing.now(ctx); {
	case err != nil && !failed && ctx.Err() == nil:
		l.deps.Log.Warn("cannot record placements in the object store, retrying", "err", err)
	case err == nil && failed:
		l.deps.Log.Info("placements (which members hold under-replicated streams) are recorded in the " +
			"object store again")
	}
}

// publish writes what the register lacks, and returns nil if a listing has shown the record of this member. It is the
// function of Ledger.publishing.
func (l *Ledger) publish(ctx context.Context) error {
	l.mu.Lock()
	l.restarted = false
	walLost := l.walLost
	l.mu.Unlock()
	if err := errors.Join(l.publishForgotten(ctx), l.listing.now(ctx)); err != nil || !l.cfg.Writes {
		return err
	}
	p, v := &l.publication, l.view.Load()
	if p.record == nil {
		l.resume(v)
	} else if walLost {
		l.loseDisk()
	}
	stored := v.records[l.author]
	l.entering = l.entering || stored == nil || stored.Left
	exposures := l.nextRecord(v)
	key := p.record.key()
	if _, listed := v.objects[key]; p.listed && !listed { // Somebody has removed it.
		p.written, p.listed = time.Time{}, false
	}
	if age := time.Since(p.written); age >= heartbeatPeriod || p.listed && age >= tickPeriod/2 && l.alert.Load() > 0 {
		p.record.WAL.Position = l.deps.WAL.Mark().Position
		err := l.deps.Bucket.Put(ctx, key, encode(p.record))
		l.entering = l.entering || time.Since(v.written(stored)) >= lapsedAfter
		if err != nil {
			return fmt.Errorf("cannot write this member's membership record to the object store: %w", err)
		}
		p.written = time.Now()
	}
	if v.newest[l.author] != key {
		if err := l.listing.now(ctx); err != nil {
			return err
		}
		if v = l.view.Load(); v.newest[l.author] != key {
			return errNotListed
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.entering {
		l.entering, l.visibleAt = false, time.Now().Add(viewLifetime)
	}
	p.listed, l.published, l.publishedAt = true, p.version, p.written
	if l.firstPublishedAt.IsZero() {
		l.firstPublishedAt = p.written
	}
	for _, e := range exposures {
		e.recorded = true
	}
	return nil
}

// nextRecord begins a new record if the last one is out of date, and returns the exposures that the record has.
func (l *Ledger) nextRecord(v *view) []*exposure {
	mark := l.deps.WAL.Mark()
	l.mu.Lock()
	defer l.mu.Unlock()
	p, stored := &l.publication, v.records[l.author]
	exposures := slices.Collect(maps.Values(l.own))
	_, number, _ := parseKey(v.newest[l.author])
	if p.record != nil {
		damaged := v.newest[l.author] == p.record.key() && stored == nil
		if p.version == l.version && v.newest[l.author] <= p.record.key() && !damaged {
			return exposures
		}
		number = max(number, p.record.Number)
	}
	r := &record{
		Version:     recordVersion,
		Cluster:     l.cfg.Cluster,
		ID:          l.cfg.Self.ID,
		Zone:        l.cfg.Self.Zone,
		Disk:        l.disk,
		Incarnation: l.cfg.Self.Incarnation,
		Number:      number + 1,
		spread:      l.spread,
		Unrecorded:  l.cfg.AcceptUnrecorded,
		Left:        l.left,
		Ends:        l.ends,
		WAL:         &mark,
		Outlived:    l.outlived,
		Unfinished:  l.unfinished,
		AheadMillis: l.aheadMillis,
		Finished:    l.finished,
	}
	if !l.left {
		r.Unfinished = mergeStops(slices.Concat(l.unfinished, l.ownStop))
	}
	for _, name := range l.continues {
		if v.has(name) && !slices.Contains(r.Continues, name) {
			r.Continues = append(r.Continues, name)
		}
	}
	for _, e := range exposures {
		r.Exposed = append(r.Exposed, e.Placement)
	}
	*p = publication{record: r, version: l.version}
	l.hasRecord = true
	return exposures
}

// publishForgotten tells the other members of those that an operator has given up at this member.
func (l *Ledger) publishForgotten(ctx context.Context) error {
	l.mu.Lock()
	ids := slices.Collect(maps.Keys(l.forgetting))
	l.mu.Unlock()
	for _, id := range ids {
		text := encode(forgottenMember{Version: recordVersion, ID: id})
		if err := l.deps.Bucket.Put(ctx, forgottenKey(id), text); err != nil {
			return fmt.Errorf("cannot record in the object store that member %s was forgotten (POST /ring?forget): %w",
				id, err)
		}
		l.mu.Lock()
		delete(l.forgetting, id)
		l.mu.Unlock()
	}
	return nil
}

// publishDue reports whether the register lacks something that this member has to say.
func (l *Ledger) publishDue() bool {
	v := l.view.Load()
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.forgetting) > 0 || !l.cfg.Writes {
		return len(l.forgetting) > 0
	}
	own := v.records[l.author]
	return l.restarted || l.walLost || l.published != l.version || time.Since(l.publishedAt) >= heartbeatPeriod ||
		own == nil || own.Incarnation != l.cfg.Self.Incarnation
}

// Visible reports whether every read that begins from now on knows this member. That is in doubt only for a moment
// after the member has entered the register or has let its record lapse, and only if it does not reach all members of
// the register: their reads may still use a view from before.
func (l *Ledger) Visible() bool {
	l.mu.Lock()
	waiting := time.Now().Before(l.visibleAt)
	l.mu.Unlock()
	if !waiting {
		return true
	}
	reached := map[string]bool{l.cfg.Self.ID: true}
	for _, m := range l.sync() {
		reached[m.ID] = !l.unreachable(m)
	}
	for _, r := range l.view.Load().records {
		if !r.Left && r.Cluster == l.cfg.Cluster && r.Disk != l.disk && !reached[r.ID] {
			return false
		}
	}
	return true
}
