package app

import (
	"context"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/shipper"
)

// callIndexChanged announces uploaded index files.
var callIndexChanged = cluster.Call[shipper.Change, cluster.None]{
	Name:     "index-changed",
	Question: cluster.JSON[shipper.Change](),
	Answer:   cluster.Nothing,
	Timeout:  2 * time.Second,
}

// notifyIndexChanged tells the other members of the index files that this one has uploaded. A member that misses the
// call notices that at its next survey.
func (a *App) notifyIndexChanged(change shipper.Change) {
	a.inventory.Flushed()
	for _, other := range callIndexChanged.Ask(context.Background(), a.members, cluster.Reachable, change) {
		if other.Err != nil {
			a.logger.Debug("cannot notify peer of new index files", "member", other.Member.ID, "err", other.Err)
		}
	}
}

// onIndexChanged serves callIndexChanged.
func (a *App) onIndexChanged(_ context.Context, change shipper.Change) (cluster.None, error) {
	a.inventory.Flushed()
	if all := a.shipper.Apply(change); all {
		a.store.SkipIndexes().ListAgain()
	}
	for i := range change.Files {
		a.store.SkipIndexes().ListAgainOf(change.Files[i].Table, change.Files[i].Tenants...)
	}
	return cluster.None{}, nil
}
