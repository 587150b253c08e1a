package bundler_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/compactor"
	"logstore/pkg/compactor/bundler"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/store/skipstore"
)

// recordBuilds returns the chunks that the bundler reads from now on.
func (w *world) recordBuilds() *[]model.ChunkRef {
	var mu sync.Mutex
	var refs []model.ChunkRef
	build := w.builder.Build
	w.builder.Build = func(ctx context.Context, name schema.ChunkName) ([]byte, error) {
		mu.Lock()
		refs = append(refs, name.ChunkRef)
		mu.Unlock()
		return build(ctx, name)
	}
	return &refs
}

func TestBundlesOfAnEarlierVersionAreRebuiltNewestFirst(t *testing.T) {
	testshort.Skip(t)
	w := newWorld(t, "l29-v12-raw", 1000)
	w.finish(t)
	w.ripen(t)
	for name := range w.bundles(t) {
		data, err := w.Bucket.Get(t.Context(), name.Key())
		require.NoError(t, err)
		require.NoError(t, w.Delete(t.Context(), name.Key()))
		name.State = "0503" + name.State[len(skipstore.BundleVersions):]
		require.NoError(t, w.Put(t.Context(), name.Key(), data))
	}

	w.restart(t, 1)
	order, all := w.recordBuilds(), len(w.chunks(t))
	for built := 1; built <= all; built++ {
		require.NoError(t, w.pass(t))
		require.Equal(t, compactor.SkipIndexesLeft{Missing: all - built}, w.builder.Left())
		require.Equal(t, float64(all-built), w.metric(t, "logstore_compactor_skipindex_pending_chunks"))
		w.now = w.now.Add(2 * time.Hour)
	}
	newestFirst := func(x, y model.ChunkRef) int { return int(schema.Day(y.From) - schema.Day(x.From)) }
	require.True(t, slices.IsSortedFunc(*order, newestFirst))
	w.finish(t)
	w.ripen(t)
	w.sound(t)
}

func TestBuildsEndWithTheTimeOfThePass(t *testing.T) {
	w := newWorld(t, "l29-v12-raw", 1000)
	var mu sync.Mutex
	now, write := w.now, w.builder.Write
	w.builder.PassTime = time.Minute
	w.builder.Now = func() time.Time {
		mu.Lock()
		defer mu.Unlock()
		return now
	}
	w.builder.Write = func(ctx context.Context, encoded map[model.ChunkRef][]byte) error {
		mu.Lock()
		now = now.Add(time.Minute)
		mu.Unlock()
		return write(ctx, encoded)
	}
	require.NoError(t, w.pass(t))
	require.NotEmpty(t, w.described(t))
	require.Positive(t, w.builder.Left().Missing)
	require.Equal(t, len(w.chunks(t))-len(w.described(t)), w.builder.Left().Missing)
}

// TestHelpersBuild also requires that a helper has written all that it has built when it answers. Otherwise it could
// write the values of lines after the leader has erased them.
func TestHelpersBuild(t *testing.T) {
	w := newWorld(t, "l29-v12-raw", 1000)
	other := w.builder
	helped := w.recordBuilds()
	w.restart(t, 1000)
	w.builder.BuildHelpers = func() []bundler.BuildHelper {
		return []bundler.BuildHelper{
			{Name: "old", Merge: func(context.Context, *bundler.BuildTask) (bundler.BuildResult, error) {
				return bundler.BuildResult{}, errors.New("unknown call")
			}},
			{Name: "new", Merge: func(ctx context.Context, task *bundler.BuildTask) (bundler.BuildResult, error) {
				var sent bundler.BuildTask
				encoded, err := json.Marshal(task)
				if err := errors.Join(err, json.Unmarshal(encoded, &sent)); err != nil {
					return bundler.BuildResult{}, err
				}
				return other.RunBuild(ctx, &sent)
			}},
		}
	}
	require.NoError(t, w.pass(t))
	require.NotEmpty(t, *helped)
	require.Len(t, w.described(t), len(w.chunks(t)))
	require.Equal(t, float64(len(w.chunks(t))), w.metric(t, "logstore_compactor_skipindex_chunks_total"))

	_, err := other.RunBuild(t.Context(), &bundler.BuildTask{Versions: "ffff"})
	require.ErrorContains(t, err, "versions")
}
