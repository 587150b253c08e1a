package ingester

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/format/chunk"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

// tiedLoad describes a stream whose timestamps are multiples of a tick. Its lines have about 100 bytes.
type tiedLoad struct {
	tick     time.Duration
	perTick  int
	perPush  int
	metadata bool
}

var tiedLoads = map[string]tiedLoad{
	"seconds":               {tick: time.Second, perTick: 19, perPush: 25},
	"milliseconds":          {tick: time.Millisecond, perTick: 3, perPush: 17},
	"single lines":          {tick: time.Second, perTick: 7, perPush: 1},
	"seconds above a block": {tick: time.Second, perTick: 170, perPush: 13},
	"pushes above a block":  {tick: time.Second, perTick: 19, perPush: 110},
	"metadata":              {tick: time.Second, perTick: 19, perPush: 25, metadata: true},
}

func (l tiedLoad) pushes(lines int) (pushes []writeapi.Stream) {
	entries, r := make([]wire.PushEntry, lines), rand.New(rand.NewPCG(1, 2))
	for k := range entries {
		var metadata []string
		if l.metadata {
			metadata = []string{"user", fmt.Sprint(k % 5)}
		}
		line := fmt.Sprintf("%060d %d %d", k, r.Uint64(), r.Uint64())
		entries[k] = at(plainBegin+int64(k/l.perTick)*int64(l.tick), line, metadata...)
	}
	for part := range slices.Chunk(entries, l.perPush) {
		pushes = append(pushes, app("a", part...))
	}
	return pushes
}

func tiedConfig(t *testing.T) Config {
	t.Helper()
	cfg := testConfig(t.TempDir())
	cfg.BlockSize, cfg.SyncPeriod = 8<<10, 0
	return cfg
}

// flushedChunks flushes, and returns all chunks of the store.
func (n *node) flushedChunks() (chunks []*chunk.Chunk) {
	n.t.Helper()
	require.NoError(n.t, n.FlushWait(n.t.Context()))
	n.store.mu.Lock()
	defer n.store.mu.Unlock()
	for ref, object := range n.store.objects {
		c, err := chunk.OpenRef(object, ref)
		require.NoError(n.t, err)
		chunks = append(chunks, c)
	}
	return chunks
}

// restarted stops the ingester without a flush, and returns one that has replayed its logs.
func (n *node) restarted(cfg Config) *node {
	n.t.Helper()
	n.end()
	return start(n.t, cfg, n.store, nil)
}

func (n *node) awaitClosedChunks() {
	n.t.Helper()
	require.Eventually(n.t, func() bool { return n.sealer.flushes.outstanding.Load() == 0 }, waitLong, waitShort)
}

func (n *node) checkpointAll() { n.truncator.checkpoint(n.t.Context(), math.MaxUint64) }

func TestBlocksShareNoTimestamp(t *testing.T) {
	testshort.Skip(t)
	for name, load := range tiedLoads {
		for _, way := range []string{"pushed", "full chunks", "sent twice", "spilled", "checkpointed"} {
			t.Run(name+", "+way, func(t *testing.T) {
				cfg, pushes := tiedConfig(t), load.pushes(1200)
				switch way {
				case "full chunks":
					cfg.TargetSize = 8 << 10
				case "spilled":
					cfg.WALDir = ""
				}
				n := start(t, cfg, newMemStore(), nil)
				defer func() { n.end() }()
				for k, push := range pushes {
					n.push("t", push)
					switch {
					case way == "sent twice" && k == len(pushes)/2:
						n.push("t", pushes[1])
					case way == "spilled":
						require.NoError(t, n.spiller.spillChunks(t.Context(), func(*memChunk) bool { return true }))
					}
				}
				if way == "checkpointed" {
					n.checkpointAll()
					n = n.restarted(cfg)
				}

				blocks := 0
				for _, c := range n.flushedChunks() {
					blocks += len(c.Blocks)
					for k := 1; k < len(c.Blocks); k++ {
						require.Less(t, c.Blocks[k-1].MaxTime, c.Blocks[k].MinTime, "block %d", k)
					}
				}
				require.Greater(t, blocks, 5)
				require.Equal(t, expect("t", pushes...), sorted(n.store.all(t)))
			})
		}
	}
}

