package admin

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/deletes"
	"logstore/pkg/tools/cli"
)

// erasures is a store whose lines belong to people, with a delete request for some of them.
type erasures struct {
	*nightly
	// ids has the requests in the list, by the expressions of their people.
	ids map[string]string
}

func newErasures(t *testing.T, people ...string) *erasures {
	e := &erasures{nightly: newNightly(t), ids: map[string]string{}}
	for age := int64(2); age < 4; age++ {
		lines := []string{fmt.Sprint("nobody ", age)}
		for _, person := range people {
			lines = append(lines, fmt.Sprint(person, " ", age))
		}
		e.flush(age, "shop", 0, lines...)
	}
	return e
}

func (e *erasures) ask(person string) {
	_, requests := e.smallStore.compactor(e.smallStore.open())
	id, err := requests.Add(e.t.Context(), "acme", deletes.Params{
		Query: `{app="shop"} |~ "` + person + `"`,
		Start: e.start(6).UnixNano(),
		End:   e.start(0).UnixNano(),
	})
	require.NoError(e.t, err)
	e.ids[person] = id
}

// remove cancels a pending request, or takes a processed one off the list.
func (e *erasures) remove(person string) {
	_, requests := e.smallStore.compactor(e.smallStore.open())
	require.NoError(e.t, requests.Cancel(e.t.Context(), "acme", e.ids[person], true))
	delete(e.ids, person)
}

func (e *erasures) process() {
	compactor, _ := e.smallStore.compactor(e.smallStore.open())
	require.NoError(e.t, compactor.RunOnce(e.t.Context()))
}

func (e *erasures) snapshot() string {
	return e.backup(cli.ExitOK, e.file, "-keep=99", "-accept-loss").Name
}

// shownAfter restores a snapshot, and returns the lines that are left once its pending requests are carried out.
func (e *erasures) shownAfter(snapshot string) string {
	restored := newNightly(e.t)
	e.run(cli.ExitOK, "restore", "-config.file="+restored.file, "-from.config.file="+e.config("backup"),
		"-snapshot="+snapshot)
	(&erasures{nightly: restored}).process()
	return strings.Join(restored.lines(restored.file), ",")
}

// Through any order of backups, requests, cancellations and removals from the list, a restore shows no line that a
// request of its snapshot has erased, and deletes none for a request that was cancelled before a later snapshot.
func TestRestoreKeepsErasuresAndCancellations(t *testing.T) {
	people := []string{"ann", "bob", "cid", "dan"}
	reached := map[string]int{}
	for seed := range testshort.Rounds(12) {
		r, e := rand.New(rand.NewPCG(uint64(seed), 1)), newErasures(t, people...)
		fate := map[string]string{}
		asked := map[string][]string{} // by snapshot
		backUp := func() { asked[e.snapshot()] = slices.Collect(maps.Keys(fate)) }
		for range 20 {
			switch person, step := people[r.IntN(len(people))], r.IntN(8); {
			case step == 0:
				e.process()
				for person := range e.ids {
					fate[person] = "erased"
				}
			case step < 3:
				backUp()
			case fate[person] == "":
				e.ask(person)
				fate[person] = "pending"
			case e.ids[person] != "":
				e.remove(person)
				fate[person] = strings.Replace(fate[person], "pending", "cancelled", 1)
			}
		}
		backUp()

		for snapshot, before := range asked {
			shown := e.shownAfter(snapshot)
			require.Equal(t, 2, strings.Count(shown, "nobody"))
			for _, person := range people {
				want := 2
				if slices.Contains(before, person) && fate[person] != "cancelled" {
					want = 0
				}
				require.Equal(t, want, strings.Count(shown, person), "seed %d: %s is %s", seed, person, fate[person])
				reached[fate[person]]++
			}
		}
	}
	if !testing.Short() {
		require.Positive(t, reached["erased"]*reached["cancelled"])
	}
}

func TestRestoreOfOverlappingRequests(t *testing.T) {
	e := newErasures(t, "ann", "bob")
	e.ask("ann|bob")
	e.ask("ann")
	first := e.snapshot()
	e.remove("ann|bob")
	e.process()
	e.remove("ann")
	e.snapshot()
	require.Equal(t, "bob 2,bob 3,nobody 2,nobody 3", e.shownAfter(first))
}

func TestCancellationOutlastsANarrowerRequest(t *testing.T) {
	e := newErasures(t, "ann", "bob", "cid")
	e.ask("ann|bob|cid")
	first := e.snapshot()
	e.remove("ann|bob|cid")
	e.ask("ann|bob")
	e.process()
	e.snapshot()
	require.Contains(t, e.shownAfter(first), "cid 2,cid 3")
}

func TestRequestStaysAfterALossOfItsLines(t *testing.T) {
	e := newErasures(t, "ann")
	e.ask("ann")
	e.ask("eve")
	first := e.snapshot()
	e.remove("ann")
	e.remove("eve")
	e.dropIndex(3)
	e.backup(cli.ExitFindings, e.file, "-keep=99")
	output := e.run(cli.ExitOK, "restore", "-config.file="+e.config("new"), "-from.config.file="+e.config("backup"),
		"-snapshot="+first)
	require.Equal(t, 2, strings.Count(output, "It stays"), output)
}
