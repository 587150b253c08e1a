package ingester

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/wal"
)

// unreadableFS cannot open files while err is set.
type unreadableFS struct {
	wal.FS
	err error
}

func (f *unreadableFS) Open(name string) (wal.ReadOnlyFile, error) {
	if f.err != nil {
		return nil, f.err
	}
	return f.FS.Open(name)
}

// No chunk refers to a segment that was not replayed, and yet its entries are not flushed.
func TestFailedReplayRemovesNoSegment(t *testing.T) {
	cfg, pushed := testConfig(t.TempDir()), app("shop", at(plainBegin, "a line"))
	n := start(t, cfg, newMemStore(), nil)
	n.push("t", pushed)
	n.end()

	fs := &unreadableFS{FS: wal.OS}
	n = build(t, cfg, newMemStore(), fs)
	fs.err = errors.New("too many open files")
	require.ErrorIs(t, n.Run(t.Context()), fs.err)

	n = start(t, cfg, newMemStore(), nil)
	defer n.end()
	require.Equal(t, expect("t", pushed), inMemory(t, n.Ingester, "t"))
}
