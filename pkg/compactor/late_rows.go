package compactor

import "context"

// maySweep reports whether all index rows that may reference a marked chunk are in the bucket.
//
// The replicas of a stream write the same chunk, and each of them writes a row for it. A replica that is down, or
// cannot reach the bucket, uploads its row late. If the chunk were removed before that, the row would stay for good:
// queries would warn of a lost chunk, or find it in a cache with lines that are deleted. Recent rows do no harm,
// because their chunks are young and are spared.
//
// A store above its size limit does not wait: a full disk would be worse.
func (c *Compactor) maySweep(ctx context.Context, rules *ruleset) bool {
	if c.deps.UploadIndexes == nil || rules.sizeCutoff != forever {
		return true
	}
	err := c.deps.UploadIndexes(ctx, c.cfg.chunkDelay()/2)
	if err != nil && !c.sweepWaits && ctx.Err() == nil {
		c.logger.Warn("peer has index files to upload, delaying the removal of chunks", "err", err)
	}
	c.sweepWaits = err != nil
	return err == nil
}
