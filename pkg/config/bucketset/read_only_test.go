package bucketset

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/pkg/config"
	"logstore/pkg/objstore"
)

// TestReadOnlyRefusesWrites writes to every bucket of a read-only configuration, as a component might by mistake.
func TestReadOnlyRefusesWrites(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"chunks", "rules"} {
		require.NoError(t, os.Mkdir(filepath.Join(dir, name), 0o700))
	}
	setup, err := config.Load([]string{"-read-only", "-common.path-prefix=" + dir}, os.LookupEnv)
	require.NoError(t, err)
	b, err := New(setup.Config, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	require.NoError(t, err)
	b.Scratch = t.TempDir()

	all, err := b.Index()
	require.NoError(t, err)
	chunks, err := b.Chunks()
	require.NoError(t, err)
	all = append(all, chunks[config.KindFilesystem].Bucket)
	state, err := b.State()
	require.NoError(t, err)
	for _, home := range state.Homes() {
		all = append(all, home)
	}
	for _, bucket := range all {
		require.ErrorIs(t, bucket.Put(t.Context(), "key", nil), objstore.ErrReadOnly, bucket.Name())
		require.ErrorIs(t, bucket.Create(t.Context(), "key", nil), objstore.ErrReadOnly, bucket.Name())
		require.ErrorIs(t, bucket.Delete(t.Context(), "key"), objstore.ErrReadOnly, bucket.Name())
	}
}
