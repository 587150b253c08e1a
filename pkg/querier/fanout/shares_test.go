package fanout

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/cluster/remotequery"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/ring"
)

// heldStreams is the memory of a member, with one chunk for each stream.
type heldStreams struct {
	logql.Queryable
	streams map[labels.Labels]*chunk.Chunk
	digests map[labels.Labels]uint64
}

// sizedMemoryChunk is a memoryChunk that knows its size, as the chunks of an ingester do.
type sizedMemoryChunk struct {
	logql.ReplicaChunk
	size   int
	digest uint64
}

func (c sizedMemoryChunk) Digest() uint64 { return c.digest }

func (c sizedMemoryChunk) Size() int { return c.size }

func (h *heldStreams) Select(_ context.Context, sel logql.Selection) (found []logql.Stream, _ error) {
	for stream, c := range h.streams {
		if slices.ContainsFunc(sel.Matchers, func(m *labels.Matcher) bool { return !m.Matches(stream.Get(m.Name)) }) {
			continue
		}
		p := &memoryChunk{chunk: c}
		for i := range c.Blocks {
			b := &c.Blocks[i]
			p.blocks = append(p.blocks, skipindex.Block{MinTime: b.MinTime, MaxTime: b.MaxTime, Entries: b.Entries})
		}
		held := sizedMemoryChunk{p, c.Bytes(), h.digests[stream]}
		found = append(found, logql.Stream{Labels: stream, Chunks: []logql.LazyChunk{held}})
	}
	return found, nil
}

// hold returns a memory with entries, in blocks of cut entries.
func hold(t *testing.T, entries []refeval.Entry, cut int) *heldStreams {
	builders := map[labels.Labels]*chunk.Builder{}
	digests := map[labels.Labels]uint64{}
	for _, e := range entries {
		digests[e.Stream] += xxhash.Sum64String(fmt.Sprint(e))
		b := builders[e.Stream]
		if b == nil {
			b = chunk.NewBuilder(chunk.Version4)
			builders[e.Stream] = b
		}
		require.NoError(t, b.Append(e.Timestamp, []byte(e.Line), e.Metadata))
		if b.HeadEntries() == cut {
			index, raw, _ := b.Cut()
			sealed, err := chunk.Seal(raw, compress.Snappy)
			require.NoError(t, err)
			b.Replace(index, sealed)
		}
	}
	h := &heldStreams{streams: map[labels.Labels]*chunk.Chunk{}, digests: digests}
	for stream, b := range builders {
		h.streams[stream] = b.Chunk()
	}
	return h
}

// calledMembers are members that call each other through sockets.
type calledMembers struct {
	addrs   []string
	members []*Members
	// reader holds no lines.
	reader *Members
	// sent counts the bytes of all responses.
	sent atomic.Int64
}

type countingListener struct {
	net.Listener
	sent *atomic.Int64
}

func (l countingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return countingConn{conn, l.sent}, err
}

type countingConn struct {
	net.Conn
	sent *atomic.Int64
}

func (c countingConn) Write(b []byte) (int, error) {
	c.sent.Add(int64(len(b)))
	return c.Conn.Write(b)
}

// patientRemote waits for the sizes of streams beyond sizesTimeout, so that a busy machine costs no member its share.
type patientRemote struct{ *remotequery.Querier }

func (r patientRemote) StreamSizes(ctx context.Context, sel logql.Selection) (remotequery.StreamSizes, error) {
	return r.Querier.StreamSizes(context.WithoutCancel(ctx), sel)
}

func startMembers(t *testing.T, memories []*heldStreams) *calledMembers {
	c, logger := &calledMembers{}, slog.New(slog.DiscardHandler)
	cfg := rpc.DefaultConfig
	cfg.Server.Grace = time.Millisecond
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	listeners := map[string]net.Listener{}
	for range memories {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		listeners[l.Addr().String()] = l
	}
	c.addrs = slices.Sorted(maps.Keys(listeners)) // Shares prefer the first address.
	for i, memory := range memories {
		s, err := rpc.NewServer(cfg, prometheus.NewRegistry(), logger)
		require.NoError(t, err)
		remotequery.Serve(s, remotequery.Source{Logs: memory})
		running.Go(func() { _ = s.Serve(t.Context(), countingListener{listeners[c.addrs[i]], &c.sent}) })
	}
	pool, err := rpc.NewPool(cfg, "", nil, prometheus.NewRegistry(), logger)
	require.NoError(t, err)
	running.Go(func() { _ = pool.Run(t.Context(), func() []string { return c.addrs }) })
	for self := range len(memories) + 1 {
		var memory logql.Queryable
		if self < len(memories) {
			memory = memories[self]
		}
		readable := func(dst []ring.Member) []ring.Member {
			for i, addr := range c.addrs {
				dst = append(dst, ring.Member{ID: strconv.Itoa(i), Addr: addr, Self: i == self, Healthy: true})
			}
			return dst
		}
		c.members = append(c.members, NewMembers(MembersDeps{
			Own: memory,
			Remote: func(m ring.Member) logql.Queryable {
				return patientRemote{remotequery.New(m.Addr, remotequery.Deps{Pool: pool})}
			},
			Readable:   readable,
			PeerState:  func(context.Context, string) rpc.PeerState { return rpc.Up },
			Ledger:     cmp.Or(ledgerOf(readable), readerLedgerOf(readable)),
			Logger:     logger,
			Registerer: prometheus.NewRegistry(),
		}))
	}
	c.members, c.reader = c.members[:len(memories)], c.members[len(memories)]
	return c
}

