package shipper

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/monotime/monotimetest"
)

func TestUploadAfterTheClockWasSetBack(t *testing.T) {
	w := newWorld(t)
	s := w.open(w.config())
	names := map[string]bool{}
	for i, ahead := range []time.Duration{8 * time.Hour, time.Hour, 8 * time.Hour} {
		setClock(s, func() time.Time { return monotimetest.Stepped(time.Now(), ahead) })
		put(t, s, chunkOf("acme", 1, stream(i)))
		for _, table := range s.uploader.active {
			require.False(t, names[table.file.name], "a name is never used again")
			names[table.file.name] = true
		}
		uploaded := s.UploadBarrier()
		require.NoError(t, s.FlushBefore(t.Context(), time.Now()))
		require.True(t, uploaded())
	}
}
