package ingester

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/format/schema"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

const hour = int64(time.Hour)

// noon is the current time in these tests.
const noon = 1000*day + 12*hour

// lateCase is an order in which late entries arrive: pushes to the same stream.
type lateCase struct {
	name   string
	pushes [][]wire.PushEntry
	// objects is the maximum number of chunks that they may take.
	objects int
}

func lateCases() []lateCase {
	long := strings.Repeat("x", 200)
	line := func(ts int64) wire.PushEntry { return at(ts, fmt.Sprintf("%d %s", ts, long)) }
	var outage, backwards, turns, upwards, files lateCase
	outage = lateCase{name: "one client is live, another catches up after an outage", objects: 2}
	for k := range int64(300) {
		outage.pushes = append(outage.pushes, []wire.PushEntry{line(noon + k*int64(time.Second))}, []wire.PushEntry{line(noon - 6*hour + k*int64(time.Minute)/2)})
	}
	backwards = lateCase{name: "a week of hourly files, newest first", objects: 2 + 7}
	for h := range int64(7 * 24) {
		for m := range int64(6) {
			backwards.pushes = append(backwards.pushes, []wire.PushEntry{line(noon - h*hour + m*int64(time.Minute)), line(noon - h*hour + (m*10+6)*int64(time.Minute))})
		}
	}
	turns = lateCase{name: "files of a week read at the same time", objects: 8}
	for k := range int64(100) {
		for d := range int64(8) {
			turns.pushes = append(turns.pushes, []wire.PushEntry{line(noon - d*day + k*int64(time.Minute))})
		}
	}
	upwards = lateCase{name: "the same, the oldest first", objects: 8}
	for k := range int64(100) {
		for d := int64(7); d >= 0; d-- {
			upwards.pushes = append(upwards.pushes, []wire.PushEntry{line(noon - d*day + k*int64(time.Minute))})
		}
	}
	files = lateCase{name: "one push has lines of all times in any order", objects: 9}
	r := rand.New(rand.NewPCG(5, 6))
	one := []wire.PushEntry{line(noon)}
	for range 500 {
		one = append(one, line(noon-r.Int64N(7*day)))
	}
	files.pushes = [][]wire.PushEntry{{line(noon + 1)}, one}
	return []lateCase{outage, backwards, turns, upwards, files}
}

// TestLateEntries checks that queries find every late entry, also after a restart, and that late entries are stored in few
// chunks, each of at most a day.
func TestLateEntries(t *testing.T) {
	for _, c := range testshort.Cases(lateCases()) {
		for _, how := range []string{"", "crash", "small heads", "encoded before"} {
			t.Run(c.name+", "+how, func(t *testing.T) {
				t.Parallel()
				store, cfg := newMemStore(), testConfig(t.TempDir())
				if how == "small heads" { // so that chunks are moved into pages
					cfg.HeadLimit, cfg.WALSegmentSize = 8<<10, 16<<10
				}
				n := start(t, cfg, store, nil)
				var want []entry
				for k, entries := range c.pushes {
					s := []writeapi.Stream{app("a", entries...)}
					if how == "encoded before" {
						new(writeapi.Memory).Encode(s)
					}
					n.push("t", s...)
					want = append(want, expect("t", s...)...)
					if how == "small heads" && k%50 == 1 {
						n.truncator.checkpoint(t.Context(), n.logs.data.Segment()+1)
						n.truncator.truncate()
					}
				}
				require.Equal(t, sorted(want), sorted(inMemory(t, n.Ingester, "t")))
				if how == "crash" || how == "small heads" {
					n.end()
					n = start(t, cfg, store, nil)
					require.Equal(t, want, sorted(inMemory(t, n.Ingester, "t")))
				}
				require.Zero(t, store.count(), "nothing is flushed for being late")
				require.NoError(t, n.FlushWait(t.Context()))
				require.Equal(t, want, sorted(store.all(t)))
				require.LessOrEqual(t, store.count(), c.objects)
				for ref := range store.rows {
					require.Equal(t, schema.Fingerprint(store.rows[ref]), ref.Fingerprint)
					require.LessOrEqual(t, ref.Through-ref.From, day/int64(time.Millisecond))
				}
				n.end()
				require.Zero(t, n.memory.used.Load())
				require.Zero(t, n.streams.unflushedChunks.Load())
			})
		}
	}
}

