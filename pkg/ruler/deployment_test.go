package ruler

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/pkg/cluster"
	"logstore/pkg/objstore"
	"logstore/pkg/ring"
	"logstore/pkg/ruler/rules"
)

// coarseBucket counts the requests for groups. Its clock counts seconds, and is an hour behind.
type coarseBucket struct {
	objstore.Bucket
	gets, lists atomic.Int64
	refusesPuts atomic.Bool
	// hidden is a key that the next listing misses.
	hidden atomic.Pointer[string]
}

func (b *coarseBucket) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	if b.refusesPuts.Load() {
		return objstore.ErrUnavailable
	}
	return b.Bucket.Put(ctx, key, body, opts...)
}

func (b *coarseBucket) Get(ctx context.Context, key string) ([]byte, error) {
	if IsGroupKey(key) {
		b.gets.Add(1)
	}
	return b.Bucket.Get(ctx, key)
}

func (b *coarseBucket) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	var hidden *string
	if strings.HasPrefix(prefix, GroupsPrefix) {
		b.lists.Add(1)
		hidden = b.hidden.Swap(nil)
	}
	return b.Bucket.List(ctx, prefix, func(info objstore.ObjectInfo) error {
		if hidden != nil && info.Key == *hidden {
			return nil
		}
		info.ModTime = info.ModTime.Truncate(time.Second).Add(-time.Hour)
		return fn(info)
	}, opts...)
}

func newCoarseCluster(t *testing.T) (*testCluster, *coarseBucket) {
	t.Helper()
	c := newTestCluster(t)
	b := &coarseBucket{Bucket: c.bucket}
	c.bucket = b
	return c, b
}

func groupText(name string, version int) []byte {
	return fmt.Appendf(nil, "{name: %s, interval: 10s, rules: [{alert: A, expr: vector(%d)}]}", name, version)
}

func TestDeploymentReadsEachGroupAboutTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const groups = 300
		c, bucket := newCoarseCluster(t)
		m := c.start(t, "a")
		defer m.stop()
		for version := range 2 {
			for i := range groups {
				require.NoError(t, m.SetGroup(t.Context(), "t", "ns", groupText(fmt.Sprint("g", i), version)))
				time.Sleep(20 * time.Millisecond)
			}
			time.Sleep(settled)
			synctest.Wait()
			status := m.Status("t")
			require.Len(t, status, groups)
			for _, g := range status {
				require.Contains(t, g.Rules[0].Query, fmt.Sprintf("(%d", version))
			}
			time.Sleep(2 * DefaultConfig.PollInterval)
			gets, lists := bucket.gets.Swap(0), bucket.lists.Swap(0)
			if version == 0 { // The first groups are loaded without a pause.
				gets -= groups * 3 / 2
			}
			require.LessOrEqual(t, gets, int64(2*groups))
			require.Less(t, lists, int64(groups/10))
		}
	})
}

func TestEditWithTheSameSizeAndTimeIsLoaded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := newCoarseCluster(t)
		reader := NewBucket(c.bucket, false)
		for version := range 9 {
			expr := fmt.Sprintf("vector(%d)", version)
			c.put(t, rules.Group{Name: "g", Rules: []rules.Rule{{Alert: "A", Expr: expr}}})
			for range 3 {
				require.Equal(t, expr, reader.load(t.Context(), "", false).groups["t"]["ns"][0].group.Rules[0].Expr)
			}
			time.Sleep(300 * time.Millisecond)
		}
	})
}