// inShares reads each share as its member does.
type inShares struct {
	logql.Queryable
	cluster *calledMembers
	shares  map[string]*logql.Share
	// asked has the share "".
	asked *Members
}

func (s inShares) Select(ctx context.Context, sel logql.Selection) (all []logql.Stream, _ error) {
	for addr, share := range s.shares {
		sel.Share = share
		member := cmp.Or(s.asked, s.cluster.members[0])
		if addr != "" {
			member = s.cluster.members[slices.Index(s.cluster.addrs, addr)]
		}
		streams, err := member.Select(ctx, sel)
		if err != nil {
			return nil, err
		}
		all = append(all, share.Keep(streams)...)
	}
	return all, nil
}

func evaluate(t *testing.T, src logql.Queryable, p difftest.Params) (engine.Value, error) {
	ctx, cancel := context.WithCancel(tenant.Inject(t.Context(), "t"))
	defer cancel()
	ctx = logql.WithFetchStats(ctx, &logql.FetchStats{})
	res, err := new(engine.Engine).Run(ctx, src, p.Request(), engine.Limits{})
	return res.Value, err
}

// drawReplicas gives the entries of each stream to two of three members. The replicas are equal, or one is behind, or
// each lacks entries that the other has.
func drawReplicas(r refeval.Random, entries []refeval.Entry) (held [3][]refeval.Entry) {
	type fate struct{ first, kind int }
	fates, behind := map[labels.Labels]fate{}, len(entries)-r.IntN(40)
	for i, e := range entries {
		f, known := fates[e.Stream]
		if !known {
			f = fate{first: r.IntN(3), kind: r.IntN(3)}
			fates[e.Stream] = f
		}
		lacking := -1
		switch {
		case f.kind == 1 && i >= behind:
			lacking = f.first % 2
		case f.kind == 2:
			lacking = r.IntN(8)
		}
		for replica := range 2 {
			if member := (f.first + replica) % 3; replica != lacking {
				held[member] = append(held[member], e)
			}
		}
	}
	return held
}

// TestDivergedReplicasAgainstPlain compares queries of members that send matches, with and without shares, to the
// reference evaluator.
func TestDivergedReplicasAgainstPlain(t *testing.T) {
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			const span, begin = time.Hour, int64(1_700_000_000e9)
			r := refeval.NewRandom(seed).WithSearches()
			entries, cut := r.MoveLabels(r.Entries(200+r.IntN(400), begin, span)), 5+r.IntN(100)
			var memories []*heldStreams
			for _, held := range drawReplicas(r, entries) {
				memories = append(memories, hold(t, held, cut))
			}
			c, sizes := startMembers(t, memories), map[string]remotequery.StreamSizes{}
			for i, addr := range []string{"", c.addrs[1], c.addrs[2]} {
				sizes[addr], _ = remotequery.SizesOf(t.Context(), memories[i], logql.Selection{})
			}
			owned := slices.Sorted(maps.Keys(sizes[""]))
			ofReader := map[string]remotequery.StreamSizes{
				"":         nil,
				c.addrs[0]: sizes[""],
				c.addrs[1]: sizes[c.addrs[1]],
			}
			sources := []logql.Queryable{
				c.members[0],
				inShares{cluster: c, shares: divide(sizes, seed%2 == 0)},
				inShares{cluster: c, shares: divideInTwo(owned, c.addrs[1])},
				inShares{cluster: c, shares: divide(ofReader, true), asked: c.reader},
			}
			for i := range 40 {
				p, err := difftest.RandomParams(r, begin, span)
				require.NoError(t, err, p.Text)
				diff := difftest.Diff(entries, p, func(p difftest.Params) (engine.Value, error) {
					return evaluate(t, sources[i%len(sources)], p)
				})
				require.Empty(t, diff, "PLAIN_SEED=%d: %s", seed, p.Text)
			}
		})
	}
}

