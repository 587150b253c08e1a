package ruler

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/objstore"
	"logstore/pkg/ruler/rules"
)

// savingBucket counts the saves of state, and refuses them while it is down.
type savingBucket struct {
	objstore.Bucket
	saves atomic.Int64
	down  atomic.Bool
}

func (b *savingBucket) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	if b.down.Load() {
		return errors.New("down")
	}
	if strings.HasPrefix(key, StatePrefix) {
		b.saves.Add(1)
	}
	return b.Bucket.Put(ctx, key, body, opts...)
}

func clusterWithGroups(t *testing.T, groups int, rule rules.Rule) (*testCluster, *savingBucket) {
	c := newTestCluster(t)
	bucket := &savingBucket{Bucket: c.bucket}
	c.bucket = bucket
	for i := range groups {
		c.put(t, rules.Group{Name: fmt.Sprint("g", i), Rules: []rules.Rule{rule}})
	}
	return c, bucket
}

func TestUnchangedStateIsSavedSeldom(t *testing.T) {
	testshort.Skip(t)
	alert := rules.Rule{Alert: "A", Expr: "vector(1)"}
	for name, c := range map[string]struct {
		rule        rules.Rule
		groups      int
		quiet       bool
		least, most int64
	}{
		"no alert":        {rule: alert, groups: 12, quiet: true, least: 3, most: 4},
		"alerts fire":     {rule: alert, groups: 12, least: 270, most: 288},
		"a sample is new": {rule: rules.Rule{Record: "r", Expr: "vector(1)"}, groups: 1, least: 1439, most: 1441},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cluster, bucket := clusterWithGroups(t, c.groups, c.rule)
				if c.quiet {
					cluster.query = func(context.Context) ([]rules.Sample, error) { return nil, nil }
				}
				defer cluster.start(t, "a").stop()
				time.Sleep(5 * time.Minute)
				bucket.saves.Store(0)
				time.Sleep(24 * time.Hour)
				require.GreaterOrEqual(t, bucket.saves.Load(), c.least)
				require.LessOrEqual(t, bucket.saves.Load(), c.most)
			})
		})
	}
}

func TestSavedTimestampSaysWhenTheStateWasCurrent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, bucket := clusterWithGroups(t, 1, rules.Rule{Alert: "A", Expr: "vector(1)"})
		cluster.query = func(context.Context) ([]rules.Sample, error) { return nil, nil }
		m := cluster.start(t, "a")
		defer m.stop()
		age := func() float64 { return float64(time.Now().Unix()) - testutil.ToFloat64(m.metrics.stateSaved) }
		time.Sleep(time.Hour)
		require.Less(t, age(), 20.0)

		bucket.down.Store(true)
		cluster.mu.Lock()
		cluster.query = nil // The alert fires, and that cannot be saved.
		cluster.mu.Unlock()
		time.Sleep(time.Hour)
		require.Greater(t, age(), 3000.0)
	})
}

// The alert begins to fire while the bucket is down, and its member crashes hours later.
func TestFiringAlertOutlastsACrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, bucket := clusterWithGroups(t, 1, rules.Rule{Alert: "A", Expr: "vector(1)"})
		bucket.down.Store(true)
		first := c.start(t, "a")
		time.Sleep(5 * time.Minute)
		bucket.down.Store(false)
		time.Sleep(3 * time.Hour)
		first.kill()

		second := c.start(t, "a")
		time.Sleep(2 * time.Minute)
		second.stop()
		require.Equal(t, first.alerts[0].FiredAt.UTC(), second.alerts[0].FiredAt.UTC())
	})
}
