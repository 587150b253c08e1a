package atomicfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestLoad loads a file that is missing, valid and damaged. A damaged file is logged once, and kept under another name.
func TestLoad(t *testing.T) {
	var out bytes.Buffer
	log := slog.New(slog.NewTextHandler(&out, nil))
	path := filepath.Join(t.TempDir(), "helper")
	load := func() bool {
		return Load(path, log, func(text []byte) error {
			if string(text) != "good" {
				return errors.New("it is bad")
			}
			return nil
		})
	}
	require.False(t, load())
	require.NoError(t, os.WriteFile(path, []byte("good"), 0o600))
	require.True(t, load())
	require.Empty(t, out.String())

	for _, text := range []string{"bad", "worse"} {
		out.Reset()
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		require.False(t, load())
		require.False(t, load())
		require.Equal(t, 1, strings.Count(out.String(), "level=WARN"), out.String())
		require.Contains(t, out.String(), "it is bad")
		kept, err := os.ReadFile(path + DamagedSuffix)
		require.NoError(t, err)
		require.Equal(t, text, string(kept))
	}

	// A directory has the file's name.
	require.NoError(t, os.MkdirAll(filepath.Join(path, "folder"), 0o700))
	require.False(t, load())
	require.NoError(t, Replace(path, []byte("good"), 0o600))
	require.True(t, load())
}

// TestReplaceAtOnce writes a file from many goroutines: readers always see the complete text of one of them.
func TestReplaceAtOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	var wait sync.WaitGroup
	for i := range 20 {
		wait.Go(func() {
			text := strings.Repeat(fmt.Sprintf("%c", 'a'+i), 1000)
			if err := Replace(path, []byte(text), 0o600); err != nil {
				t.Error(err)
			}
			got, err := os.ReadFile(path)
			if err != nil || string(got) != strings.Repeat(string(got[:1]), 1000) {
				t.Errorf("%v, %.20s", err, got)
			}
		})
	}
	wait.Wait()

	before, err := os.ReadFile(path)
	require.NoError(t, err)
	require.ErrorContains(t, ReplaceWith(path, 0o600, func(w io.Writer) error {
		_, _ = io.WriteString(w, "half")
		return errors.New("no more")
	}), "no more")
	after, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, before, after)
	left, err := os.ReadDir(filepath.Dir(path))
	require.NoError(t, err)
	require.Len(t, left, 1)
}
