package leader

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/deletes"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// refusingBucket refuses the listings below a prefix while refusing is set, or lets them hang. While down is set, it
// does not answer Stat either.
type refusingBucket struct {
	objstore.Bucket
	prefix   string
	hang     bool
	refusing atomic.Bool
	down     atomic.Bool
}

func (b *refusingBucket) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	if !b.refusing.Load() || !strings.HasPrefix(prefix, b.prefix) {
		return b.Bucket.List(ctx, prefix, fn, opts...)
	}
	if b.hang {
		select {
		case <-ctx.Done():
		case <-time.After(time.Minute):
		}
	}
	return errors.New("access denied")
}

func (b *refusingBucket) Stat(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	if b.down.Load() {
		return objstore.ObjectInfo{}, objstore.ErrUnavailable
	}
	return b.Bucket.Stat(ctx, key)
}

// A member that cannot read the notices or the delete requests takes no key for free.
func TestKeyCheckWithOldView(t *testing.T) {
	for name, b := range map[string]*refusingBucket{
		"notices refused":  {prefix: noticePrefix},
		"notices hang":     {prefix: noticePrefix, hang: true},
		"requests refused": {prefix: "__logstore__/deletes/"},
		"requests hang":    {prefix: "__logstore__/deletes/", hang: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b.Bucket = objstoretest.NewMemory()
				overrides, err := limits.New(limits.DefaultLimits())
				require.NoError(t, err)
				cfg := deletes.DefaultConfig
				cfg.Directory = t.TempDir()
				requests, err := deletes.New(cfg, deletes.Deps{Bucket: b, Limits: overrides})
				require.NoError(t, err)
				go func() { _ = requests.Run(t.Context()) }()
				watch := NewWatch(testConfig, []objstore.Bucket{b}, slog.New(slog.DiscardHandler))
				go func() { _ = watch.Run(t.Context()) }()
				synctest.Wait()
				keys := NewKeyCheck(watch, requests, slog.New(slog.DiscardHandler))
				expect := func(want bool, when string) {
					known, err := keys.Prepare(t.Context(), 0)
					require.NoError(t, err, when)
					require.Equal(t, want, known, when)
					require.Equal(t, !want, keys.Taken("acme", "key"), when)
				}
				expect(true, "at first")

				b.refusing.Store(true)
				time.Sleep(10*time.Minute + time.Second)
				expect(false, "without listings")
				b.down.Store(true)
				time.Sleep(unknownFor)
				_, err = keys.Prepare(t.Context(), 0)
				require.ErrorIs(t, err, objstore.ErrUnavailable)

				b.refusing.Store(false)
				b.down.Store(false)
				if b.hang {
					time.Sleep(time.Minute)
				}
				expect(true, "after the outage, before the next poll")
			})
		})
	}
}
