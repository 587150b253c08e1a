package shipper

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness/needs"
	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/model"
)

// harms are the ways in which a file is lost.
var harms = map[string]func(path string) error{
	"removed":           os.Remove,
	"directory removed": func(path string) error { return os.RemoveAll(filepath.Dir(filepath.Dir(path))) },
	"emptied":           func(path string) error { return os.Truncate(path, 0) },
	"zeros": func(path string) error {
		info, err := os.Stat(path)
		if err != nil {
			return err
		}
		return os.WriteFile(path, make([]byte, info.Size()), 0o600)
	},
}

// eachHarm runs a test for each way to lose a file, in both index stores. harm is given a directory, and loses the last
// file of the table in it.
func eachHarm(t *testing.T, test func(t *testing.T, w *world, harm func(dir string))) {
	inBothStores(t, func(t *testing.T, store string) {
		for name, harm := range harms {
			t.Run(name, func(t *testing.T) {
				test(t, newWorldIn(t, store), func(dir string) {
					files, err := filepath.Glob(filepath.Join(dir, "index_20464", "*"))
					require.NoError(t, err)
					require.NotEmpty(t, files)
					require.NoError(t, harm(files[len(files)-1]))
				})
			})
		}
	})
}

// findWithLosses returns the chunks of a lookup and its warnings.
func findWithLosses(t *testing.T, s *Shipper, in model.Interval) (found, lost []string) {
	t.Helper()
	stats := &logql.FetchStats{}
	found, err := trySelect(logql.WithFetchStats(t.Context(), stats), s, "acme", in)
	require.NoError(t, err)
	lost, _ = stats.Lost()
	return found, lost
}

// A local file that is lost while the process runs is written again, whether a lookup or the upload finds that first.
func TestLocalFileIsWrittenAgain(t *testing.T) {
	eachHarm(t, func(t *testing.T, w *world, harm func(string)) {
		cfg := w.config()
		s := w.open(cfg)
		put(t, s, chunkOf("acme", 1, stream(1)))
		harm(cfg.ActiveIndexDirectory)
		require.Equal(t, []string{"1 1"}, find(t, s, "acme", wholeDay))
		put(t, s, chunkOf("acme", 2, stream(2)))
		harm(cfg.ActiveIndexDirectory)
		require.NoError(t, s.Flush(t.Context()))
		for _, reader := range []*Shipper{s, w.open(w.config())} {
			found, lost := findWithLosses(t, reader, wholeDay)
			require.Equal(t, []string{"1 1", "2 2"}, found)
			require.Empty(t, lost)
		}
	})
}

// A local file that is lost with a crash causes a warning for its day, on all members and after further restarts, until
// its marker is removed. Strict lookups fail.
func TestLostLocalFileWarns(t *testing.T) {
	eachHarm(t, func(t *testing.T, w *world, harm func(string)) {
		cfg, peerCfg := w.config(), w.config()
		cfg.PendingDirectory, cfg.WithoutLost = t.TempDir(), true
		peerCfg.IngesterID, peerCfg.WithoutLost = "peer", true
		put(t, w.open(cfg), chunkOf("acme", 1, stream(1)))
		harm(cfg.ActiveIndexDirectory)
		w.open(cfg)
		s, peer := w.open(cfg), w.open(peerCfg)
		s.uploader.publishLosses(t.Context())
		const day = schema.MillisPerDay * 1e6
		for _, member := range []*Shipper{s, peer} {
			_, lost := findWithLosses(t, member, model.Interval{Start: wholeDay.Start - 30*day, End: wholeDay.End})
			require.Len(t, lost, 1)
			require.Contains(t, lost[0], "rebuild-index")
			_, lost = findWithLosses(t, member, model.Interval{Start: wholeDay.End, End: wholeDay.End + day})
			require.Empty(t, lost, "another day")
		}
		_, err := trySelect(t.Context(), w.open(w.configOf("strict")), "acme", wholeDay)
		require.ErrorContains(t, err, "was lost before its upload")

		require.NoError(t, os.RemoveAll(cfg.PendingDirectory))
		s.uploader.publishLosses(t.Context())
		peer.Refresh()
		for _, member := range []*Shipper{s, peer} {
			_, lost := findWithLosses(t, member, wholeDay)
			require.Empty(t, lost)
		}
	})
}