// TestLateEntriesWithinTheOpenChunk checks that such entries need no chunk of their own.
func TestLateEntriesWithinTheOpenChunk(t *testing.T) {
	store := newMemStore()
	n := start(t, testConfig(t.TempDir()), store, nil)
	defer n.end()
	for _, ago := range []int64{5, 3, 0, 4, 2} {
		n.push("t", app("a", at(noon-ago*hour, fmt.Sprint(ago))))
	}
	require.NoError(t, n.FlushWait(t.Context()))
	require.Equal(t, 1, store.count())
	require.InDelta(t, 2, value(t, n, "logstore_ingester_late_entries_total"), 0)
}

// TestLateChunksAreBounded has a client catch up with more days at a time than there may be open chunks.
func TestLateChunksAreBounded(t *testing.T) {
	store := newMemStore()
	n := start(t, testConfig(t.TempDir()), store, nil)
	defer n.end()
	n.push("t", app("a", at(noon, "newest")))
	for d := range int64(3 * maxLateChunks) {
		n.push("t", app("a", at(noon-(d+1)*day, "late")))
	}
	open := 0
	n.streams.eachChunk(func(p *memChunk) {
		if p.state == chunkOpen {
			open++
		}
	})
	require.Equal(t, 1+maxLateChunks, open)
	require.InDelta(t, 3*maxLateChunks, value(t, n, "logstore_ingester_late_entries_total"), 0)
	require.NoError(t, n.FlushWait(t.Context()))
	require.Len(t, store.all(t), 1+3*maxLateChunks)
}

// TestLateEntriesCountAsMemory has many streams with late entries of many days. They are flushed early, like others, and not
// rejected.
func TestLateEntriesCountAsMemory(t *testing.T) {
	cfg, store := testConfig(t.TempDir()), newMemStore()
	cfg.MemoryLimit, cfg.HeadLimit = 8<<20, 1<<20
	n := start(t, cfg, store, nil)
	defer n.end()
	const streams = 1000
	days := testshort.Rounds(12)
	for d := range int64(days) {
		for s := 0; s < streams; s += 100 {
			var in []writeapi.Stream
			for k := range 100 {
				in = append(in, app(fmt.Sprint("a", s+k), at(noon-d*day, strings.Repeat("x", 300))))
			}
			require.Eventually(t, func() bool { return n.Push(t.Context(), "t", in) == nil }, waitLong, waitShort)
		}
	}
	require.Less(t, n.memory.used.Load(), cfg.MemoryLimit+cfg.MemoryLimit/reserveShare)
	require.NoError(t, n.FlushWait(t.Context()))
	require.Len(t, store.all(t), streams*days)
}

// TestLateEntriesAreFlushedWhenIdle checks that late entries are flushed when idle, while the stream still gets new ones.
func TestLateEntriesAreFlushedWhenIdle(t *testing.T) {
	cfg, store := testConfig(t.TempDir()), newMemStore()
	n := start(t, cfg, store, nil)
	defer n.end()
	n.push("t", app("a", at(noon, "newest")), app("a", at(noon-day, "late")))
	now := time.Now().Add(cfg.ChunkIdle - time.Minute)
	n.flusher.flushDue(now)
	require.Zero(t, n.flusher.flushes.outstanding.Load())
	n.push("t", app("a", at(noon+1, "newest")))
	n.streams.eachChunk(func(p *memChunk) {
		if p == p.stream.open {
			p.appended = now.UnixNano()
		}
	})
	n.flusher.flushDue(now.Add(2 * time.Minute))
	require.Eventually(t, func() bool { return store.count() == 1 }, waitLong, waitShort)
	require.Equal(t, expect("t", app("a", at(noon-day, "late"))), store.all(t))
}

// TestDisorderWithinAnHourIsNotLate checks that entries that are a little out of order do not end the chunk of a stream.
func TestDisorderWithinAnHourIsNotLate(t *testing.T) {
	store := newMemStore()
	n := start(t, testConfig(t.TempDir()), store, nil)
	defer n.end()
	for k := range int64(50) {
		n.push("t", app("a", at(noon+k, "new"), at(noon-hour+k+1, "an hour old")))
	}
	require.NoError(t, n.FlushWait(t.Context()))
	require.Equal(t, 1, store.count())
	require.InDelta(t, 0, value(t, n, "logstore_ingester_late_entries_total"), 0)
}
