package ingester

import (
	"errors"
	"io"
	"math"
	"slices"
	"time"
)

// damagedAttempts is the number of attempts to flush a chunk with a damaged page. Then the rest is stored without that
// page: otherwise the chunk would keep its memory and log segments forever.
const damagedAttempts = 4

// isDamage reports whether an error is caused by damaged data, so that retries are pointless.
func isDamage(err error) bool {
	return errors.Is(err, errRecord) || errors.Is(err, io.EOF)
}

// dropDamaged removes the fragments of a closed chunk whose pages are damaged, and logs what is lost. It returns an
// error if a page cannot be read for another reason.
func (f *flusher) dropDamaged(p *memChunk) error {
	s := p.stream
	s.mu.Lock()
	fragments := p.fragments
	s.mu.Unlock()
	bad := map[fragment]bool{}
	var entries uint64
	var why error
	oldest, newest := int64(math.MaxInt64), int64(math.MinInt64)
	var r fragmentReader
	for _, part := range fragments {
		_, err := r.read(&part)
		if err == nil {
			continue
		}
		if !isDamage(err) {
			return err
		}
		bad[part], why = true, err
		entries += uint64(part.entries)
		oldest, newest = min(oldest, part.oldest), max(newest, part.newest)
	}
	if len(bad) == 0 {
		return nil
	}
	f.metrics.lostEntries.Add(float64(entries))
	f.log.Error("spilled entries lost, page damaged", "stream", s.labels.String(), "tenant", s.tenant.name,
		"lines", entries, "from", time.Unix(0, oldest).UTC(), "through", time.Unix(0, newest).UTC(), "err", why)
	s.mu.Lock()
	defer s.mu.Unlock()
	// Copy on write: readers may hold the slice.
	p.fragments = slices.DeleteFunc(slices.Clone(p.fragments), func(part fragment) bool { return bad[part] })
	p.summaries.lost()
	f.memory.accountLocked(p)
	return nil
}