// TestEqualReplicasSendNothing has two members with the same streams, of which one differs in its last entry.
func TestEqualReplicasSendNothing(t *testing.T) {
	var held [2][]refeval.Entry
	for pod := range 20 {
		stream := labels.FromStrings("app", "shop", "pod", strconv.Itoa(pod))
		for member := range held {
			held[member] = append(held[member], refeval.Entry{Stream: stream, Entry: model.Entry{Line: "started"}})
		}
	}
	held[1][7].Line = "stopped"
	c := startMembers(t, []*heldStreams{hold(t, held[0], 10), hold(t, held[1], 10)})
	ctx, cancel := context.WithCancel(logql.WithFetchStats(tenant.Inject(t.Context(), "t"), &logql.FetchStats{}))
	defer cancel()
	streams, err := c.members[0].Select(ctx, logql.Selection{Interval: model.Interval{End: 1}})
	require.NoError(t, err)
	require.Len(t, streams, 20)
	for _, s := range streams {
		_, isOwn := s.Chunks[0].(sizedMemoryChunk)
		if s.Labels.Get("pod") == "7" {
			require.ElementsMatch(t, []string{"started", "stopped"}, linesOf(t, s.Chunks))
		} else {
			require.True(t, isOwn && len(s.Chunks) == 1, s.Labels)
		}
	}
}

// TestMembersSendAnswers counts the bytes of queries over streams whose other replica lacks the last entry.
func TestMembersSendAnswers(t *testing.T) {
	const streams, lines, errorsEach = 30, 400, 2
	var held [3][]refeval.Entry
	logged := 0
	for pod := range streams {
		stream := labels.FromStrings("app", "shop", "pod", strconv.Itoa(pod))
		for i := range lines {
			line := fmt.Sprintf("bad=%t n=%d text=%s", i < errorsEach, i, strings.Repeat("x", 100))
			e := refeval.Entry{Stream: stream, Entry: model.Entry{Timestamp: int64(i+1) * 1e9, Line: line}}
			logged += len(line)
			first, second := min(pod%3, (pod+1)%3), max(pod%3, (pod+1)%3)
			if held[first] = append(held[first], e); i < lines-1 {
				held[second] = append(held[second], e)
			}
		}
	}
	c := startMembers(t, []*heldStreams{hold(t, held[0], 1000), hold(t, held[1], 1000), hold(t, held[2], 1000)})
	all := []logql.Selection{{Interval: model.Interval{End: int64(time.Hour)}}}
	shares := c.members[0].Shares(tenant.Inject(t.Context(), "t"), all, c.addrs, false)
	require.Len(t, shares, 2, "one other member has all that the first one lacks")
	ctx := tenant.Inject(t.Context(), "t")
	require.Nil(t, c.members[0].Shares(ctx, all, c.addrs[:1], false), "no peer may run a part")
	require.Len(t, c.members[0].Shares(ctx, all, nil, false), 1, "a reader would copy the lines of this member")
	require.Len(t, c.members[0].Shares(ctx, all, c.addrs, true), 3)
	ofReader := c.reader.Shares(ctx, all, c.addrs, false)
	require.Len(t, ofReader, 3)

	// With the ring, the sizes are asked for only if it may be wrong about what the members hold.
	deps := &c.members[0].deps
	deps.NonReplicas, deps.Owns = func() int { return 1 }, func(string, uint64) bool { return true }
	byRing := c.members[0].Shares(ctx, all, c.addrs, false)
	require.True(t, byRing[c.addrs[1]].Rest)
	deps.Owns = func(_ string, stream uint64) bool { return stream%2 == 0 }
	require.Equal(t, shares, c.members[0].Shares(ctx, all, c.addrs, false), "this member has stood in for another")

	for _, test := range []struct {
		stages string
		src    logql.Queryable
		want   float64
	}{
		{`|= "bad=true"`, c.members[0], streams * errorsEach},
		{`| logfmt | bad="true"`, c.members[0], streams * errorsEach},
		{``, inShares{cluster: c, shares: shares}, streams * lines},
		{`|= "bad"`, inShares{cluster: c, shares: shares}, streams * lines},
		{``, inShares{cluster: c, shares: byRing}, streams * lines},
		{``, inShares{cluster: c, shares: ofReader, asked: c.reader}, streams * lines},
	} {
		expr, err := syntax.Parse(`sum(count_over_time({app="shop"} ` + test.stages + ` [1h]))`)
		require.NoError(t, err)
		before, at := c.sent.Load(), int64(time.Hour)
		value, err := evaluate(t, test.src, difftest.Params{Expr: expr, Instant: true, Start: at, End: at})
		require.NoError(t, err)
		require.Equal(t, test.want, value.(engine.Vector)[0].Points[0].V, test.stages)
		require.Less(t, c.sent.Load()-before, int64(logged/30), test.stages)
	}
}

func TestNewcomers(t *testing.T) {
	joined := func(ago ...time.Duration) (members []ring.Member) {
		for _, d := range ago {
			members = append(members, ring.Member{Registered: time.Now().Add(-d)})
		}
		return members
	}
	require.False(t, hasNewcomer(joined(time.Second, 20*time.Second)))
	require.True(t, hasNewcomer(joined(24*time.Hour, time.Hour, 24*time.Hour)))
	require.False(t, hasNewcomer(joined(24*time.Hour, 3*time.Hour)))
}
