package app

import (
	"context"

	"logstore/pkg/api"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper"
)

// reportedTables is how many index tables the storage page lists: a quarter of a year.
const reportedTables = 92

// storageReport describes the newest index tables.
func (a *App) storageReport(ctx context.Context) (*api.StorageReport, error) {
	index, err := a.buckets.Index()
	if err != nil {
		return nil, err
	}
	tables, err := shipper.Tables(ctx, a.periods, func(i int) objstore.Bucket { return index[i] }, reportedTables)
	if err != nil {
		return nil, err
	}
	facts, err := api.FlushFacts(a.registry)
	return &api.StorageReport{
		ObjectStore: a.periods[len(a.periods)-1].ObjectStore,
		Tables:      tables,
		Facts:       facts,
		Unsettled:   a.unsettledState(),
		Unshared:    a.unshared.reasons(),
	}, err
}
