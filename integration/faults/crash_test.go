package faults

import (
	"context"
	"math/rand/v2"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// smallChunks is a configuration with which chunks are filled and flushed within seconds.
const smallChunks = `
auth_enabled: false
common:
  path_prefix: {{DIR}}
  replication_factor: 1
  ring: {kvstore: {store: inmemory}}
  storage: {filesystem: {chunks_directory: {{DIR}}/chunks, rules_directory: {{DIR}}/rules}}
schema_config:
  configs:
    - {from: 2020-01-01, store: boltdb-shipper, object_store: filesystem, schema: v13, index: {prefix: index_, period: 24h}}
ingester:
  chunk_target_size: 20000
  chunk_block_size: 8000
  chunk_idle_period: 2s
  max_chunk_age: 10m
  chunk_retain_period: 0s
  flush_check_period: 1s
limits_config:
  ingestion_rate_mb: 1000
  ingestion_burst_size_mb: 1000
  discover_service_name: []
  discover_log_levels: false
`

// TestCrash kills the process repeatedly during concurrent pushes, with flushes in between, and checks after each
// restart that every acknowledged line is found exactly once.
func TestCrash(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteConfig(t, dir, smallChunks))
	rounds := 5
	if os.Getenv("LOGSTORE_SOAK") != "" {
		rounds = 100
	}
	crashRounds(t, p, rounds)
	require.NoError(t, p.Stop(), p.Log())
	p.Start()
}

// crashRounds pushes, kills and checks. In every other round the process is killed during a flush.
func crashRounds(t *testing.T, p *harness.Process, rounds int) {
	t.Helper()
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	rng := rand.New(rand.NewPCG(seed, 0))
	w := harness.NewWorkload(4)
	for round := range rounds {
		p.Start()
		before := w.Acks()
		ctx, cancel := context.WithCancel(context.Background())
		done := make(chan struct{})
		go func() {
			defer close(done)
			w.Run(ctx, p.URL)
		}()
		harness.Eventually(t, time.Minute, "a push is acknowledged", func() bool { return w.Acks() > before })
		time.Sleep(time.Duration(300+rng.IntN(1500)) * time.Millisecond)
		if round%2 == 1 {
			if resp, err := http.Post(p.URL+"/flush", "", nil); err == nil {
				resp.Body.Close()
			}
			time.Sleep(time.Duration(rng.IntN(50)) * time.Millisecond)
		}
		p.Kill()
		cancel()
		<-done
		p.Start()
		w.Check(t, p.URL)
		p.Kill()
	}
	p.Start()
	w.Check(t, p.URL)
	t.Logf("%d lines acked over %d crashes", len(w.Acked), 2*rounds)
}
