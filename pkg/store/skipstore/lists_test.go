package skipstore

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

func (r *rig) buffer(ref model.ChunkRef) {
	r.t.Helper()
	_, o := shelved(1)
	o.Ref = ref
	require.NoError(r.t, r.store.addToBuffer(r.t.Context(), ref, o.Append(nil)))
}

func (r *rig) finds(ref model.ChunkRef) bool {
	r.t.Helper()
	o, err := r.store.Read(r.t.Context(), nil, ref, skipindex.Whole, nil)
	require.NoError(r.t, err)
	return o != nil && o.Ref == ref
}

// TestListsCoverOneDay checks that a query neither lists the bundles of other days, nor is affected by their changes.
func TestListsCoverOneDay(t *testing.T) {
	r := newFreshRig(t)
	today, yesterday := freshRef(1), freshRef(2)
	yesterday.From -= schema.MillisPerDay
	r.buffer(today)
	r.buffer(yesterday)
	require.NoError(t, r.store.FlushBuffer(t.Context()))
	r.reopen()
	require.True(t, r.finds(today))
	require.Len(t, r.store.bundles.lists, 1)
	require.Len(t, r.store.bundles.lists[r.store.groupOf(today)].bundles, 1)

	listsAfter := func(table string, tenants ...string) int {
		r.Reset()
		r.store.Forget(today)
		r.store.ListAgainOf(table, tenants...)
		require.True(t, r.finds(today))
		return r.Lists
	}
	require.Zero(t, listsAfter(TableOf(yesterday)))
	require.Zero(t, listsAfter(TableOf(today), "another"))
	require.Equal(t, 1, listsAfter(TableOf(today), "acme"))
	require.Equal(t, 1, listsAfter(TableOf(today)))

	later := r.store.now().Add(listUnusedFor + time.Second)
	r.store.SetNow(func() time.Time { return later })
	require.True(t, r.finds(yesterday))
	require.Len(t, r.store.bundles.lists, 1, "the unused list is dropped")
}

// TestSharedObjects writes the skip indexes of many tenants with one request, and reads each of them.
func TestSharedObjects(t *testing.T) {
	const tenants = 50
	r := newFreshRig(t)
	refOf := func(i int) model.ChunkRef {
		ref := freshRef(i)
		ref.Tenant = fmt.Sprint("t", i)
		return ref
	}
	for i := range tenants {
		r.buffer(refOf(i))
	}
	require.NoError(t, r.store.FlushBuffer(t.Context()))
	var keys []string
	require.NoError(t, r.Bucket.List(t.Context(), "", func(o objstore.ObjectInfo) error {
		keys = append(keys, o.Key)
		return nil
	}))
	require.Len(t, keys, 1)

	r.reopen()
	for i := range tenants {
		require.True(t, r.finds(refOf(i)))
	}
	require.Equal(t, []int{tenants + 1, tenants + 1}, []int{r.Lists, r.Ranges}, "the tenants share list and contents")
	stranger := refOf(1)
	stranger.Tenant = "t2"
	require.False(t, r.finds(stranger))

	data, err := r.Get(t.Context(), keys[0])
	require.NoError(t, err)
	data[10] ^= 1
	require.NoError(t, r.Put(t.Context(), keys[0], data))
	r.reopen()
	require.False(t, r.finds(refOf(1)), "the query reads the chunk")
}

// TestListingsOfManyDays reads ten days. A small tenant takes one listing for most of them. A large tenant takes one
// for each, and one page more.
func TestListingsOfManyDays(t *testing.T) {
	const days = 10
	for others, want := range map[int]int{0: singleDays + 1, pageSize: days + 1} {
		r := newFreshRig(t)
		refs := make([]model.ChunkRef, days)
		for day := range refs {
			refs[day] = freshRef(day)
			refs[day].From -= int64(day) * schema.MillisPerDay
			r.buffer(refs[day])
		}
		require.NoError(t, r.store.FlushBuffer(t.Context()))
		for i := range others {
			require.NoError(t, r.Put(t.Context(), fmt.Sprint(BundlePrefix, "acme/index_1/", i), nil))
		}
		r.reopen()
		for _, ref := range refs {
			require.True(t, r.finds(ref))
		}
		require.Equal(t, want, r.Lists)
	}
}
