package filesystem

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

func TestSyncWithoutSyncfsVisitsOnlyTheBatch(t *testing.T) {
	b, err := New(Config{Directory: t.TempDir()})
	require.NoError(t, err)
	b.syncFilesystem = func(string) error { return syscall.ENOSYS }
	// spoil replaces a file by a link to itself, which cannot be opened.
	spoil := func(key string) {
		path := filepath.Join(b.root, key)
		require.NoError(t, os.Remove(path))
		require.NoError(t, os.Symlink(path, path))
	}
	ctx := t.Context()
	require.NoError(t, b.Put(ctx, "a/old", nil))
	spoil("a/old")
	for _, key := range []string{"a/new", "b/c/removed"} {
		require.NoError(t, b.Put(ctx, key, nil, objstore.Batched))
	}
	require.NoError(t, b.Delete(ctx, "b/c/removed", objstore.Batched))
	require.NoError(t, b.Sync(ctx))
	require.Empty(t, b.batch)

	require.NoError(t, b.Put(ctx, "a/new", nil, objstore.Batched))
	spoil("a/new")
	require.ErrorIs(t, b.Sync(ctx), syscall.ELOOP)
	require.ErrorIs(t, b.Sync(ctx), syscall.ELOOP, "a failed sync keeps its batch")
}

func TestBatchKeepsChangesDuringASync(t *testing.T) {
	b, err := New(Config{Directory: t.TempDir()})
	require.NoError(t, err)
	put := func(string) error { return b.Put(t.Context(), "a", nil, objstore.Batched) }
	require.NoError(t, put(""))
	b.syncFilesystem = put
	require.NoError(t, b.Sync(t.Context()))
	require.Len(t, b.batch, 1)

	b.syncFilesystem = func(string) error { return syscall.EIO }
	require.ErrorIs(t, b.Sync(t.Context()), syscall.EIO)

	b.syncFilesystem = func(string) error { return nil }
	for i := range maxBatch {
		require.NoError(t, b.addToBatch(t.Context(), fmt.Sprint(i), []objstore.WriteOption{objstore.Batched}))
	}
	require.Len(t, b.batch, 1, "a full batch is synced")
}
