package wal

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func appendText(l *Log, text string, seg uint64) (Position, error) {
	return l.Append(append(make([]byte, HeaderSize), text...), seg)
}

func textsOf(t *testing.T, r *Reader) (texts []string) {
	t.Helper()
	for r.Next() {
		texts = append(texts, string(r.Record()))
	}
	require.NoError(t, r.Err())
	return texts
}

// Whatever happens to the open segment, the next record is acknowledged only where a restart finds it.
func TestAppendAfterTheSegmentIsLost(t *testing.T) {
	for name, harm := range map[string]func(dir string) error{
		"segment removed":   func(dir string) error { return os.Remove(segmentName(dir, 1)) },
		"segment cut":       func(dir string) error { return os.Truncate(segmentName(dir, 1), 0) },
		"directory removed": os.RemoveAll,
		"directory renamed": func(dir string) error { return os.Rename(dir, dir+".old") },
		"directory replaced by a copy": func(dir string) error {
			if err := os.Rename(dir, dir+".old"); err != nil {
				return err
			}
			return os.CopyFS(dir, os.DirFS(dir+".old"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := Config{Dir: filepath.Join(t.TempDir(), "log"), SegmentSize: 4096}
			l, err := Open(cfg, OS)
			require.NoError(t, err)
			_, err = appendText(l, "before", 1)
			require.NoError(t, err)
			require.NoError(t, harm(cfg.Dir))
			at, err := appendText(l, "after", 1)
			require.ErrorIs(t, err, ErrRotated)
			_, err = appendText(l, "after", at.Segment)
			require.NoError(t, err)
			require.EqualValues(t, 1, l.Stats().Lost)

			restarted, err := Inspect(cfg.Dir, OS)
			require.NoError(t, err)
			require.Contains(t, textsOf(t, restarted), "after")
			end := l.Cut()
			require.Contains(t, textsOf(t, l.ReaderFrom(1)), "after")
			_, err = l.TruncateBefore(end)
			require.NoError(t, err)
			require.Zero(t, l.Size())
			require.NoError(t, l.Close())
		})
	}
}

// Verify finds an older segment that is gone, once, and does not count those that the log removed itself.
func TestVerify(t *testing.T) {
	cfg := Config{Dir: t.TempDir(), SegmentSize: 4096}
	l, err := Open(cfg, OS)
	require.NoError(t, err)
	for range 3 {
		l.Cut()
		_, err = appendText(l, "text", AnySegment)
		require.NoError(t, err)
	}
	_, err = l.TruncateBefore(2)
	require.NoError(t, err)
	require.NoError(t, l.Verify())
	require.Zero(t, l.Stats().Lost)
	require.NoError(t, os.Remove(segmentName(cfg.Dir, 2)))
	for range 2 {
		require.NoError(t, l.Verify())
		require.EqualValues(t, 1, l.Stats().Lost)
	}
	require.NoError(t, l.Close())
}

// A write that finds the disk full is repeated after room was made.
func TestMakeRoom(t *testing.T) {
	for _, free := range []int64{0, segmentHeaderSize + 3} {
		disk := newFaultFS()
		disk.free = free
		cfg := Config{Dir: t.TempDir(), SegmentSize: 4096, MakeRoom: func(string) bool {
			disk.set(func() { disk.free = -1 })
			return true
		}}
		l, err := Open(cfg, disk)
		require.NoError(t, err)
		_, err = appendText(l, "text", AnySegment)
		require.NoError(t, err)
		l.Cut()
		require.Equal(t, []string{"text"}, textsOf(t, l.ReaderFrom(1)))
		require.NoError(t, l.Close())
	}
}
