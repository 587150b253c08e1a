package deletes

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// listCounter counts listings.
type listCounter struct {
	objstore.Bucket
	lists atomic.Int64
}

func (b *listCounter) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	b.lists.Add(1)
	return b.Bucket.List(ctx, prefix, fn, opts...)
}

// TestIdleMemberPollsSeldom has an idle member miss the broadcast of a request. Its first query knows the request.
func TestIdleMemberPollsSeldom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &listCounter{Bucket: objstoretest.NewMemory()}
		idle, other := newMember(t, b), newMember(t, b.Bucket)
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- idle.Run(ctx) }()
		time.Sleep(time.Minute)
		b.lists.Store(0)
		time.Sleep(time.Hour)
		require.EqualValues(t, 12, b.lists.Load())

		other.add(t, `{app="a"}`, -time.Hour, 0)
		require.Empty(t, idle.Requests("acme"))
		require.NotEmpty(t, other.Generation("acme"))
		require.Equal(t, other.Generation("acme"), idle.Generation("acme"))
		require.False(t, idle.Filters("acme").Unread)
		stop()
		require.NoError(t, <-done)
	})
}
