package ingester

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/wal"
)

// slowOpen is a file system that does not open segments of checkpoints before goOn is closed.
type slowOpen struct {
	wal.FS
	opened, goOn chan struct{}
}

func (d *slowOpen) Open(name string) (wal.ReadOnlyFile, error) {
	f, err := d.FS.Open(name)
	if strings.Contains(name, "parts") {
		select {
		case d.opened <- struct{}{}:
			<-d.goOn
		case <-d.goOn:
		}
	}
	return f, err
}

// TestPageStaysWhileItIsWritten truncates the logs when a page is written and its chunk does not refer to it yet: its entries
// must survive a crash.
func TestPageStaysWhileItIsWritten(t *testing.T) {
	dir := t.TempDir()
	disk := &slowOpen{FS: wal.OS, opened: make(chan struct{}), goOn: make(chan struct{})}
	n := start(t, testConfig(dir), newMemStore(), disk)
	kept, other := app("a", at(1, "kept")), app("b", at(1, "other"))
	n.push("t", kept)
	done := make(chan error, 1)
	go func() { done <- n.spiller.spillChunks(t.Context(), func(*memChunk) bool { return true }) }()
	<-disk.opened
	n.logs.checkpoints.Cut()
	n.truncator.truncate()
	close(disk.goOn)
	require.NoError(t, <-done)
	n.logs.data.Cut()
	n.push("t", other)
	n.end()

	n = start(t, testConfig(dir), newMemStore(), nil)
	require.Equal(t, expect("t", kept, other), sorted(inMemory(t, n.Ingester, "t")))
	n.end()
}
