package deploy

import (
	"archive/tar"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
)

// TestPackages builds the release packages for the architecture of this machine. It installs the Debian package in a
// copy of this system, pushes, queries and removes it there.
func TestPackages(t *testing.T) {
	t.Parallel()
	needs.Root(t)
	for _, program := range []string{"dpkg", "bsdtar", "zstd", "curl", "ip", "mount", "zic"} {
		needs.Program(t, program)
	}
	needs.Permission(t, "mount in a namespace", exec.Command(needs.Program(t, "unshare"), "--mount", "--net", "true"))
	dir := t.TempDir()
	run := func(name string, args ...string) {
		cmd := exec.Command(filepath.Join(harness.Root, "scripts", name), args...)
		cmd.Env = append(os.Environ(), "BINARY="+harness.Binary(t), "GZIP_LEVEL=1", "TZDIR="+zoneSource(t, "2999a"))
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	const version = "1.2.3+20261229185138.107.g4caee5cf"
	run("package.sh", "v"+version, dir, runtime.GOARCH)
	for _, pattern := range []string{"logstore-" + version + "-1.*.rpm", "logstore_v" + version + "_linux_*.tar.gz"} {
		found, err := filepath.Glob(filepath.Join(dir, pattern))
		require.NoError(t, err)
		require.NotEmpty(t, found, pattern)
	}
	checkImage(t, filepath.Join(dir, "logstore_v"+version+"_linux_"+runtime.GOARCH+".image.tar.gz"))
	checkPackagedNotices(t, dir)
	run("package-test.sh", filepath.Join(dir, "logstore_"+version+"_"+runtime.GOARCH+".deb"))
}

// checkImage reads an image as docker load does, and checks that its layer matches the one in its configuration and
// contains the program of the entrypoint.
func checkImage(t *testing.T, file string) {
	f, err := os.Open(file)
	require.NoError(t, err)
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	require.NoError(t, err)
	var manifest []struct {
		Config   string
		RepoTags []string
		Layers   []string
	}
	var config struct {
		Rootfs struct {
			DiffIDs []string `json:"diff_ids"`
		}
		Config struct {
			Entrypoint []string
			Env        []string
			User       string
		}
	}
	layer, files := sha256.New(), map[string]*tar.Header{}
	for in := tar.NewReader(unzipped); ; {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		require.NoError(t, err)
		switch h.Name {
		case "manifest.json":
			require.NoError(t, json.NewDecoder(in).Decode(&manifest))
		case "config.json":
			require.NoError(t, json.NewDecoder(in).Decode(&config))
		case "layer.tar":
			both := io.TeeReader(in, layer)
			for inner := tar.NewReader(both); ; {
				h, err := inner.Next()
				if errors.Is(err, io.EOF) {
					break
				}
				require.NoError(t, err)
				files[filepath.Join("/", h.Name)] = h
			}
			_, err = io.Copy(io.Discard, both)
			require.NoError(t, err)
		}
	}
	require.Len(t, manifest, 1)
	require.Equal(t, []string{"layer.tar"}, manifest[0].Layers)
	require.Contains(t, manifest[0].RepoTags, "logstore:latest")
	require.Regexp(t, `^logstore:\w[\w.-]{0,127}$`, manifest[0].RepoTags[0], "Docker refuses other tags")
	require.Equal(t, []string{"sha256:" + hex.EncodeToString(layer.Sum(nil))}, config.Rootfs.DiffIDs)
	require.Contains(t, files, config.Config.Entrypoint[0])
	for _, path := range []string{"/usr/bin/loki", "/etc/loki/local-config.yaml", "/data", "/loki", "/tmp"} {
		require.Contains(t, files, path)
	}
	require.Equal(t, "10001:10001", config.Config.User)
	require.Contains(t, config.Config.Env, "LOGSTORE_IMAGE=1")
	require.Equal(t, []int{10001, 10001}, []int{files["/data"].Uid, files["/loki"].Uid})
	require.EqualValues(t, 0o1777, files["/tmp"].Mode)
	require.EqualValues(t, 0o1777, files["/data"].Mode, "no user may rename the directories of another")
	require.Contains(t, files, "/usr/share/zoneinfo/Canada/Pacific")
	require.EqualValues(t, 0o644, files["/usr/share/zoneinfo/Canada/Pacific"].Mode)
}
