package completeness

import (
	"context"
	"maps"
	"slices"
	"time"
)

// collect removes the objects of the register that no member needs any more. Each key is written by one process only,
// so a removal that takes effect late removes no newer record.
func (l *Ledger) collect(ctx context.Context) {
	v := l.view.Load()
	if v != l.collectedView {
		l.collected, l.collectedView = map[string]bool{}, v
	}
	ctx, cancel := context.WithTimeout(ctx, publishTimeout)
	defer cancel()
	// The keys of an author ascend, so its newest record goes last, and no older one comes to count again.
	for _, key := range slices.Sorted(maps.Keys(v.objects)) {
		if l.collected[key] || l.needs(v, key) {
			continue
		}
		if err := l.deps.Bucket.Delete(ctx, key); err != nil {
			l.deps.Log.Debug("cannot remove an old record of a member", "key", key, "err", err)
			return
		}
		l.collected[key] = true
	}
}

// needs reports whether this member wants an object of the register to stay.
func (l *Ledger) needs(v *view, key string) bool {
	a, _, isRecord := parseKey(key)
	young := time.Since(v.objects[key]) < l.cfg.Horizon
	if a == l.author {
		// A listing that runs while a record is replaced must find one of the two.
		return key == v.newest[a] || time.Since(v.objects[v.newest[a]]) < listTimeout
	}
	if !isRecord {
		return young
	}
	r := v.records[a]
	if r == nil {
		return time.Since(v.objects[v.newest[a]]) < l.cfg.Horizon
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	name, outside := l.departureNameLocked(v, r)
	if !outside {
		return true
	}
	if d, departed := l.departed[name]; departed && !r.Left {
		return d.dead || l.awaitedLocked(d)
	}
	return time.Since(v.written(r)) < l.cfg.Horizon
}