func TestEditsAreNoDifference(t *testing.T) {
	for name, test := range map[string]struct {
		ownEdits, otherEdits, differs bool
	}{
		"a shared store":         {ownEdits: true, otherEdits: true},
		"edits on this member":   {ownEdits: true, differs: true},
		"edits on the other one": {otherEdits: true, differs: true},
		"no edits":               {differs: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var readings atomic.Int64
				var allEdit atomic.Bool
				read := func(member string, edits bool) map[string]string {
					if edits || allEdit.Load() {
						return map[string]string{"t": fmt.Sprint(readings.Add(1))}
					}
					return map[string]string{"t": member}
				}
				source := fingerprintSource{
					own: func(context.Context) (map[string]string, error) { return read("a", test.ownEdits), nil },
					others: func(context.Context) []cluster.Answer[map[string]string] {
						other := read("b", test.otherEdits)
						return []cluster.Answer[map[string]string]{{Member: ring.Member{ID: "b"}, Value: other}}
					},
				}
				s := newDivergence(source, source, prometheus.NewRegistry(), slog.New(slog.DiscardHandler))
				go s.run(t.Context(), time.Minute)
				time.Sleep(10 * time.Second)
				require.Equal(t, test.differs, len(s.Warnings("t")) > 0)
				allEdit.Store(true)
				time.Sleep(5 * time.Minute)
				require.Equal(t, test.differs, len(s.Warnings("t")) > 0, "edits on all members end no difference")
			})
		})
	}
}

func TestEditsLetNoAlertExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t)
		m := c.start(t, "a")
		defer m.stop()
		require.NoError(t, m.SetGroup(t.Context(), "t", "ns", groupText("g", 0)))
		time.Sleep(15 * time.Second)
		c.mu.Lock()
		c.query = func(ctx context.Context) ([]rules.Sample, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		c.mu.Unlock()
		for version := range 100 {
			require.NoError(t, m.SetGroup(t.Context(), "t", "ns", groupText("g", version)))
			time.Sleep(5 * time.Second)
			require.True(t, m.lastSent().ValidUntil.After(time.Now()))
		}
	})
}

func TestMoveThatAListingHasMissedResolvesNoAlert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, bucket := newCoarseCluster(t)
		g := alerting(time.Hour)
		c.put(t, g)
		m := c.start(t, "a")
		defer m.stop()
		time.Sleep(untilEvaluation(time.Hour) + time.Second)
		synctest.Wait()

		c.put(t, rules.Group{Name: "h", Rules: g.Rules})
		c.put(t, rules.Group{Name: g.Name})
		bucket.hidden.Store(new(groupKey("t", "ns", "h")))
		m.Changed("test")
		synctest.Wait()
		require.Empty(t, m.Status("t")[0].Rules)
		require.Equal(t, rules.Firing, m.lastSent().State)
	})
}

func TestQuotaIsCheckedFirstAndChargedLast(t *testing.T) {
	c, bucket := newCoarseCluster(t)
	newRuler := func(quota int64) *Ruler {
		r, err := New(DefaultConfig, Deps{
			Store:      NewBucket(bucket, false),
			Limits:     c.limits,
			Logger:     c.logger,
			Registerer: prometheus.NewRegistry(),
		})
		require.NoError(t, err)
		r.memory.quota = membudget.Quota(quota)
		return r
	}
	r, invalid := newRuler(30<<10), []byte("{name: bad, rules: [{alert: A, expr: 'sum('}]}")
	bucket.refusesPuts.Store(true)
	for range 3 {
		require.ErrorContains(t, r.SetGroup(t.Context(), "t", "ns", invalid), "could not parse")
		require.ErrorIs(t, r.SetGroup(t.Context(), "t", "ns", groupText("g", 1)), objstore.ErrUnavailable)
	}
	bucket.refusesPuts.Store(false)
	for version := range 3 {
		require.NoError(t, r.SetGroup(t.Context(), "t", "ns", groupText("g", version)))
	}
	require.ErrorContains(t, r.SetGroup(t.Context(), "t", "ns", invalid), "of memory")

	other := newRuler(1)
	require.NoError(t, other.SetGroup(t.Context(), "t", "ns", groupText("g", 7)), "the group does not grow")
	require.ErrorContains(t, other.SetGroup(t.Context(), "t", "ns", groupText("h", 7)), "of memory")
}
