package ruler

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

// refusingBucket refuses to list or to get rule groups while a switch is on.
type refusingBucket struct {
	objstore.Bucket
	lists, gets atomic.Bool
}

var errRefused = errors.New("dial tcp 10.1.2.3:9000: connection refused")

func (b *refusingBucket) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, options ...objstore.ListOption,
) error {
	if b.lists.Load() && strings.HasPrefix(prefix, GroupsPrefix) {
		return errRefused
	}
	return b.Bucket.List(ctx, prefix, fn, options...)
}

func (b *refusingBucket) Get(ctx context.Context, key string) ([]byte, error) {
	if b.gets.Load() && strings.HasPrefix(key, GroupsPrefix) {
		return nil, errRefused
	}
	return b.Bucket.Get(ctx, key)
}

func TestUnreadableRulesAreReported(t *testing.T) {
	for _, refused := range []string{"list", "get"} {
		t.Run(refused, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newTestCluster(t)
				b := &refusingBucket{Bucket: c.bucket}
				c.bucket = b
				refuse := map[string]*atomic.Bool{"list": &b.lists, "get": &b.gets}[refused]
				c.put(t, alerting(time.Hour))
				refuse.Store(true)
				m := c.start(t, "a")
				defer m.stop()
				expect := func(groups, errs int) {
					t.Helper()
					synctest.Wait()
					require.Len(t, m.Status("t"), groups)
					require.Len(t, m.ownLoadWarnings("t"), errs)
					require.EqualValues(t, errs, testutil.ToFloat64(m.metrics.loadFailures))
				}
				expect(0, 1)
				require.Contains(t, m.ownLoadWarnings("t")[0], "rules cannot be read")
				require.NotContains(t, m.ownLoadWarnings("t")[0], "10.1.2.3")
				require.Contains(t, c.log.String(), "cannot read rules, not evaluating them")
				for _, claim := range []string{"keeping the last ones", "invalid rules", "no rule groups found"} {
					require.NotContains(t, c.log.String(), claim)
				}

				refuse.Store(false)
				time.Sleep(DefaultConfig.PollInterval)
				expect(1, 0)

				refuse.Store(true)
				c.put(t, alerting(2*time.Hour))
				time.Sleep(DefaultConfig.PollInterval)
				expect(1, 1)
				require.Contains(t, c.log.String(), "cannot read rules, keeping the last ones")
				_, err := m.Groups(t.Context(), "t", "other", nil)
				require.Equal(t, refused == "get", errors.Is(err, ErrNoGroups), "only a listing shows that none exist")
			})
		})
	}
}

func TestFailedPollIsRepeatedSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t)
		b := &refusingBucket{Bucket: c.bucket}
		c.bucket = b
		c.configure = func(cfg *Config) { cfg.PollInterval = time.Hour }
		b.lists.Store(true)
		m := c.start(t, "a")
		defer m.stop()
		synctest.Wait()
		require.NotEmpty(t, m.ownLoadWarnings("t"))

		b.lists.Store(false)
		time.Sleep(retryPeriod)
		synctest.Wait()
		require.Empty(t, m.ownLoadWarnings("t"))
	})
}

func TestInvalidRulesAreShownOnlyToTheirTenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t)
		c.configure = func(cfg *Config) { cfg.DisabledTenants = []string{"off"} }
		for key, text := range map[string]string{
			GroupsPrefix + "t/shop.yaml":   "groups: [{",
			GroupsPrefix + "off/shop.yaml": "groups: [{",
			groupKey("u", "ns", "g"):       `{name: g, rules: [{alert: A, expr: "sum("}, {alert: B, expr: "max("}]}`,
		} {
			require.NoError(t, c.bucket.Put(t.Context(), key, []byte(text)))
		}
		m := c.start(t, "a")
		defer m.stop()
		synctest.Wait()
		require.EqualValues(t, 2, testutil.ToFloat64(m.metrics.loadFailures))
		for id, want := range map[string]string{"t": "t/shop.yaml", "u": `rule 2 "B"`} {
			warnings := m.ownLoadWarnings(id)
			require.Len(t, warnings, 1)
			require.Contains(t, warnings[0], want)
			require.NotContains(t, warnings[0], "\n")
		}
		require.Empty(t, m.ownLoadWarnings("other"))

		m.Ruler.mu.Lock()
		m.loadErrs = invalidRules(noTenant, errors.New("stray.yaml"))
		m.Ruler.mu.Unlock()
		require.Len(t, m.ownLoadWarnings("other"), 1)
		require.NotContains(t, m.ownLoadWarnings("other")[0], "stray")
	})
}
