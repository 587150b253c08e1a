package fanout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"logstore/pkg/cluster"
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
}

// Serve answers the other members.
func (l *TenantLister) Serve(s *rpc.Server) { callTenants.Serve(s, l.Own) }

// List returns the tenants, sorted, each once. Like a query it asks the members before the bucket, so that a flush
// hides no tenant. It passes over a member that cannot be reached: the query that follows misses that member, too, and
// has a warning if no replica stands in for it.
func (l *TenantLister) List(ctx context.Context, span model.Interval) ([]string, error) {
	ids, err := l.Own(ctx, span)
	if err != nil {
		return nil, err
	}
	for _, answer := range callTenants.Ask(ctx, l.Members, cluster.Everybody, span) {
		if err := answer.Err; err != nil && !errors.Is(err, rpc.ErrUnreachable) {
			return nil, fmt.Errorf("%w: cannot list the tenants of member %s: %w",
				writeapi.ErrUnavailable, answer.Member.ID, err)
		}
		ids = append(ids, answer.Value...)
	}
	lookups := &logql.FetchStats{}
	stored, err := l.Stored(logql.WithFetchStats(ctx, lookups), span)
	if err == nil && lookups.Unread.Load() {
		err = fmt.Errorf("%w: the object store does not answer", writeapi.ErrUnavailable)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot list the tenants of the index: %w", err)
	}
	ids = slices.DeleteFunc(append(ids, stored...), func(id string) bool { return !tenant.Valid(id) })
	slices.Sort(ids)
	return slices.Compact(ids), nil
}
