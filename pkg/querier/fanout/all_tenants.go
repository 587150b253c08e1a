package fanout

import (
	"context"
	"fmt"
	"slices"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/writeapi"
)

// callTenants asks a member for the tenants of what it has not uploaded yet.
var callTenants = cluster.Call[model.Interval, []string]{
	Name: "tenants", Question: cluster.JSON[model.Interval](), Answer: cluster.JSON[[]string](),
	Timeout: 5 * time.Second,
}

// TenantLister finds the tenants that may have streams in an interval.
type TenantLister struct {
	// Own returns the tenants in the memory and in the local index files of this member.
	Own func(ctx context.Context, span model.Interval) ([]string, error)
	// Stored returns the tenants of the index in the bucket.
	Stored  func(ctx context.Context, span model.Interval) ([]string, error)
	Members *cluster.Members
	Ledger  *completeness.Ledger
}

// Serve answers the other members.
func (l *TenantLister) Serve(s *rpc.Server) { callTenants.Serve(s, l.Own) }

// List returns the tenants, sorted, each once. Like a query it asks the members before the bucket, so that a flush
// hides no tenant. It goes on without the members that fail. If tenants may be missing for that, it returns the
// warnings that the answer to the query must have: the query itself asks no member for a tenant that is not listed.
func (l *TenantLister) List(ctx context.Context, span model.Interval) (ids, warnings []string, err error) {
	missed, lookups := &logql.FetchStats{}, &logql.FetchStats{}
	read := beginRead(ctx, l.Ledger, span.Start, missed)
	for _, answer := range askAll(ctx, callTenants, l.Members, read.Members(), span, l.Own) {
		if answer.Err != nil {
			read.Miss(ctx, &answer.Member, answer.Err)
		}
		ids = append(ids, answer.Value...)
	}
	stored, err := l.Stored(logql.WithFetchStats(ctx, lookups), span)
	if err == nil && lookups.Unread.Load() {
		err = fmt.Errorf("%w: the object store does not answer", writeapi.ErrUnavailable)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("cannot list the tenants of the index: %w", err)
	}
	ids = slices.DeleteFunc(append(ids, stored...), func(id string) bool { return !tenant.Valid(id) })
	slices.Sort(ids)
	return slices.Compact(ids), completeness.Of(missed).Warnings, nil
}
