package wal

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// identified is a log with an identity.
type identified struct {
	*Identity
	log *Log
}

func openIdentified(t testing.TB, dir string) identified {
	d := NewIdentity(IdentityConfig{Dir: dir, Log: slog.New(slog.DiscardHandler)})
	l, err := Open(Config{Dir: filepath.Join(dir, "data"), SegmentSize: 4096, Identity: d}, OS)
	require.NoError(t, err)
	d.Open(l)
	t.Cleanup(func() { require.NoError(t, l.Close()) })
	return identified{Identity: d, log: l}
}

// fill appends records, two to a segment.
func (d identified) fill(t testing.TB, records int) {
	for range records {
		_, err := d.log.Append(make([]byte, 1500), AnySegment)
		require.NoError(t, err)
	}
}

func copyOf(t *testing.T, dir string) string {
	to := t.TempDir()
	require.NoError(t, os.CopyFS(to, os.DirFS(dir)))
	return to
}

// TestIdentityNoticesLosses changes the files of a log that has a mark from before its records.
func TestIdentityNoticesLosses(t *testing.T) {
	segment := func(dir string, n uint64) string { return segmentName(filepath.Join(dir, "data"), n) }
	for name, damage := range map[string]func(dir string) error{
		"nothing":            func(string) error { return nil },
		"all files":          os.RemoveAll,
		"all segments":       func(dir string) error { return os.RemoveAll(filepath.Join(dir, "data")) },
		"the first segment":  func(dir string) error { return os.Remove(segment(dir, 2)) },
		"a middle segment":   func(dir string) error { return os.Remove(segment(dir, 3)) },
		"the last segment":   func(dir string) error { return os.Remove(segment(dir, 4)) },
		"the last record":    func(dir string) error { return os.Truncate(segment(dir, 4), segmentHeaderSize+1500) },
		"half of the record": func(dir string) error { return os.Truncate(segment(dir, 4), 2500) },
		"the identity":       func(dir string) error { return os.Truncate(filepath.Join(dir, IdentityFile), 60) },
	} {
		for _, closed := range []bool{false, true} {
			dir := t.TempDir()
			d := openIdentified(t, dir)
			mark := d.Mark()
			d.fill(t, 8)
			_, err := d.log.TruncateBefore(2)
			require.NoError(t, err)
			if closed {
				d.Close()
			}

			require.NoError(t, damage(dir))
			for run := range 2 {
				reached := openIdentified(t, dir).Reaches(mark)
				require.Equal(t, name == "nothing", reached, "%s lost, closed: %t, run %d", name, closed, run)
			}
		}
	}
}

func TestIdentityOfCopies(t *testing.T) {
	dir := t.TempDir()
	d := openIdentified(t, dir)
	d.SetNote([]byte("note"))
	first := d.Mark()
	d.fill(t, 1)

	running := openIdentified(t, copyOf(t, dir))
	require.False(t, running.Reaches(first), "the original may have gone on")
	require.Equal(t, "note", string(running.Note()))

	d.Close()
	backup := copyOf(t, dir)
	require.True(t, openIdentified(t, copyOf(t, dir)).Reaches(first), "a closed log may move")

	second := openIdentified(t, dir).Mark()
	restored := openIdentified(t, backup)
	require.False(t, restored.Reaches(second), "the original has run again")
	restored.fill(t, 10)
	restored.Close()
	require.False(t, openIdentified(t, backup).Reaches(second), "the copy does not catch up")
}

func TestSealedLogSurvivesAPowerFailure(t *testing.T) {
	dir := t.TempDir()
	d := openIdentified(t, dir)
	disk := &slowDisk{FS: OS, named: map[string]bool{}, safe: map[string]int64{}}
	d.log.fs = disk
	d.fill(t, 3)
	first, older := d.Mark(), copyOf(t, dir)
	d.Seal()
	d.fill(t, 2)
	for _, name := range disk.made {
		require.True(t, disk.named[name], name)
		require.NoError(t, os.Truncate(name, disk.safe[name]))
	}

	require.False(t, openIdentified(t, older).Reaches(first), "a copy from before the seal")
	moved := copyOf(t, dir)
	next := openIdentified(t, moved)
	require.True(t, next.Reaches(d.Mark()))
	require.False(t, openIdentified(t, dir).Reaches(next.Mark()), "a sealed copy from before the next run")
	require.False(t, openIdentified(t, copyOf(t, moved)).Reaches(first), "the next run has opened the log again")
}

type unsyncableDisk struct{ FS }

func (unsyncableDisk) SyncFile(string) error { return os.ErrPermission }

func TestLogThatCannotBeSyncedStaysOpen(t *testing.T) {
	dir := t.TempDir()
	d := openIdentified(t, dir)
	d.log.fs = unsyncableDisk{OS}
	d.fill(t, 1)
	d.Seal()
	require.False(t, openIdentified(t, copyOf(t, dir)).Reaches(d.Mark()))
}

func TestIdentityOfARemovedDirectory(t *testing.T) {
	dir := t.TempDir()
	d := openIdentified(t, dir)
	mark := d.Mark()
	d.fill(t, 1)
	require.NoError(t, os.RemoveAll(dir))
	d.fill(t, 1)
	d.Reopen()

	_, err := d.log.TruncateBefore(2)
	require.NoError(t, err)
	require.True(t, openIdentified(t, dir).Reaches(mark), "the owner no longer needs the lost segment")
}

func TestIdentityFormat(t *testing.T) {
	want := identityState{
		id:       0x0102030405060708,
		position: 900,
		resumed:  7,
		place:    3,
		extents:  []extent{{first: 2, last: 4, bytes: 9084}, {}, {first: 1, last: 1, bytes: 45}},
		note:     []byte(`{"factor":2}`),
	}
	golden, err := os.ReadFile("testdata/identity-1")
	require.NoError(t, err)
	require.Equal(t, golden, want.encode(nil))

	got, err := decodeIdentity(append(golden, "left over"...))
	require.NoError(t, err)
	require.Equal(t, want, got)

	for i := range golden {
		damaged := want.encode(nil)
		damaged[i]++
		_, err = decodeIdentity(damaged)
		require.ErrorIs(t, err, errIdentity, "byte %d", i)
	}
}

func FuzzIdentity(f *testing.F) {
	f.Add((&identityState{extents: []extent{{}}, note: []byte("note")}).encode(nil))
	f.Fuzz(func(t *testing.T, file []byte) {
		if s, err := decodeIdentity(file); err == nil {
			again := s.encode(nil)
			require.Equal(t, file[:len(again)], again)
		}
	})
}

// BenchmarkIdentity measures what the identity adds to a group commit.
func BenchmarkIdentity(b *testing.B) {
	d := openIdentified(b, b.TempDir())
	d.fill(b, 16)
	for b.Loop() {
		d.advance()
	}
}
