package upgrade

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
)

// store is a copy of the data directory of a release, and the processes that have run on it.
type store struct {
	// Process is the process that was started last. Questions go to it.
	*harness.Process

	t       *testing.T
	release *release
	dir     string
	// bucket is the URL of the release's bucket in S3, or empty if the release has none.
	bucket string
	// objects is the directory with the objects of that bucket.
	objects string
	// gossip is the address at which other members join Process.
	gossip  string
	started []*harness.Process
	// transcript collects the answers.
	transcript transcript
}

func newStore(t *testing.T, r *release) *store {
	t.Helper()
	s := &store{t: t, release: r, dir: unpack(t, r)}
	s.bucket, s.objects = serveBucket(t, filepath.Join(s.dir, "s3"))
	return s
}

// serveBucket starts an S3 server with the files of a directory as its objects, and returns the URL of the bucket
// and the new place of the files. Without that directory it starts nothing.
func serveBucket(t *testing.T, objects string) (url, dir string) {
	t.Helper()
	if _, err := os.Stat(objects); errors.Is(err, fs.ErrNotExist) {
		return "", ""
	}
	const name = "logs"
	s3 := testservers.StartVersityGW(t)
	require.NoError(t, os.Rename(objects, s3.Directory(name))) // A copy would lose the times of the objects.
	return s3.URL(name), s3.Directory(name)
}

// prepare makes a new process on a data directory the current process, and does not start it.
func (s *store) prepare(dir string, env ...string) {
	s.t.Helper()
	s.Process = harness.NewBareProcess(s.t, dir, "-config.file="+filepath.Join(dir, "config.yaml"),
		"-config.expand-env=true", "-ruler.evaluation-interval=1s", "-ruler.poll-interval=1s")
	gossip := strconv.Itoa(testservers.FreePort(s.t))
	s.gossip = "127.0.0.1:" + gossip
	s.Env = append([]string{
		"DATA=" + dir,
		"HTTP=" + strconv.Itoa(s.Port),
		"GRPC=" + strconv.Itoa(testservers.FreePort(s.t)),
		"GOSSIP=" + gossip,
		"S3=" + s.bucket,
	}, env...)
}

// start starts a process on the released data, with additional environment variables.
func (s *store) start(env ...string) {
	s.t.Helper()
	s.startIn(s.dir, env...)
}

func (s *store) startIn(dir string, env ...string) {
	s.t.Helper()
	s.prepare(dir, env...)
	s.Start()
	s.started = append(s.started, s.Process)
}

func (s *store) stop() {
	s.t.Helper()
	require.NoError(s.t, s.Stop(), s.Log())
}

// logs returns the output of all processes that were started.
func (s *store) logs() (text string) {
	for _, p := range s.started {
		text += p.Log() + "\n"
	}
	return text
}

// unpack returns a copy of the data directory of a release, with the modes and the times of its files.
func unpack(t *testing.T, r *release) string {
	t.Helper()
	plain, err := gzip.NewReader(strings.NewReader(r.read(t, "data.tar.gz")))
	require.NoError(t, err)
	parent := t.TempDir()
	for files := tar.NewReader(plain); ; {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		require.NoError(t, err)
		require.True(t, filepath.IsLocal(h.Name), h.Name)
		name, mode := filepath.Join(parent, h.Name), h.FileInfo().Mode().Perm()
		if h.Typeflag == tar.TypeDir {
			require.NoError(t, os.MkdirAll(name, mode))
			continue
		}
		content, err := io.ReadAll(files)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(name, content, mode))
		require.NoError(t, os.Chtimes(name, h.ModTime, h.ModTime))
	}
	dir := filepath.Join(parent, "data")
	redirectAbsentServers(t, dir)
	return dir
}

// absentServer matches the addresses of the peer and of the receiver of samples that the released data name.
var absentServer = regexp.MustCompile(`127\.0\.99\.\d:\d{4}`)

// redirectAbsentServers replaces the addresses of absent servers by an address that the test has reserved. Another
// program of the machine could listen at the original addresses.
func redirectAbsentServers(t *testing.T, dir string) {
	t.Helper()
	reserved := []byte(testservers.FreeAddress(t))
	config, err := os.ReadFile(filepath.Join(dir, "config.yaml"))
	require.NoError(t, err)
	harness.WriteFile(t, dir, "config.yaml", string(absentServer.ReplaceAll(config, reserved)))

	text, err := os.ReadFile(filepath.Join(dir, "members"))
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	require.NoError(t, err)
	var members struct {
		State []byte `json:"state"`
	}
	require.NoError(t, json.Unmarshal(text, &members))
	// The state has the lengths of its strings, and ends with a checksum (pkg/ring/FORMAT.md).
	state := absentServer.ReplaceAll(members.State[:len(members.State)-crc32.Size], reserved)
	state = binary.LittleEndian.AppendUint32(state, crc32.Checksum(state, crc32.MakeTable(crc32.Castagnoli)))
	require.Len(t, state, len(members.State))
	before, err := json.Marshal(members.State)
	require.NoError(t, err)
	after, err := json.Marshal(state)
	require.NoError(t, err)
	require.Contains(t, string(text), string(before))
	text = absentServer.ReplaceAll(bytes.Replace(text, before, after, 1), reserved)
	harness.WriteFile(t, dir, "members", string(text))
}
