package ingester

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
)

// withoutOnes is a Purge.Filter that drops the lines with the number 1.
func withoutOnes(c *chunk.Chunk) (*chunk.Chunk, error) {
	keep := func(_ int64, line []byte, _ []model.Pair) bool { return !bytes.Contains(line, []byte(" 1 ")) }
	b, err := chunk.Merge(chunk.MergeOptions{Keep: keep}, c)
	if err != nil {
		return nil, err
	}
	return b.Replacing(c), nil
}

func TestPurgeRemovesEntriesOfAllLogsAndNoNewOnes(t *testing.T) {
	dir, store := t.TempDir(), newMemStore()
	n := start(t, manyConfig(dir), store, nil)
	pushed := pushMany(n, 300, 0, 6)
	requireFewHeads(n)
	require.Positive(t, value(t, n, "logstore_ingester_pages_total"))
	n.end()
	want := slices.DeleteFunc(slices.Clone(pushed), func(e entry) bool { return strings.Contains(e.line, " 1 ") })
	require.Less(t, len(want), len(pushed))

	// While the bucket fails, the ingester takes no push. A stop leaves the purge to the next start.
	store.set(func() {
		store.putObject = func(context.Context, model.ChunkRef) error { return errors.New("unavailable") }
	})
	n = build(t, manyConfig(dir), store, nil)
	n.PurgeAtStart(Purge{Filter: withoutOnes, Done: func() { t.Error("the purge cannot have ended") }})
	n.run()
	require.Eventually(t, func() bool { return n.flusher.flushes.lastFailure.Load() != nil }, waitLong, waitShort)
	again := app("fast", at(1, "pushed 1 again"))
	require.ErrorIs(t, n.Push(t.Context(), "t", []writeapi.Stream{again}), ErrNotReady)
	n.end()

	store.set(func() { store.putObject = nil })
	n = build(t, manyConfig(dir), store, nil)
	isDone := false
	n.PurgeAtStart(Purge{Filter: withoutOnes, Done: func() { isDone = true }})
	n.run()
	require.Eventually(t, func() bool { return n.Ready() == nil }, waitLong, waitShort)
	require.True(t, isDone)
	require.False(t, n.HasLogged())
	require.Equal(t, want, distinct(store.all(t)))

	n.push("t", again)
	require.NoError(t, n.FlushWait(t.Context()))
	require.Equal(t, sorted(append(want, expect("t", again)...)), distinct(store.all(t)))
	n.end()
}
