package shipper

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/atomicfile"
	"logstore/pkg/objstore"
)

// openLogged is open that returns the log, too.
func (w *world) openLogged(cfg Config) (*Shipper, *bytes.Buffer) {
	w.t.Helper()
	var out bytes.Buffer
	s, err := New(w.forStore(cfg), Deps{Periods: w.periods, Bucket: func(int) objstore.Bucket { return w.bucket }, Logger: slog.New(slog.NewTextHandler(&out, nil))})
	require.NoError(w.t, err)
	setClock(s, func() time.Time { return time.Now().Add(w.ahead) })
	s.local.started = s.local.now()
	w.t.Cleanup(func() { _ = errors.Join(s.pool.close(), s.remote.tsdb.pool.close()) })
	return s, &out
}

// TestDamagedHelperFiles damages the files next to the index in all ways in which a power failure, a disk or a person may.
// The index opens, and has all rows.
func TestDamagedHelperFiles(t *testing.T) { inBothStores(t, testDamagedHelperFiles) }

func testDamagedHelperFiles(t *testing.T, store string) {
	for name, damage := range map[string]func(text []byte) []byte{
		"zeros":   func(text []byte) []byte { return make([]byte, len(text)) },
		"half":    func(text []byte) []byte { return append(text[:len(text)/2:len(text)/2], make([]byte, len(text)/2)...) },
		"empty":   func([]byte) []byte { return nil },
		"foreign": func([]byte) []byte { return []byte("\x00\x00\x00\x01Bud1\x00\x00../../etc/passwd\n") },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorldIn(t, store)
			cfg := w.config()
			s := w.open(cfg)
			put(t, s, chunkOf("acme", 1, stream(1)))
			require.NoError(t, s.Flush(t.Context()))
			put(t, s, chunkOf("acme", 2, stream(2)))
			require.NoError(t, s.uploader.sealBefore(t.Context(), math.MaxInt64))
			directory := filepath.Join(s.local.dirs.paths[0], uploaderDirectory)
			for _, file := range []string{uploaderFile, uploadedFile} {
				text, err := os.ReadFile(filepath.Join(directory, file))
				require.NoError(t, err)
				require.NotEmpty(t, text)
				require.NoError(t, os.WriteFile(filepath.Join(directory, file), damage(text), 0o600))
			}
			require.NoError(t, s.pool.close())
			s, log := w.openLogged(cfg)
			require.Equal(t, []string{"1 1", "2 2"}, find(t, s, "acme", wholeDay), log)
			require.NoError(t, s.Flush(t.Context()))
			named := strings.Count(log.String(), "level=WARN")
			if name != "empty" {
				require.FileExists(t, filepath.Join(directory, uploadedFile+atomicfile.DamagedSuffix))
				require.Equal(t, 2, named, log)
			}
			require.NoError(t, s.pool.close())
			s, log = w.openLogged(cfg)
			require.Equal(t, []string{"1 1", "2 2"}, find(t, s, "acme", wholeDay))
			require.NotContains(t, log.String(), "level=WARN", "it is named once")
		})
	}
}

// unreadable is a bucket whose notes of uploads cannot be read.
type unreadable struct {
	objstore.Bucket
	err error
}

func (b *unreadable) Get(ctx context.Context, key string) ([]byte, error) {
	if b.err != nil && strings.HasPrefix(key, "__logstore__/upload") {
		return nil, b.err
	}
	return b.Bucket.Get(ctx, key)
}

// TestUnreadableNotes has a bucket whose notes of uploads cannot be read. Lookups work without them, and the member's next
// shutdown writes its own again.
func TestUnreadableNotes(t *testing.T) {
	for name, err := range map[string]error{"error": errBroken, "damaged": objstore.ErrCorrupt} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				b := &unreadable{Bucket: w.bucket.Bucket}
				w.bucket.Bucket = b
				cfg := w.config()
				s := w.open(cfg)
				put(t, s, chunkOf("acme", 1, stream(1)))
				require.NoError(t, s.shutdown(t.Context()))
				b.err = err
				s, log := w.openLogged(w.config())
				for range 3 {
					require.Equal(t, []string{"1 1"}, find(t, s, "acme", wholeDay))
					time.Sleep(time.Hour / 2)
				}
				require.Equal(t, 1, strings.Count(log.String(), "level=WARN"), "the note is named once: %s", log)
				put(t, s, chunkOf("acme", 2, stream(2)))
				require.NoError(t, s.shutdown(t.Context()))
				b.err = nil
				files, err := s.remote.recent.read(t.Context(), noteKey("me"))
				require.NoError(t, err)
				require.NotEmpty(t, files)
			})
		})
	}
}

// TestOwnUploadDuringListing uploads a file while a table is listed: the listing does not count as lagging.
func TestOwnUploadDuringListing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		plain := w.bucket.Bucket
		lagging := &laggingBucket{Bucket: plain}
		w.bucket.Bucket = lagging
		s, log := w.openLogged(w.config())
		put(t, s, chunkOf("acme", 1, stream(1)))
		require.NoError(t, s.Flush(t.Context()))
		s.Refresh()
		find(t, s, "acme", wholeDay)
		require.NotContains(t, log.String(), "lags behind", "the listing began as the upload ended")
		time.Sleep(time.Minute)
		for range 3 {
			s.Refresh()
			find(t, s, "acme", wholeDay)
		}
		require.Equal(t, 1, strings.Count(log.String(), "lags behind"), log)
	})
}
