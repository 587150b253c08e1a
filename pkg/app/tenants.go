package app

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"logstore/pkg/model"
	"logstore/pkg/querier/fanout"
)

// newTenantLister returns what lists the tenants for queries of all tenants, and answers the listers of other members.
func (a *App) newTenantLister() *fanout.TenantLister {
	lister := &fanout.TenantLister{
		Members: a.members,
		Ledger:  a.ledger,
		Own: func(ctx context.Context, span model.Interval) ([]string, error) {
			if !a.writes() {
				return nil, nil
			}
			if err := a.ingester.Replayed(); err != nil {
				return nil, err
			}
			inMemory := slices.Collect(maps.Keys(a.streamsInMemory()))
			flushed, err := a.shipper.Own().Tenants(ctx, a.periods.DayRangesOf(span))
			return append(inMemory, flushed...), cmp.Or(err, a.watermarks.HandedOver())
		},
		Stored: func(ctx context.Context, span model.Interval) ([]string, error) {
			return a.shipper.Tenants(ctx, a.periods.DayRangesOf(span))
		},
	}
	if a.writes() {
		lister.Serve(a.rpcServer)
	}
	return lister
}
