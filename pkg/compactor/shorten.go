package compactor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"logstore/internal/blocks"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
)

// A shorter retention is applied once it has been configured for Config.ShortenAfter: until then a mistake in a file of
// limits, or a file that is just being written, deletes nothing. An object in the bucket stores the retention that is
// in force, so that it survives restarts and a change of the leader.

// retentionKey is that object (FORMAT.md).
const (
	retentionKey     = "__logstore__/compactor/retention.json"
	retentionVersion = 1
)

// period is the retention in the limits of a tenant. Periods are in milliseconds; 0 keeps everything.
type period struct {
	Period  int64          `json:"period"`
	Streams []streamPeriod `json:"streams,omitempty"`
}

type streamPeriod struct {
	Selector string `json:"selector"`
	Priority int    `json:"priority,omitempty"`
	Period   int64  `json:"period"`
}

func periodOf(l *limits.Limits) period {
	p := period{Period: l.RetentionPeriod.Milliseconds()}
	for _, r := range l.RetentionStream {
		p.Streams = append(p.Streams, streamPeriod{r.Selector, r.Priority, r.Period.Milliseconds()})
	}
	return p
}

func (p period) equal(q period) bool {
	return p.Period == q.Period && slices.Equal(p.Streams, q.Streams)
}

// keeps reports whether p keeps all that q does. Different rules for streams may always keep less.
func (p period) keeps(q period) bool {
	return slices.Equal(p.Streams, q.Streams) && (p.Period <= 0 || q.Period > 0 && p.Period >= q.Period)
}

func (p period) String() string {
	text := "forever"
	if p.Period > 0 {
		text = blocks.FormatDuration(time.Duration(p.Period) * time.Millisecond)
	}
	if len(p.Streams) > 0 {
		text += fmt.Sprintf(", and %d rules for streams", len(p.Streams))
	}
	return text
}

// inForce is the retention that is applied for a tenant, and the next one.
type inForce struct {
	period
	// Next was first seen at Since, in milliseconds.
	Next  *period `json:"next,omitempty"`
	Since int64   `json:"since,omitempty"`
}

// retentions is the content of the object. Tenants that have the defaults are not in it.
type retentions struct {
	Version  int                `json:"version"`
	Defaults inForce            `json:"defaults"`
	Tenants  map[string]inForce `json:"tenants,omitempty"`
	// Writer is the nonce of the process that wrote the object.
	Writer string `json:"writer,omitempty"`
}

// held returns the previous retention of a tenant if it is still in force, in addition to the current limits; otherwise
// nil.
func (r *retentions) held(tenant string) *period {
	f, ok := r.Tenants[tenant]
	if !ok {
		f = r.Defaults
	}
	if f.Next == nil {
		return nil
	}
	return &f.period
}

// retentions compares the limits with the stored retention, and returns what is in force now. Without the object the
// current limits are in force at once. If it is damaged or its write was not finished, all chunks are kept for
// Config.ShortenAfter.
func (c *Compactor) retentions(ctx context.Context, now time.Time) (*retentions, error) {
	if c.cfg.ShortenAfter <= 0 {
		return &retentions{}, nil
	}
	b := c.deps.Bucket(len(c.periods) - 1)
	o := c.deps.Limits
	before := &retentions{}
	body, err := b.Get(ctx, retentionKey)
	if err == nil {
		if err = json.Unmarshal(body, before); err != nil {
			err = fmt.Errorf("%w: %w", errDamaged, err)
		} else if before.Version != retentionVersion {
			err = fmt.Errorf("%w: its version is %d, not %d", errDamaged, before.Version, retentionVersion)
		}
	}
	switch {
	case errors.Is(err, objstore.ErrNotFound):
		before = &retentions{Defaults: inForce{period: periodOf(o.Defaults())}, Tenants: map[string]inForce{}}
		for _, t := range o.Tenants() {
			before.Tenants[t] = inForce{period: periodOf(o.For(t))}
		}
	case isDamaged(err):
		if err := c.quarantine(ctx, b, retentionKey, err); err != nil {
			return nil, err
		}
		before = &retentions{}
	case err != nil:
		return nil, fmt.Errorf("cannot read which retention was in force: %w", err)
	case slices.ContainsFunc(c.notices.of(kindRetention), func(n *notice) bool { return n.writer == before.Writer }):
		before = &retentions{} // The write may have been late, and have replaced a newer object.
	}
	next := &retentions{Version: retentionVersion, Tenants: map[string]inForce{}, Writer: before.Writer}
	next.Defaults = c.advance("", before.Defaults, periodOf(o.Defaults()), now)
	names := slices.Concat(o.Tenants(), slices.Collect(maps.Keys(before.Tenants)))
	slices.Sort(names)
	for _, t := range slices.Compact(names) {
		was, ok := before.Tenants[t]
		if !ok {
			was = before.Defaults
		}
		f := c.advance(t, was, periodOf(o.For(t)), now)
		if f.Next != nil || !f.equal(next.Defaults.period) || next.Defaults.Next != nil {
			next.Tenants[t] = f
		}
	}
	text, err := json.Marshal(next)
	if err != nil || string(text) == string(body) {
		return next, err
	}
	next.Writer = c.lock.nonce
	if text, err = json.Marshal(next); err != nil {
		return nil, err
	}
	announced := c.newNotice(b, kindRetention, "")
	if err := announced.write(ctx); err != nil {
		return nil, err
	}
	if err := b.Put(ctx, retentionKey, text); err != nil {
		return nil, fmt.Errorf("cannot note which retention is in force: %w", err)
	}
	return next, announced.remove(ctx)
}

// advance returns what is in force for a tenant, or for all without limits of their own, if next is the retention in
// its limits.
func (c *Compactor) advance(tenant string, was inForce, next period, now time.Time) inForce {
	if next.keeps(was.period) {
		return inForce{period: next}
	}
	since := now.UnixMilli()
	if was.Next != nil && was.Next.equal(next) {
		since = min(was.Since, since)
	}
	at := time.UnixMilli(since).Add(c.cfg.ShortenAfter)
	if !at.After(now) {
		c.logger.Info("shorter retention in force", "tenant", tenant, "before", was.period.String(), "now", next.String())
		return inForce{period: next}
	}
	if was.Next == nil || !was.Next.equal(next) {
		c.logger.Warn("retention shortened, older logs will be deleted", "tenant", tenant,
			"before", was.period.String(), "now", next.String(), "from", at.UTC().Format(time.RFC3339))
	}
	c.wake(at)
	return inForce{period: was.period, Next: &next, Since: since}
}
