package logfile

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// followed follows a file that has one line while change runs, and returns all that was read.
func followed(t *testing.T, change func(path string, writer *os.File)) (text string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "a.log")
	writer, err := os.Create(path)
	require.NoError(t, err)
	defer writer.Close()
	synctest.Test(t, func(t *testing.T) {
		write(t, writer, "one\n")
		ctx, cancel := context.WithCancel(t.Context())
		r, err := Follow(ctx, path)
		require.NoError(t, err)
		read := make(chan []byte)
		go func() {
			b, _ := io.ReadAll(r) // It ends with ctx.
			read <- b
		}()
		time.Sleep(pollInterval / 2)
		change(path, writer)
		time.Sleep(time.Minute)
		cancel()
		text = string(<-read)
	})
	return text
}

func write(t *testing.T, file *os.File, text string) {
	t.Helper()
	_, err := file.WriteString(text)
	require.NoError(t, err)
}

func TestFollowReadsTheRenamedFile(t *testing.T) {
	require.Equal(t, "one\ntwo\nthree\nfour\n", followed(t, func(path string, old *os.File) {
		require.NoError(t, os.Rename(path, path+".1"))
		created, err := os.Create(path)
		require.NoError(t, err)
		defer created.Close()
		time.Sleep(time.Minute)
		write(t, old, "tw")
		time.Sleep(pollInterval)
		write(t, created, "three\n")
		write(t, old, "o\n")
		time.Sleep(time.Minute)
		write(t, old, "four\n")
		time.Sleep(time.Hour)
		write(t, old, "the file is closed by now\n")
	}))
}

func TestFollowReadsTheCopyOfATruncatedFile(t *testing.T) {
	// The file is longer than before by the next poll.
	require.Equal(t, "one\ntwo\nthree\n", followed(t, func(path string, _ *os.File) {
		require.NoError(t, os.WriteFile(path+".1", []byte("one\ntwo\n"), 0o600))
		require.NoError(t, os.WriteFile(path+".2", []byte("old\nlines\n"), 0o600))
		require.NoError(t, os.WriteFile(path, []byte("three\n"), 0o600))
	}))
	// The writer keeps its offset, and there is no copy.
	require.Equal(t, "one\n"+strings.Repeat("\x00", 4)+"two\n", followed(t, func(path string, writer *os.File) {
		require.NoError(t, os.Truncate(path, 0))
		write(t, writer, "two\n")
	}))
}
