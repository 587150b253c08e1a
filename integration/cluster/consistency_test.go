package cluster

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// failing is a failure of members that are queried meanwhile.
type failing struct {
	name         string
	strike, heal func(j *harness.Judge)
}

// failures returns the failures of a run with so many replicas. A short run has one for each replication factor.
func failures(replicas int) []failing {
	heal := func(j *harness.Judge) { j.C.Cables.Heal() }
	kill := failing{"one is killed", func(j *harness.Judge) { j.Kill(2) }, func(j *harness.Judge) { j.Revive(2) }}
	cut := failing{"one is cut off from the others", func(j *harness.Judge) { j.C.Cables.Split([]int{1}, []int{2, 3}) }, heal}
	freeze := failing{"one is frozen", func(j *harness.Judge) { j.Freeze(1) }, func(j *harness.Judge) { j.Thaw(1) }}
	if !harness.Soak() {
		return map[int][]failing{2: {cut}, 3: {kill}}[replicas]
	}
	both := func(a, b failing) failing {
		return failing{a.name + ", " + b.name, func(j *harness.Judge) { a.strike(j); b.strike(j) }, func(j *harness.Judge) { a.heal(j); b.heal(j) }}
	}
	return []failing{
		kill, cut, freeze,
		{"one is not reached by the others", func(j *harness.Judge) {
			j.C.Cables.Lose(harness.MachineIP(2), harness.MachineIP(1))
			j.C.Cables.Lose(harness.MachineIP(3), harness.MachineIP(1))
		}, heal},
		{"one reaches none of the others", func(j *harness.Judge) {
			j.C.Cables.Lose(harness.MachineIP(1), harness.MachineIP(2))
			j.C.Cables.Lose(harness.MachineIP(1), harness.MachineIP(3))
		}, heal},
		{"two do not see each other", func(j *harness.Judge) { j.C.Cables.Split([]int{1}, []int{2}) }, heal},
		both(cut, kill), both(cut, freeze), both(freeze, kill),
		{"one is restarted while it is cut off", func(j *harness.Judge) {
			cut.strike(j)
			time.Sleep(5 * time.Second)
			j.Kill(0)
			j.C.Members[0].Start()
			j.Off[0].Store(false)
		}, heal},
	}
}

// TestAnswersWhileMembersFail runs the consistency checker with two replicas, so that a third member can stand in.
func TestAnswersWhileMembersFail(t *testing.T) { checkConsistency(t, 2) }

// TestAnswersWithThreeReplicas runs the consistency checker with three replicas, so that each failure leaves hints.
func TestAnswersWithThreeReplicas(t *testing.T) { checkConsistency(t, 3) }

// checkConsistency causes one kind of failure after the other in a cluster of three members and queries them meanwhile.
// Their results must be complete, or have a warning. Lines get their missing replicas soon after. At the end as many
// members are killed as there are spare replicas, and every line is found once, without a warning.
func checkConsistency(t *testing.T, replicas int) {
	t.Parallel()
	if !harness.MayLayCables(t) {
		return
	}
	c := harness.NewCabledCluster(t, 3, "-distributor.replication-factor="+strconv.Itoa(replicas))
	j := harness.StartJudge(c, 4)
	time.Sleep(time.Second)
	for _, f := range failures(replicas) {
		f.strike(j)
		time.Sleep(harness.Pick(7*time.Second, 30*time.Second))
		f.heal(j)
		c.WaitRing(3)
		require.Eventually(t, func() bool { return c.Metric("logstore_distributor_under_replicated_streams") == 0 }, time.Minute, 100*time.Millisecond,
			"%s: all lines have all their replicas", f.name)
		time.Sleep(harness.Pick(time.Second, 10*time.Second))
		j.Verdict(t, f.name, false)
	}
	j.Stop()
	requireAllLines(t, j, c.Members)
	for i := range replicas - 1 {
		j.Kill(i)
	}
	requireAllLines(t, j, c.Members[replicas-1:])
}

// TestAnswersWithReaders runs the consistency checker on three members and two readers, which execute the parts of all
// queries. A reader is killed, and the members restart in turn, so that their flushes rely on each other's chunks.
func TestAnswersWithReaders(t *testing.T) {
	t.Parallel()
	const writers = 3
	c := harness.NewCluster(t, writers, "-querier.tsdb-max-bytes-per-shard=1KB")
	for range 2 {
		reader := c.Add()
		reader.Args = append(reader.Args, "-target=read")
		reader.Start()
	}
	c.WaitRing(writers)
	j := harness.StartJudge(c, 2)
	judge := func(what string) {
		time.Sleep(harness.Pick(time.Second, 20*time.Second))
		harness.Eventually(t, time.Minute, "answers", func() bool {
			return j.Number("right")+j.Number("right, with a warning") >= 10
		})
		j.Verdict(t, what, false)
	}
	j.Kill(writers)
	judge("a reader is killed")
	j.Revive(writers)
	for i, m := range c.Members[:writers] {
		j.Off[i].Store(true)
		require.NoError(t, m.Stop())
		judge("a member has stopped")
		j.Revive(i)
		judge("it is back")
	}
	j.Stop()
	c.Flush()
	j.Kill(0)
	requireAllLines(t, j, c.Members[1:])
}

// requireAllLines checks that each of some members answers every kind of question in full, and without a warning.
func requireAllLines(t *testing.T, j *harness.Judge, members []*harness.Process) {
	t.Helper()
	for _, p := range members {
		for kind := range 4 {
			wrong, warning, err := "", "", error(nil)
			require.Eventually(t, func() bool { // on a busy machine a member may seem unresponsive for a moment
				wrong, warning, err = j.Ask(p, kind, time.Now().Add(-50*time.Second))
				return err == nil && warning == ""
			}, time.Minute, 100*time.Millisecond, "%s, question %d", p.URL, kind)
			require.Empty(t, wrong)
		}
	}
}
