package ingester

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/deletes"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/chunktest"
	"logstore/pkg/push/wire"
)

func TestChunkAcceptance(t *testing.T) {
	for name, lines := range map[string]int{"small": 6, "spilled": 6, "with blocks": 2000} {
		t.Run(name, func(t *testing.T) {
			cfg := testConfig(t.TempDir())
			cfg.BlockSize, cfg.SyncPeriod = 32<<10, 0
			n := build(t, cfg, newMemStore(), nil)
			n.run()
			defer n.end()
			require.Eventually(t, func() bool { return n.Ready() == nil }, waitLong, waitShort)

			entries := chunktest.Entries(0, lines)
			var pushed []wire.PushEntry
			for _, e := range entries {
				pushed = append(pushed, wire.PushEntry{Timestamp: e.Timestamp, Line: []byte(e.Line)})
			}
			n.push("t", app("shop", pushed...))
			if name == "spilled" {
				n.spillAll()
			}

			require.Len(t, n.chunks(), 1)
			chunktest.AcceptanceTest(t, n.chunks()[0], chunktest.Expected{
				Entries:  entries,
				Sizes:    []logql.SizeKind{logql.MemorySize, logql.Totals},
				Indexed:  true,
				Resident: name != "spilled",
				Replica:  true,
			}, deletes.HideBefore)
		})
	}
}
