package fanout

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/shortcut"
	"logstore/pkg/cluster/remotequery"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// storedStreams is a bucket with one chunk for each stream.
type storedStreams struct{ *heldStreams }

type storedChunk struct {
	logql.Unindexed
	content *chunk.Chunk
	ref     model.ChunkRef
}

func (s *storedStreams) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	streams, err := s.heldStreams.Select(ctx, sel)
	for _, stream := range streams {
		c := s.streams[stream.Labels]
		sum, _ := s.slices[stream.Labels].Total()
		ref := model.ChunkRef{Fingerprint: stream.Labels.Hash(), From: c.From, Through: c.Through}
		ref.Checksum = uint32(sum)
		stream.Chunks[0] = &storedChunk{content: c, ref: ref}
	}
	return streams, err
}

func (c *storedChunk) Key() string                 { return schema.ContentKey(c.ref) }
func (c *storedChunk) Identity() logql.Identity    { return logql.StoredIdentity(&c.ref, "") }
func (c *storedChunk) Bounds() (first, last int64) { return c.ref.Bounds() }

func (c *storedChunk) Open(context.Context) (*chunk.Chunk, error) { return c.content, nil }

// drawReplicas gives the entries of each stream to two of three members. The replicas are equal, or one is behind, or
// each lacks entries that the other has, or the third member has stood in for one. Two sets of chunks in the bucket
// repeat the entries of some time, and are alone in having a few of them.
func drawReplicas(r refeval.Random, entries []refeval.Entry) (held [3][]refeval.Entry, stored [2][]refeval.Entry) {
	type fate struct {
		first, kind int
		down        model.Interval
		stored      [2]model.Interval
	}
	someTime := func() model.Interval {
		a, b := entries[r.IntN(len(entries))].Timestamp, entries[r.IntN(len(entries))].Timestamp
		return model.Interval{Start: min(a, b), End: max(a, b)}
	}
	fates, behind := map[labels.Labels]fate{}, len(entries)-r.IntN(40)
	for i, e := range entries {
		f, known := fates[e.Stream]
		if !known {
			f = fate{first: r.IntN(3), kind: r.IntN(4), down: someTime()}
			if r.IntN(2) == 0 {
				f.stored = [2]model.Interval{someTime(), someTime()}
			}
			fates[e.Stream] = f
		}
		isStored := false
		for k, span := range f.stored {
			if span.Contains(e.Timestamp) && r.IntN(10) > 0 {
				stored[k], isStored = append(stored[k], e), true
			}
		}
		holders := []int{0, 1}
		switch {
		case isStored && r.IntN(10) == 0:
			holders = nil
		case f.kind == 1 && i >= behind:
			holders = []int{f.first % 2}
		case f.kind == 2 && r.IntN(4) == 0:
			holders = []int{r.IntN(2)}
		case f.kind == 3 && f.down.Contains(e.Timestamp):
			holders = []int{1, 2}
		}
		for _, k := range holders {
			held[(f.first+k)%3] = append(held[(f.first+k)%3], e)
		}
	}
	return held, stored
}

// TestDivergedReplicasAgainstPlain compares queries of members that send matches and slices, with and without shares,
// to the reference evaluator.
func TestDivergedReplicasAgainstPlain(t *testing.T) {
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			const span, begin = time.Hour, int64(1_700_000_000e9)
			r := refeval.NewRandom(seed).WithSearches()
			entries, cut := r.MoveLabels(r.Entries(200+r.IntN(400), begin, span)), 5+r.IntN(100)
			held, stored := drawReplicas(r, entries)
			memories := []*heldStreams{hold(t, held[0], cut), hold(t, held[1], cut), hold(t, held[2], cut)}
			bucket := Union(
				&storedStreams{heldStreams: hold(t, stored[0], cut)},
				&storedStreams{heldStreams: hold(t, stored[1], cut)},
			)
			c, sizes := startMembers(t, memories), map[string]remotequery.StreamSizes{}
			order := []string{"", c.addrs[1], c.addrs[2]}
			for i, addr := range order {
				sizes[addr], _ = remotequery.SizesOf(t.Context(), memories[i], logql.Selection{})
			}
			ofReader := map[string]remotequery.StreamSizes{c.addrs[0]: sizes[""], c.addrs[1]: sizes[c.addrs[1]]}
			readerShares := divide([]string{"", c.addrs[0], c.addrs[1]}, ofReader, true)
			sources := []logql.Queryable{
				c.members[0],
				c.reader,
				inShares{cluster: c, shares: divide(order, sizes, seed%2 == 0)},
				inShares{cluster: c, shares: readerShares, asked: c.reader},
			}
			for i := range 40 {
				p, err := difftest.RandomParams(r, begin, span)
				require.NoError(t, err, p.Text)
				diff := difftest.Diff(entries, p, func(p difftest.Params) (engine.Value, error) {
					return evaluate(t, Union(sources[i%len(sources)], bucket), p)
				})
				require.Empty(t, diff, "PLAIN_SEED=%d: %s", seed, p.Text)
			}
		})
	}
}

