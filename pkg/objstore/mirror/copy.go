package mirror

import "context"

// CopyTo copies the objects to the mirror of another configuration, and returns their number. It only counts them
// unless write is set, or if to is nil. It changes no place of m, removes nothing, and leaves what is newer in the
// destination.
func (m *Mirror) CopyTo(ctx context.Context, to *Mirror, write bool) (copied int, err error) {
	sources, err := m.scanAll(ctx)
	if err != nil {
		return 0, err
	}
	var targets []*scan
	if write = write && to != nil; to != nil {
		if targets, err = to.scanAll(ctx); err != nil {
			return 0, err
		}
	}
	for _, key := range allKeys(sources) {
		best, source := newest(sources, key)
		there, _ := newest(targets, key)
		// Only the home proves that an object has arrived: the destination may also name a place of the source.
		arrived := len(targets) > 0 && targets[0].entries[key].content() == best.content()
		keepsOwn := m.cfg.KeepsOwn && there.content() != ""
		superseded := there.content() != best.content() && (there.beats(best) || keepsOwn)
		if best.content() == "" || arrived || superseded {
			continue
		}
		if write {
			body, err := source.bucket.Get(ctx, key)
			if err != nil {
				return copied, m.cannot("read", source.place, err)
			}
			if err := to.places[0].put(ctx, key, body); err != nil {
				return copied, m.cannot("update", to.places[0], err)
			}
		}
		copied++
	}
	if write && copied > 0 {
		err = to.Sync(ctx)
	}
	return copied, err
}

func (m *Mirror) scanAll(ctx context.Context) ([]*scan, error) {
	m.syncing.Lock()
	defer m.syncing.Unlock()
	return m.scanAllLocked(ctx, nil)
}
