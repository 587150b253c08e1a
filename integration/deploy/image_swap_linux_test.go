package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestImageUsesACopiedFileUnlessThatHidesLines(t *testing.T) {
	t.Parallel()
	im := newImage(t)
	const path = "etc/loki/local-config.yaml"
	const copied = "{auth_enabled: false, common: {path_prefix: /loki}}"
	shipped, err := os.ReadFile(filepath.Join(im.root, path))
	require.NoError(t, err)

	im.write(path, copied)
	kill := im.start(imageUser, nil)
	im.await(imageUser, 0, "", nil, "health")
	require.DirExists(t, filepath.Join(im.root, "loki/wal"))
	kill()

	im.write(path, string(shipped))
	im.write("app.log", "hello\n")
	kill = im.start(imageUser, nil)
	im.await(imageUser, 0, "", nil, "push", "/app.log")
	kill()

	im.write(path, copied)
	im.await(imageUser, 2, "would hide the lines that are stored in /data", nil)
}

func TestImageReplaysTheDefaultLogOfLoki(t *testing.T) {
	t.Parallel()
	for _, isNew := range []bool{true, false} {
		im := newImage(t)
		const mount = `tar -C "$0" --strip-components=2 -xzf "$1" ./kill/wal && chown -R 10001 "$0/wal" &&
			mount --bind "$0/wal" "$0/wal"`
		archive, err := filepath.Abs("../testdata/loki-wal.tar.gz")
		require.NoError(t, err)
		out, err := exec.Command("nsenter", "-t", strconv.Itoa(im.holder), "-m",
			"sh", "-c", mount, im.root, archive).CombinedOutput()
		require.NoError(t, err, "%s", out)
		own := filepath.Join(im.root, "wal")
		if !isNew {
			own = filepath.Join(im.root, "data/data/wal")
			require.NoError(t, os.MkdirAll(own, 0o755))
			require.NoError(t, exec.Command("chown", "-R", "10001", filepath.Dir(own)).Run())
		}

		im.write("store.yaml", "auth_enabled: false")
		im.start(imageUser, nil, "-config.file=/store.yaml")
		im.await(imageUser, 0, "line 2", nil, "query", "-from=2026-12-29", "-to=2026-12-31", `{app="a0"}`)
		require.DirExists(t, filepath.Join(own, "data"))
	}
}

func TestImageKeepsItsLinesWithAnArgument(t *testing.T) {
	t.Parallel()
	im := newImage(t)
	im.write("store.yaml", "auth_enabled: false")
	im.write("app.log", "card refused\n")
	kill := im.start(imageUser, nil)
	im.await(imageUser, 0, "", nil, "push", "/app.log")
	for _, args := range [][]string{{"-config.file=/store.yaml"}, {"-log.level=warn"}, nil} {
		kill()
		im.await(imageUser, 1, "does not answer", nil, "health")
		kill = im.start(imageUser, nil, args...)
		im.await(imageUser, 0, "card refused", nil, "query", "-q", "refused")
	}
	im.await(imageUser, 0, "no problem", []string{"TMPDIR=/loki"}, "check", "-config.file=/store.yaml")
	require.NoDirExists(t, filepath.Join(im.root, "data/data"))
}

// A new volume at the default prefix is empty, but the directory around it may not outlast the container.
func TestImageUsesAVolumeAtTheDefaultPrefix(t *testing.T) {
	t.Parallel()
	im := newImage(t)
	dir := filepath.Join(im.root, "data/data")
	out, err := exec.Command("nsenter", "-t", strconv.Itoa(im.holder), "-m",
		"sh", "-c", `install -d -o 10001 "$0" && mount --bind "$0" "$0"`, dir).CombinedOutput()
	require.NoError(t, err, "%s", out)
	im.start(imageUser, nil, "-log.level=warn")
	im.await(imageUser, 0, "ready", nil, "health")
	require.DirExists(t, filepath.Join(dir, "wal"))
}
