package completeness

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/expfmt"
	"github.com/stretchr/testify/require"

	"logstore/pkg/cluster/watermark"
	"logstore/pkg/logql"
	"logstore/pkg/ring"
)

// TestTwoDeadNames kills a and then b, of which only b can say that the two share no line.
func TestTwoDeadNames(t *testing.T) {
	for _, h := range []history{
		{"b flushes in between", func(c *testCluster) { c.flush("b") }, complete},
		{"b flushes and restarts", func(c *testCluster) {
			c.flush("b")
			c.change(func() { clear(c.stored) })
			c.restart("b")
		}, complete},
		{"only c flushes", func(c *testCluster) { c.flush("c") }, WarnTooMany},
		{"b has lost its log", func(c *testCluster) { c.loseWAL("b"); c.flush("b") }, WarnTooMany},
		{"a is back for a moment, and b cannot say so", func(c *testCluster) {
			c.flush("b")
			c.setOffline("b", true)
			c.start("a")
			c.kill("a")
		}, WarnTooMany},
	} {
		inCluster(t, 2, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
			c.kill("a")
			h.play(c)
			c.kill("b")
			require.NotEmpty(t, c.warnings("c"), "%s: members of the ring may be running", h.name)
			require.Equal(t, h.want != complete, c.running["c"].Holds(), h.name)

			c.change(func() { c.unlistLocked("a") })
			require.Equal(t, h.want, strings.Join(c.warnings("c"), ""), h.name)
			c.change(func() { c.unlistLocked("b") })
			c.start("later")
			require.Equal(t, h.want, strings.Join(c.warnings("later"), ""), h.name)
		})
	}
}

// TestSettledByAnotherMember has a reader that never gets the watermarks, and sees only that the record is gone.
func TestSettledByAnotherMember(t *testing.T) {
	inCluster(t, 2, []string{"a", "b"}, func(t *testing.T, c *testCluster) {
		c.loseWAL("a")
		c.configure = func(_ *Config, deps *Deps) {
			deps.Watermarks = func(context.Context) watermark.Marks { return watermark.Marks{} }
		}
		c.start("c")
		c.setOffline("c", true)
		c.flush("a", "b", "c")
		pass(time.Minute)

		c.setOffline("c", false)
		c.kill("b")
		require.Empty(t, c.warnings("c"))
	})
}

// TestOtherReplicaOutsideTheRing checks that the flushes of the ring do not settle a lost log.
func TestOtherReplicaOutsideTheRing(t *testing.T) {
	inCluster(t, 2, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
		c.loseWAL("a")
		c.remove("b")
		c.flush("a", "c")
		require.Equal(t, []string{WarnTooMany}, c.warnings("c"))
	})
}

func TestStatementEndsWithThePartition(t *testing.T) {
	inCluster(t, 2, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
		c.setOffline("a", true)
		c.setCut("a", true)
		c.flush("b")
		c.setCut("a", false)
		pass(tickPeriod)

		c.kill("b")
		c.remove("a")
		require.Equal(t, []string{WarnTooMany}, c.warnings("c"))
	})
}

// TestRequestsBesideADeadName compares the requests to the bucket with those of an idle cluster.
func TestRequestsBesideADeadName(t *testing.T) {
	inCluster(t, 2, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
		requests := func(reads int) int64 {
			before := c.running["a"].requests.Load()
			for range 20 {
				pass(30 * time.Second)
				for range reads {
					require.Empty(t, c.warnings("a"))
				}
			}
			return c.running["a"].requests.Load() - before
		}
		idle, reading := requests(0), requests(10)

		c.remove("c")
		require.LessOrEqual(t, requests(0), 2*idle)
		require.LessOrEqual(t, requests(10), 2*reading)

		c.setCut("c", true)
		c.start("c")
		c.write("c", "c")
		require.NotEmpty(t, c.warnings("a"), "the dead name has returned")
	})
}

func TestCausesAreNamed(t *testing.T) {
	inCluster(t, 3, []string{"a", "b", "c", "d"}, func(t *testing.T, c *testCluster) {
		reader := c.running["c"]
		require.Empty(t, reader.Missing())
		c.write("a", "a")
		c.remove("a")
		c.kill("b")

		want := WarnUnreplicated + "; members: a (bring it back, or if it is gone for good, POST /ring?forget=a)"
		require.Equal(t, []string{want}, Of(c.read("c").fetches).Warnings)
		metrics, err := testutil.CollectAndFormat(reader.Ledger, expfmt.TypeTextPlain,
			"logstore_ring_member_causes_warnings")
		require.NoError(t, err)
		require.Contains(t, string(metrics), `{member="a",state="outside_ring"} 1`)
		require.Contains(t, string(metrics), `{member="b",state="unreachable"} 0`)

		require.ErrorIs(t, reader.GiveUp(t.Context(), "typo"), ring.ErrUnknown)
		require.NoError(t, reader.GiveUp(t.Context(), "a"))
		require.NoError(t, reader.GiveUp(t.Context(), "a"), "a repeated request succeeds")
		c.start("b")
		require.Empty(t, c.warnings("c"))
	})
}

// verdictWithoutNames returns a verdict whose warnings name no member.
func verdictWithoutNames(f *logql.FetchStats) Verdict {
	v := Of(f)
	for i := range v.Warnings {
		v.Warnings[i] = strings.TrimSuffix(v.Warnings[i], causes(f))
	}
	return v
}
