package rpc

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// testWitness keeps the last thing that it was told of each address.
type testWitness struct{ last sync.Map }

func (*testWitness) Question() []byte              { return []byte("question") }
func (*testWitness) Answer(question []byte) []byte { return append([]byte("answer to "), question...) }

func (w *testWitness) Answered(addr string, _ time.Time, hints uint64, answer []byte) {
	w.last.Store(addr, fmt.Sprintf("%d hints, %q", hints, answer))
}

func (w *testWitness) Refused(addr string, _ time.Time) { w.last.Store(addr, "refused") }

// TestWitness pings a member, one that answers as the first release does, and one that has stopped.
func TestWitness(t *testing.T) {
	cfg := testConfig()
	cfg.Client.PingPeriod = time.Hour
	w := &testWitness{}
	member, earlier, stopped := startMember(t, cfg), startMember(t, cfg), startMember(t, cfg)
	member.HandlePings(func() int64 { return 3 }, w)
	p := startPool(t, cfg, nil)
	p.SetWitness(w)
	stopped.stop()
	require.NoError(t, p.Ping(t.Context(), member.addr))
	require.NoError(t, p.Ping(t.Context(), earlier.addr))
	require.ErrorIs(t, p.Ping(t.Context(), stopped.addr), ErrNotRunning)
	for addr, want := range map[string]string{
		member.addr:  `3 hints, "answer to question"`,
		earlier.addr: `0 hints, ""`,
		stopped.addr: "refused",
	} {
		got, _ := w.last.Load(addr)
		require.Equal(t, want, got)
	}
}
