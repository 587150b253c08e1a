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
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/mapped"
	"logstore/pkg/cluster/remotequery"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/digest"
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
	slices  map[labels.Labels]digest.Slices
	// beforeRead is called before a chunk is read by its block index. It may be nil.
	beforeRead func()
}

// sizedMemoryChunk is a memoryChunk that knows its size, as the chunks of an ingester do.
type sizedMemoryChunk struct {
	logql.ReplicaChunk
	size   int
	digest logql.Digest
	stream labels.Labels
	memory *heldStreams
}

func (c sizedMemoryChunk) Replica() logql.ReplicaChunk { return c }

func (c sizedMemoryChunk) Digest() logql.Digest { return c.digest }

func (c sizedMemoryChunk) Slices(first, last int64) digest.Slices {
	return c.memory.slices[c.stream].Overlapping(first, last)
}

// BlockIndex has the columns of the entries that the memory holds by now.
func (c sizedMemoryChunk) BlockIndex(context.Context, *mapped.Pins, skipindex.Parts) (logql.BlockIndex, error) {
	if c.memory.beforeRead != nil {
		c.memory.beforeRead()
	}
	index, batch := &memoryChunk{chunk: c.memory.streams[c.stream]}, chunk.GetBatch()
	defer chunk.PutBatch(batch)
	for i := range index.chunk.Blocks {
		if err := cmp.Or(batch.Decompress(&index.chunk.Blocks[i]), batch.Decode()); err != nil {
			return nil, err
		}
		index.blocks = append(index.blocks, logql.DescribeColumns(batch, 16<<10))
	}
	return index, nil
}

func (c sizedMemoryChunk) Sizes(kind logql.SizeKind) logql.Sizes {
	if kind == logql.MemorySize {
		return logql.Sizes{Bytes: int64(c.size), Accuracy: logql.Estimated}
	}
	return logql.Sizes{}
}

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
		sum, bytes := h.slices[stream].Overlapping(sel.Interval.Start, sel.Interval.End-1).Total()
		d := logql.Digest{Group: labels.StableHash(stream), Sum: sum, Bytes: bytes}
		held := sizedMemoryChunk{p, c.Bytes(), d, stream, h}
		found = append(found, logql.Stream{Labels: stream, Chunks: []logql.LazyChunk{held}})
	}
	return found, nil
}

// hold returns a memory with entries, in blocks of cut entries.
func hold(t *testing.T, entries []refeval.Entry, cut int) *heldStreams {
	builders := map[labels.Labels]*chunk.Builder{}
	sliced := map[labels.Labels]digest.Slices{}
	for _, e := range entries {
		var err error
		batch := chunk.AppendEntryWithMetadata(nil, e.Timestamp, []byte(e.Line), e.Metadata)
		sliced[e.Stream], err = sliced[e.Stream].WithBatch(batch, true, new([]model.Pair))
		require.NoError(t, err)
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
	h := &heldStreams{streams: map[labels.Labels]*chunk.Chunk{}, slices: sliced}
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
	// metrics has the calls of all members.
	metrics *prometheus.Registry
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
	c, logger := &calledMembers{metrics: prometheus.NewRegistry()}, slog.New(slog.DiscardHandler)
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
		s, err := rpc.NewServer(cfg, prometheus.NewRegistry())
		require.NoError(t, err)
		remotequery.Serve(s, remotequery.Source{Logs: memory})
		running.Go(func() { _ = s.Serve(t.Context(), countingListener{listeners[c.addrs[i]], &c.sent}) })
	}
	pool, err := rpc.NewPool(cfg, "", nil, c.metrics, logger)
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

	calls := c.fetches(t)
	require.Positive(t, calls)
	all[0].Interval.Start += int64(time.Minute)
	require.Equal(t, shares, c.members[0].Shares(ctx, all, c.addrs, false))
	require.Equal(t, calls, c.fetches(t), "the next refresh asks for no sizes")

	for _, test := range []struct {
		stages string
		src    logql.Queryable
		want   float64
	}{
		{`|= "bad=true"`, c.members[0], streams * errorsEach},
		{`| logfmt | bad="true"`, c.members[0], streams * errorsEach},
		{``, inShares{cluster: c, shares: shares}, streams * lines},
		{`|= "bad"`, inShares{cluster: c, shares: shares}, streams * lines},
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

func TestAStreamGoesToAMemberThatLacksLittleOfIt(t *testing.T) {
	const behind, restarted, absent, busy = 1, 2, 3, 4
	shares := divide([]string{"", "peer"}, map[string]remotequery.StreamSizes{
		"":     {behind: 95 << 10, restarted: 60 << 10, busy: 9 << 20},
		"peer": {behind: 100 << 10, restarted: 100 << 10, absent: 100, busy: 10 << 20},
	}, false)
	require.Equal(t, []uint32{restarted, absent, busy}, shares["peer"].Hashes)
}

func TestRecentSharesExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		recent := newRecentShares()
		recent.put(1, nil)
		_, ok := recent.get(1)
		require.True(t, ok)
		time.Sleep(sharesLifetime)
		_, ok = recent.get(1)
		require.False(t, ok)
	})
}
