package ingester

import (
	"logstore/pkg/push/writeapi"
)

// Observer is called with the streams of a push after they were stored, for live tailing. Rejected entries are
// included, since tailing is best effort. It must not block or retain its arguments.
type Observer func(tenant string, streams []writeapi.Stream)

// Observe subscribes fn to all pushes until cancel is called.
func (i *Ingester) Observe(fn Observer) (cancel func()) {
	i.observers.Store(&fn, nil)
	return func() { i.observers.Delete(&fn) }
}

func (i *Ingester) notifyObservers(tenant string, streams []writeapi.Stream) {
	i.observers.Range(func(fn, _ any) bool {
		(*fn.(*Observer))(tenant, streams)
		return true
	})
}
