package compactor

import (
	"context"
	"errors"
	"time"

	"logstore/pkg/compactor/leader"
)

// pass is what one run over all tables has read and decided, so that no step depends on what an earlier pass has seen.
// It is only data: runPass and work give each step the fields that it uses.
type pass struct {
	term  *leader.Term
	began time.Time
	// manifests are those at the beginning of the pass, and tables are newest first.
	manifests bucketManifests
	tables    []*table
	// verdict is nil if any of its inputs is unknown.
	verdict *verdict
	expiry  *tableExpiry
	due     *dueRequests
}

// runPass removes what is due, and then processes every table.
func (c *Compactor) runPass(ctx context.Context, others otherClaims) error {
	*c.next = nextPass{}
	term, err := c.lock.TakeOver(ctx, c.buckets.all()...)
	if err != nil {
		return c.retention.countFailure(ctx, err)
	}
	p := &pass{term: term, began: c.deps.Now()}
	if p.manifests, err = readAllManifests(ctx, c.buckets); err != nil {
		return c.retention.countFailure(ctx, err)
	}
	prepared := c.prepare(ctx, p, others)
	if p.tables, err = c.tables.list(ctx, term); err != nil {
		return c.retention.countFailure(ctx, errors.Join(prepared, err))
	}

	err = errors.Join(prepared, c.work(ctx, p))
	if ctx.Err() != nil {
		return err
	}
	c.retention.countPass(p.expiry, err)
	c.status.update(func(s *Status) { s.Tables = len(p.tables) })
	return err
}

// prepare removes the superseded index files that are due, and decides what the pass removes from the tables. The pass
// can go on after an error.
func (c *Compactor) prepare(ctx context.Context, p *pass, others otherClaims) error {
	var retentionErr, deletesErr error
	filesErr := c.superseded.removeDue(ctx, p.term, p.manifests)
	p.verdict, p.expiry, retentionErr = c.retention.prepare(ctx, p.term, p.began, others)
	p.due, deletesErr = c.deletes.prepare(ctx, p.term, p.began)
	return errors.Join(filesErr, retentionErr, deletesErr)
}

// work changes the tables, and removes the chunks that are due. The failure of one step or table does not stop the
// others: each step reads what it depends on, or gets the verdict.
func (c *Compactor) work(ctx context.Context, p *pass) error {
	var errs []error
	undo := c.newUndo(p.term)
	defer undo.close()
	if v := p.verdict; v != nil {
		errs = append(errs, c.retention.forecast(ctx, p.term, v, p.tables, p.manifests), undo.plan(ctx, v))
	}
	p.tables = undo.withTables(c.tables, p.tables)
	errs = append(errs, c.compaction.compactTables(ctx, p, undo.rows))
	errs = append(errs, c.superseded.repairManifests(ctx, p.manifests, p.tables))
	if err := ctx.Err(); err != nil {
		return errors.Join(append(errs, err)...)
	}

	errs = append(errs, undo.finish(ctx), c.deletes.finish(ctx, p.term, p.tables, p.due))
	oldestChange, err := c.garbage.collectAll(ctx, p.term, p.verdict, p.expiry.exceedsSize())
	errs = append(errs, err, c.tables.countDamaged(ctx), c.deletes.cleanUp(ctx, p.tables, oldestChange))
	if c.deps.AfterPass != nil && ctx.Err() == nil {
		errs = append(errs, c.deps.AfterPass(ctx))
	}
	return errors.Join(errs...)
}
