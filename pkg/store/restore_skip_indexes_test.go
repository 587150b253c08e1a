package store

import (
	"strconv"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/store/skipstore"
)

// TestRestoreSkipIndexes checks that each missing skip index is built once, and that a lost chunk stops nothing.
func TestRestoreSkipIndexes(t *testing.T) {
	o := ObjectStore{Bucket: objstoretest.NewMemory()}
	restore := func(names []schema.ChunkName) int {
		s, err := New(Deps{
			Periods:     schema.Periods{schema.DefaultPeriod},
			Stores:      map[string]ObjectStore{"s3": o, "filesystem": o},
			SkipIndexes: skipstore.DefaultConfig,
			Registerer:  prometheus.NewRegistry(),
		})
		require.NoError(t, err)
		built, err := s.RestoreSkipIndexes(t.Context(), names)
		require.NoError(t, err)
		require.NoError(t, s.SkipIndexes().FlushBuffer(t.Context()))
		return built
	}

	var names []schema.ChunkName
	for k := range 21 {
		c := makeChunk(t, "t", labels.FromStrings("app", strconv.Itoa(k)), 20000*dayNanos)
		names = append(names, schema.ChunkName{ChunkRef: c.ref})
		if lost := k == 0; !lost {
			require.NoError(t, o.Bucket.Put(t.Context(), o.ChunkKey(names[k]), c.object))
		}
	}
	require.Equal(t, 5, restore(names[:6]))
	require.Equal(t, 15, restore(append(names, names...)))
	require.Zero(t, restore(names))
}