const pods = 10

// podLines returns a line of each pod for each second from first up to end.
func podLines(first, end int) (entries []refeval.Entry) {
	for pod := range pods {
		stream := labels.FromStrings("app", "shop", "pod", strconv.Itoa(pod))
		for i := first; i < end; i++ {
			line := fmt.Sprintf("n=%d text=%s", i, strings.Repeat("x", 500))
			entry := model.Entry{Timestamp: int64(i+1) * 1e9, Line: line}
			entries = append(entries, refeval.Entry{Stream: stream, Entry: entry})
		}
	}
	return entries
}

// linesOfAPod returns the mean number of lines.
func linesOfAPod(t *testing.T, src logql.Queryable) float64 {
	expr, err := syntax.Parse(`avg(count_over_time({app="shop"}[1h]))`)
	require.NoError(t, err)
	at := int64(time.Hour)
	value, err := evaluate(t, src, difftest.Params{Expr: expr, Instant: true, Start: at, End: at})
	require.NoError(t, err)
	return value.(engine.Vector)[0].Points[0].V
}

func mergedBlocks() int { return shortcut.Counts()["block: planned as merge"] }

// fetches returns the number of calls other than select.
func (c *calledMembers) fetches(t *testing.T) (calls int) {
	families, err := c.metrics.Gather()
	require.NoError(t, err)
	for _, family := range families {
		for _, m := range family.GetMetric() {
			isCall := family.GetName() == "loki_ingester_client_request_duration_seconds"
			if isCall && slices.Contains([]string{"open", "other"}, m.GetLabel()[0].GetValue()) {
				calls += int(m.GetHistogram().GetSampleCount())
			}
		}
	}
	return calls
}

// The first member has missed ten seconds, for which the third one has stood in.
func TestReplicasCostOnlyWhatDiffers(t *testing.T) {
	require.Contains(t, shortcut.Counts(), "block: planned as merge")
	const lines, logged = 600, pods * 600 * 500
	c := startMembers(t, []*heldStreams{
		hold(t, slices.Concat(podLines(0, 300), podLines(310, lines)), 1000),
		hold(t, podLines(0, lines), 1000),
		hold(t, podLines(300, 310), 1000),
	})
	for _, member := range c.members[:2] {
		for _, want := range []struct{ calls, bytes int }{{2, logged / 8}, {0, logged / 200}} {
			calls, sent, merged := c.fetches(t), c.sent.Load(), mergedBlocks()
			require.EqualValues(t, lines, linesOfAPod(t, member))
			require.Equal(t, want.calls, c.fetches(t)-calls)
			require.Less(t, int(c.sent.Load()-sent), want.bytes)
			require.Equal(t, merged, mergedBlocks())
		}
	}
}

// A line arrives between the sums and the read. If the difference were cached under these sums, a later chunk with the
// same sums would lose the line, or get it back after its deletion.
func TestDifferenceOfAGrownSliceIsNotCached(t *testing.T) {
	all, without := podLines(0, 9), func(a, b int) []refeval.Entry {
		return slices.Concat(podLines(0, a), podLines(b, 9))
	}
	for grows, held := range [][2][]refeval.Entry{{without(1, 2), all}, {without(1, 3), without(1, 2)}} {
		memories := []*heldStreams{hold(t, held[0], 100), hold(t, held[1], 100)}
		growing, grown := memories[grows], hold(t, all, 100)
		streams, sliced := growing.streams, growing.slices
		growing.beforeRead = sync.OnceFunc(func() { growing.streams, growing.slices = grown.streams, grown.slices })
		c := startMembers(t, memories)
		require.EqualValues(t, 9, linesOfAPod(t, c.members[0]))

		growing.streams, growing.slices = streams, sliced
		require.EqualValues(t, len(held[1])/pods, linesOfAPod(t, c.members[0]))
	}
}

// This member has begun in the middle of a timestamp.
func TestDifferencesKeepTheOrderOfTies(t *testing.T) {
	var entries []refeval.Entry
	for i, line := range strings.Split("z y x w v u t s", " ") {
		entry := model.Entry{Timestamp: int64(1+i/3) * 1e9, Line: line}
		entries = append(entries, refeval.Entry{Stream: labels.FromStrings("app", "shop"), Entry: entry})
	}
	expr, err := syntax.Parse(`{app="shop"}`)
	require.NoError(t, err)
	for _, own := range [][]refeval.Entry{entries[4:], entries[4:7], entries[:4]} {
		c := startMembers(t, []*heldStreams{hold(t, own, 100), hold(t, entries, 100)})
		p := difftest.Params{Expr: expr, End: int64(time.Hour), Limit: 100, Direction: model.Forward}
		value, err := evaluate(t, c.members[0], p)
		require.NoError(t, err)
		var lines []string
		for _, e := range value.(engine.Streams)[0].Entries {
			lines = append(lines, e.Line)
		}
		require.Equal(t, "zyxwvuts", strings.Join(lines, ""))
	}
}