func TestReplicasCutTiesAlikeAfterAReplay(t *testing.T) {
	testshort.Skip(t)
	for name, load := range tiedLoads {
		t.Run(name, func(t *testing.T) {
			pushes := load.pushes(2000)
			keysWithRestartAt := func(restart int) []string {
				cfg := tiedConfig(t)
				cfg.TargetSize = 16 << 10
				n := start(t, cfg, newMemStore(), nil)
				defer func() { n.end() }()
				for k, push := range pushes {
					if k == restart {
						n = n.restarted(cfg)
					}
					n.sealed() // The end of a chunk depends on its compressed blocks.
					n.push("t", push)
					n.awaitClosedChunks()
				}
				require.Greater(t, len(n.flushedChunks()), 1)
				return keysOf(n.store)
			}
			want := keysWithRestartAt(-1)
			for _, restart := range []int{len(pushes) / 7, len(pushes) / 2} {
				require.Equal(t, want, keysWithRestartAt(restart), "restart before push %d", restart)
			}
		})
	}
}

func TestOneTimestampGivesBoundedBlocks(t *testing.T) {
	testshort.Skip(t)
	const lines = 1_000_000
	n := start(t, testConfig(""), newMemStore(), nil)
	defer n.end()
	entries := make([]wire.PushEntry, 1000)
	for first := 0; first < lines; first += len(entries) {
		for k := range entries {
			entries[k] = at(plainBegin, fmt.Sprintf("%080d", first+k))
		}
		n.push("t", app("a", entries...))
	}

	stored := 0
	for _, c := range n.flushedChunks() {
		stored += c.Entries()
		require.Less(t, c.Blocks[0].Size, 2*chunk.MaxGrownBlock)
		for _, block := range c.Blocks[1:] {
			require.Less(t, block.Size, chunk.MaxGrownBlock+2*writeapi.BatchSize)
		}
	}
	require.Equal(t, lines, stored)
}

// TestTiedBlocksAgainstPlain counts the lines of a busy stream with coarse timestamps. Pushes are repeated, metadata
// comes and goes, and checkpoints and replays fall between the entries of one timestamp.
func TestTiedBlocksAgainstPlain(t *testing.T) {
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 30) {
		r, cfg := refeval.NewRandom(seed), tiedConfig(t)
		cfg.BlockSize = 1 << (10 + r.IntN(2))
		load := tiedLoad{tick: time.Second, perTick: 2 + r.IntN(50), perPush: 3 + r.IntN(15), metadata: true}
		pushes, n := load.pushes(300), start(t, cfg, newMemStore(), nil)
		stream, firstWithMetadata := labels.FromStrings("app", "a"), r.IntN(400)
		var entries []refeval.Entry
		for k, push := range pushes {
			for i := range push.Entries {
				e := &push.Entries[i]
				if len(entries) < firstWithMetadata || r.IntN(10) == 0 {
					e.Metadata = nil
				}
				plain := refeval.Entry{Stream: stream}
				plain.Timestamp, plain.Line, plain.Metadata = e.Timestamp, string(e.Line), e.Metadata
				entries = append(entries, plain)
			}
			n.push("t", push)
			if r.IntN(10) == 0 {
				n.push("t", pushes[max(0, k-r.IntN(3))])
			}
			if r.IntN(4) == 0 {
				n.checkpointAll()
			}
			if r.IntN(6) == 0 {
				n = n.restarted(cfg)
			}
		}

		p := difftest.Params{
			Text:  `sum by (user) (count_over_time({app="a"} [10s]))`,
			Start: plainBegin,
			End:   plainBegin + int64(plainSpan),
			Step:  10 * time.Second,
		}
		var err error
		p.Expr, err = syntax.Parse(p.Text)
		require.NoError(t, err)
		diff := difftest.Diff(entries, p, func(p difftest.Params) (engine.Value, error) {
			res, err := ask(t, n.Ingester, p)
			return res.Value, err
		})
		n.end()
		require.Empty(t, diff, "PLAIN_SEED=%d", seed)
	}
}
