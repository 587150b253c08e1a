package skipstore_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/shortcut"
	"logstore/pkg/deletes"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/querier/fanout"
	"logstore/pkg/store/skipstore"
)

// manyPods has small streams whose lines have IDs. Their chunks are in bundles that overlap, in none, or in memory.
type manyPods struct {
	*described
	memory   *enginetest.Queryable
	requests *deletes.Store
	// visible has the entries that are not deleted.
	visible []refeval.Entry
	// ids has the IDs by where their lines are.
	ids map[string][]string
}

const (
	podsSpan = 10 * time.Minute
	// sharedID is in a third of all lines.
	sharedID = "c0ffee00c0ffee00c0ffee00c0ffee01"
)

func newManyPods(t *testing.T, rng *rand.Rand, pods int) *manyPods {
	m := &manyPods{memory: enginetest.New(enginetest.Options{Live: true}), ids: map[string][]string{}}
	var chunks [][]refeval.Entry
	for pod := range pods {
		stream := labels.FromStrings("app", fmt.Sprint("app", pod%3), "pod", fmt.Sprint(pod))
		for range 1 + rng.IntN(2) {
			where := []string{"unflushed", "replicas", "stored"}[min(2, rng.IntN(30))]
			if pod%10 == 0 && rng.IntN(3) == 0 {
				where = "deleted"
			}
			// Many chunks begin in the same millisecond.
			at := midnight + rng.Int64N(300)*int64(time.Second)
			var entries []refeval.Entry
			for i := range 1 + rng.Int64N(3) {
				id := fmt.Sprintf("a%015x%016x", rng.Uint64()>>4, rng.Uint64())
				line := fmt.Sprintf("state=%s request=%s %s", where, id, strings.Repeat(sharedID, rng.IntN(3)/2))
				e := model.Entry{Timestamp: at + i*int64(time.Minute) + int64(pod), Line: line}
				if rng.IntN(5) == 0 {
					e.Line, e.Metadata = "state="+where, []model.Pair{{Name: "request", Value: id}}
				}
				entries = append(entries, refeval.Entry{Stream: stream, Entry: e})
				m.ids[where] = append(m.ids[where], id)
				if where == "unflushed" || where == "replicas" {
					m.memory.Add(stream, e)
				}
			}
			if where != "unflushed" {
				chunks = append(chunks, entries)
			}
			if where == "replicas" && len(entries) > 1 {
				chunks = append(chunks, entries[1:])
			}
			if where != "deleted" {
				m.visible = append(m.visible, entries...)
			}
		}
	}
	slices.SortFunc(m.visible, func(a, b refeval.Entry) int { return cmp.Compare(a.Timestamp, b.Timestamp) })
	m.ids["absent"] = []string{fmt.Sprintf("b%031x", rng.Uint64())}
	m.ids["shared"] = []string{sharedID}

	m.described = newFlushed(t, rng.IntN(2) == 0, chunks)
	var parts [4][]model.ChunkRef
	for _, ref := range m.refs {
		for range (rng.IntN(20) + 9) / 10 { // A chunk may be in several bundles, or in none.
			part := rng.IntN(2) + 2*min(1, int((ref.From-midnight/1e6)/150e3))
			parts[part] = append(parts[part], ref)
		}
	}
	if rng.IntN(4) > 0 { // Otherwise the bundle of the flush has all chunks.
		require.NoError(t, m.List(m.ctx, skipstore.BundlePrefix, func(o objstore.ObjectInfo) error {
			return m.Delete(m.ctx, o.Key)
		}))
	}
	for part, refs := range parts {
		m.bundle(1+part, refs...)
	}

	overrides, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)
	cfg := deletes.DefaultConfig
	cfg.Directory = t.TempDir()
	m.requests, err = deletes.New(cfg, deletes.Deps{Bucket: objstoretest.NewMemory(), Limits: overrides})
	require.NoError(t, err)
	require.NoError(t, m.requests.Refresh(m.ctx))
	const deleted = `{pod=~".*0"} |= "state=deleted"`
	request := deletes.Params{Query: deleted, Start: midnight, End: midnight + int64(podsSpan)}
	_, err = m.requests.Add(m.ctx, "acme", request)
	require.NoError(t, err)
	return m
}

// restart opens the store with nothing in memory, and returns it together with the unflushed lines.
func (m *manyPods) restart() logql.Queryable {
	m.open()
	m.store.SkipIndexes().SiftFrom(1)
	return deletes.QueryFilter(fanout.Union(m.memory, m.store), m.requests.Filters)
}

func TestIDsOfManyStreamsAgainstPlain(t *testing.T) {
	const counter = "chunk: skipped by the ID table"
	const pods = 2200 // Fewer streams are not sifted.
	before := shortcut.Counts()[counter]
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 3) {
		rng := rand.New(rand.NewPCG(seed, 3))
		m := newManyPods(t, rng, pods)
		source := m.restart()
		for i := range 3 * len(m.ids) {
			where := []string{"stored", "absent", "unflushed", "deleted", "replicas", "shared"}[i%len(m.ids)]
			id := func() string { return m.ids[where][rng.IntN(len(m.ids[where]))] }
			stages := []string{
				fmt.Sprintf(`|= %q`, id()),
				fmt.Sprintf(`|= %q or %q`, id(), id()),
				fmt.Sprintf(`|= %q | app!="app1"`, id()),
				fmt.Sprintf(`| logfmt | request=%q`, id()),
				fmt.Sprintf(`| __search__=~"? %s"`, id()),
			}
			form := []string{"%s", "sum by (app) (count_over_time(%s [1m]))"}[rng.IntN(2)]
			p := difftest.Params{Start: midnight, End: midnight + int64(podsSpan), Step: time.Minute}
			p.Text = fmt.Sprintf(form, `{app=~".+"} `+stages[rng.IntN(len(stages))])
			p.Limit, p.Direction = []int{0, 5}[rng.IntN(2)], model.Backward
			var err error
			p.Expr, err = syntax.Parse(p.Text)
			require.NoError(t, err)
			diff := difftest.Diff(m.visible, p, func(p difftest.Params) (engine.Value, error) {
				res, err := new(engine.Engine).Run(m.ctx, source, p.Request(), engine.Limits{})
				return res.Value, err
			})
			require.Empty(t, diff, "the answer differs from the lines: PLAIN_SEED=%d: %s: %s", seed, where, p.Text)
			if rng.IntN(5) == 0 {
				source = m.restart()
			}
		}
	}
	require.Greater(t, shortcut.Counts()[counter], before+5*pods)
}
