package columns

import (
	"sync"
	"time"
)

// A table is mostly asked for once, or a few times in a row, and may read more blocks than the cache has room for. Two
// rules keep its columns from evicting those of a dashboard:
//
//   - Once the cache is half full, such columns may fill only trialShare of it in each trialPeriod.
//   - For its first trialPeriod a column is on trial: reading it does not delay its eviction.
const (
	trialShare  = 0.25
	trialPeriod = 5 * time.Minute
)

// trials counts the share of the cache that columns on trial have taken since the current period began.
type trials struct {
	mu    sync.Mutex
	began time.Time
	taken float64
}

// PutOnTrial is Put under these rules. It returns the column, whether it was stored or not.
func (c *Cache) PutOnTrial(block *BlockID, column ID, b *Builder, textSize int) Encoded {
	record, encoded := b.record(block, column)
	size := len(record)
	if isTooLarge(record, textSize) {
		size = headerSize
	}
	if c.admitTrial(c.shareOf(int64(size), 1)) {
		c.keep(block, column, record, textSize, time.Since(c.created)+trialPeriod)
	}
	return encoded
}

// AdmitsTrials reports whether PutOnTrial would store a column now.
func (c *Cache) AdmitsTrials() bool { return c.admitTrial(0) }

func (c *Cache) admitTrial(share float64) bool {
	c.ring.RLock()
	records := len(c.places)
	c.ring.RUnlock()
	if c.shareOf(c.ring.Bytes(), records) < 0.5 {
		return true
	}

	t := &c.trials
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Since(t.began) >= trialPeriod {
		t.began, t.taken = time.Now(), 0
	}
	admitted := t.taken < trialShare
	t.taken += share
	return admitted
}

// shareOf returns the share of the cache that some records take, by the tighter of its two bounds.
func (c *Cache) shareOf(bytes int64, records int) float64 {
	return max(float64(bytes)/float64(c.ring.Capacity()), float64(records)/float64(c.ring.MaxRecords()))
}
