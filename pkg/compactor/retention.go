package compactor

import (
	"context"
	"errors"
	"fmt"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/format/schema"
)

// prepareRetention reaches the verdict of this pass, frees room if pushes are in danger, and stores the schedule. The
// pass can go on after an error.
func (p *pass) prepareRetention(ctx context.Context, others otherClaims) error {
	defer func() { p.sizeHorizon = max(p.term.SizeHorizon(), p.freedUntil) }()
	schedule, err := p.advanceSchedule(ctx, others)
	if err != nil {
		return errors.Join(err, p.announceFreed(ctx))
	}
	if p.retention, err = p.decide(ctx, schedule); err == nil {
		err = p.applyVerdict(ctx, p.retention)
	}
	return errors.Join(err, p.announceFreed(ctx), p.saveRetention(ctx))
}

// applyVerdict sets what expires in the tables, and removes the chunks that cannot wait for that.
func (p *pass) applyVerdict(ctx context.Context, v *verdict) error {
	p.expiry = v.inForce.Decision
	if !p.byAge {
		p.expiry = p.expiry.OnlyBySize()
	}
	p.logSize(v)
	urgent := p.urgent(v)
	if urgent == nil {
		return nil
	}
	// A full disk may have no room for the horizon. It is then announced after the chunks are gone.
	_ = p.announceFreed(ctx)
	_, err := p.freeBySize(ctx, urgent)
	return err
}

// announceFreed raises the horizon past the chunks that this process has removed before their rows.
func (p *pass) announceFreed(ctx context.Context) error {
	return p.term.AnnounceHorizon(ctx, &leader.Horizon{Size: p.freedUntil})
}

// fingerprint returns a text that differs if the rules of tenants have changed since the last pass over a table. The
// cutoffs of periods are left out: they move all the time, and seenFiles.nextExpiry is when the next chunk expires.
func (p *pass) fingerprint(tenants []string) string {
	return fmt.Sprintln(p.sizeHorizon, p.expiry.Fingerprint(tenants))
}

// sizeCutoff returns the end of the latest day that a size bound expires, or retention.Never.
func (p *pass) sizeCutoff() int64 { return p.latestSizeCutoff(p.expiry) }

// mayExpire reports whether a table can have rows that retention removes.
func (p *pass) mayExpire(t *table) bool { return mayLose(t, p.expiry) || p.mayHaveSwept(t) }

// mayHaveSwept reports whether a table may have rows of chunks that a size bound has removed from a disk. Its first
// chunks may have begun on the day before, in another period.
func (p *pass) mayHaveSwept(t *table) bool {
	first, chunks := t.day*schema.MillisPerDay, p.deps.Chunks
	return first < p.sizeHorizon && (chunks.InDirectory(t.period) || chunks.InDirectory(p.periods.At(first-1)))
}