func (w *world) configOf(member string) Config {
	cfg := w.config()
	cfg.IngesterID = member
	return cfg
}

// Merged segments and uploaded files are no losses, whenever the process crashes.
func TestNoLossWithoutCause(t *testing.T) {
	w := newWorld(t)
	cfg := w.config()
	s := w.open(cfg)
	for n := range segmentFanIn + 1 {
		put(t, s, chunkOf("acme", n, stream(n)))
	}
	s = w.open(cfg)
	require.Empty(t, s.local.losses.all())
	require.NoError(t, s.Flush(t.Context()))
	require.NoError(t, os.RemoveAll(filepath.Join(cfg.ActiveIndexDirectory, "index_20464")))
	require.Len(t, find(t, s, "acme", wholeDay), segmentFanIn+1)
	require.Empty(t, w.open(cfg).local.losses.all())
}

// A copy that is lost while it is mapped is downloaded again.
func TestOpenCopyIsDownloadedAgain(t *testing.T) {
	eachHarm(t, func(t *testing.T, w *world, harm func(string)) {
		writer, cfg := w.open(w.config()), w.config()
		put(t, writer, chunkOf("acme", 1, stream(1)), chunkOf("beta", 2, stream(2)))
		require.NoError(t, writer.Flush(t.Context()))
		s := w.open(cfg)
		require.Equal(t, []string{"1 1"}, find(t, s, "acme", wholeDay))
		harm(cfg.CacheLocation)
		require.Equal(t, []string{"2 2"}, find(t, s, "beta", wholeDay))
	})
}

// Open index files need no file descriptors, so a lookup may cover any number of them.
func TestOpenFilesHaveNoDescriptors(t *testing.T) {
	needs.Linux(t, "/proc")
	inBothStores(t, func(t *testing.T, store string) {
		w := newWorldIn(t, store)
		writer, cfg := w.open(w.config()), w.config()
		put(t, writer, chunkOf("acme", 1, stream(1)))
		require.NoError(t, writer.Flush(t.Context()))
		s := w.open(cfg)
		put(t, s, chunkOf("acme", 2, stream(2)))
		require.Len(t, find(t, s, "acme", wholeDay), 2)
		require.Equal(t, 2, len(s.pool.files)+len(s.remote.tsdb.pool.files))
		links, err := filepath.Glob("/proc/self/fd/*")
		require.NoError(t, err)
		for _, link := range links {
			to, _ := os.Readlink(link)
			require.NotContains(t, to, cfg.CacheLocation)
			require.NotContains(t, to, cfg.ActiveIndexDirectory)
		}
	})
}

// A file is not uploaded again after a crash, although the list of uploaded files could not be written.
func TestUploadIsRecordedWithoutTheList(t *testing.T) {
	w := newWorld(t)
	cfg := w.config()
	s := w.open(cfg)
	put(t, s, chunkOf("acme", 1, stream(1)))
	require.NoError(t, os.MkdirAll(filepath.Join(s.local.dirs.uploadedPath(), "in the way"), 0o700))
	require.NoError(t, s.Flush(t.Context()))
	s = w.open(cfg)
	require.Zero(t, s.local.waiting())
	require.Empty(t, s.local.losses.all())
	markers, err := os.ReadDir(s.local.dirs.pendingDir())
	require.NoError(t, err)
	require.Empty(t, markers)
}

// The files that another cluster has lost cause no warning in a bucket that both use.
func TestLossOfAnotherCluster(t *testing.T) {
	w := newWorld(t)
	note, err := encodeNote(nil, nil, 0, "staging", w.periods[0].Table(testDay))
	require.NoError(t, err)
	require.NoError(t, w.bucket.Put(t.Context(), noteKey("other"), note))
	for cluster, want := range map[string]int{"staging": 1, "production": 0} {
		cfg := w.config()
		cfg.WithoutLost = true
		s := w.open(cfg)
		s.remote.recent.cluster = cluster
		_, lost := findWithLosses(t, s, wholeDay)
		require.Len(t, lost, want, cluster)
	}
}
