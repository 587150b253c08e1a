package completeness

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
	"logstore/pkg/ring"
)

func numbered(n int) (ids []string) {
	for i := range n {
		ids = append(ids, fmt.Sprint("m", i))
	}
	return ids
}

func TestEachMemberHasAWitnessInEveryZone(t *testing.T) {
	ids := numbered(30)
	zones, pings := map[string]map[string]bool{}, 0
	for self := range ids {
		var members []ring.Member
		for i, id := range ids {
			members = append(members, ring.Member{ID: id, Addr: id, Zone: fmt.Sprint(i / 10), Self: i == self})
		}
		for addr := range witnessedBySelf(members, minWitnesses) {
			if pings++; zones[addr] == nil {
				zones[addr] = map[string]bool{}
			}
			zones[addr][members[self].Zone] = true
		}
	}
	for _, id := range ids {
		require.Len(t, zones[id], 3, id)
	}
	require.GreaterOrEqual(t, pings, minWitnesses*len(ids))
	require.LessOrEqual(t, pings, (minWitnesses+2)*len(ids))
}

// An idle member reads at the very moment at which a member has died that it was not watching.
func TestWitnessesTellOfADeath(t *testing.T) {
	for _, alone := range []bool{false, true} {
		inCluster(t, 2, numbered(8), func(t *testing.T, c *testCluster) {
			watched := c.running["m0"].Watched()
			victim := ""
			for _, id := range numbered(8)[1:] {
				if !watched[id] {
					victim = id
				}
			}
			require.NotEmpty(t, victim)
			if alone {
				c.write(victim, victim)
			}
			c.kill(victim)
			require.Error(t, c.running["m0"].Ping(t.Context(), victim)) // as the first call of a read does
			require.Equal(t, alone, len(c.warnings("m0")) > 0)
			require.Nil(t, c.running["m0"].Watched(), "a member that reads watches all")
		})
	}
}

func TestWriterTellsReaderBeforeItAcknowledges(t *testing.T) {
	inCluster(t, 2, []string{"a", "b"}, func(t *testing.T, c *testCluster) {
		// A reader that gossip does not know has got a lease, and is cut off then.
		c.running["a"].Answer([]byte(`{"id":"b","factor":2,"tokenless":"reader"}`))
		c.change(func() { c.cut["reader"] = true })
		require.Equal(t, lease, c.write("a", "a"))
		require.Zero(t, c.write("a", "b"), "the lease has ended")
	})
}

func TestScopeOfASurvey(t *testing.T) {
	inCluster(t, 2, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
		a := c.running["a"]
		scope := func(exposed bool, err error, missed ...string) Scope {
			read := a.Begin(&logql.FetchStats{})
			for _, id := range missed {
				read.Miss(t.Context(), &ring.Member{ID: id, Addr: id}, err)
			}
			return read.Scope(exposed)
		}
		require.Equal(t, AskHolders, scope(false, nil))
		require.Equal(t, AskAllOrNone, scope(true, nil))
		require.Equal(t, AskAll, scope(false, fmt.Errorf("stopping"), "b"))
		c.kill("b")
		pass(time.Second)
		require.Equal(t, AskAllOrNone, scope(false, nil, "b"))
		c.kill("c")
		pass(time.Second)
		require.Equal(t, AskAll, scope(false, nil, "b", "c"))
	})
}
