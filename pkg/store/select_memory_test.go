package store

import (
	"fmt"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

func TestSelectionsCountAgainstMemory(t *testing.T) {
	const streams = 1000
	r := newRig(t, ObjectStore{}, schema.Periods{schema.DefaultPeriod})
	var entries []schema.IndexEntry
	for i := range streams {
		lbls := labels.FromStrings("pod", fmt.Sprint(i))
		c := makeChunk(t, "acme", lbls, midnight+int64(i%2)*dayNanos+1e9)
		entries = append(entries, schema.IndexEntry{Ref: c.ref, Labels: lbls})
	}
	require.NoError(t, r.store.PutIndex(t.Context(), entries))
	all := logql.Selection{Interval: model.Interval{Start: midnight, End: midnight + 2*dayNanos}}
	selectWith := func(limit int64) (held int64, err error) {
		ctx, account, leave := membudget.New(limit, limit).Enter(tenant.Inject(t.Context(), "acme"))
		defer leave()
		ctx, end := membudget.Scope(ctx)
		_, err = r.store.Select(ctx, all)
		held = account.Held()
		end()
		require.Zero(t, account.Held())
		return held, err
	}

	const kept = streams * (selectedStreamBytes + selectedChunkBytes)
	held, err := selectWith(2 * kept)
	require.NoError(t, err)
	require.Equal(t, kept, held, "the lists of the index are given back")

	_, err = selectWith(kept - 1)
	require.ErrorIs(t, err, membudget.ErrTooLarge)

	// Series leases nothing itself, so its refusal comes from the lists of the index.
	ctx, _, leave := membudget.New(kept/2, kept/2).Enter(tenant.Inject(t.Context(), "acme"))
	defer leave()
	_, err = r.store.Series(ctx, all)
	require.ErrorIs(t, err, membudget.ErrTooLarge)
}
