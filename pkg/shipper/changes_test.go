package shipper

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
)

func TestAnnouncements(t *testing.T) { inBothStores(t, testAnnouncements) }

func testAnnouncements(t *testing.T, store string) {
	w := newWorldIn(t, store)
	writer, s := w.open(w.config()), w.open(w.config())
	writer.uploader.uploaded = func(c Change) {
		held, _ := writer.Unannounced(c.Files[0].Tenants[0])
		require.NotEmpty(t, held, "a file is held until all members have been told")
		require.False(t, s.Apply(c))
	}
	_, start := writer.Unannounced("acme")
	s.Observe(start)
	put(t, writer, chunkOf("acme", 1, stream(1)))
	held, _ := writer.Unannounced("acme")
	require.True(t, held.Overlaps(wholeDay))
	held, _ = writer.Unannounced("other")
	require.Empty(t, held)
	require.NoError(t, writer.Flush(t.Context()))
	held, at := writer.Unannounced("acme")
	require.Empty(t, held)
	require.False(t, s.Observe(at))
	require.Equal(t, []string{"1 1"}, find(t, s, "acme", wholeDay))
	version := s.Versions(t.Context(), "acme", wholeDay)
	require.Equal(t, version, writer.Versions(t.Context(), "acme", wholeDay))

	// The upload of another tenant costs this one no listing, which would fail.
	put(t, writer, chunkOf("other", 2, stream(2)))
	require.NoError(t, writer.Flush(t.Context()))
	w.bucket.failList.Store(true)
	fetches := &logql.FetchStats{}
	_, err := trySelect(logql.WithFetchStats(t.Context(), fetches), s, "acme", wholeDay)
	require.NoError(t, err)
	require.Zero(t, fetches.Missing.Load())
	w.bucket.failList.Store(false)
	require.Equal(t, []string{"2 2"}, find(t, s, "other", wholeDay))

	// A missed announcement shows in the position, and in the version.
	late := w.open(w.config())
	require.Len(t, find(t, late, "acme", wholeDay), 1)
	writer.uploader.uploaded = nil
	put(t, writer, chunkOf("acme", 3, stream(3)))
	require.NoError(t, writer.Flush(t.Context()))
	require.Len(t, find(t, s, "acme", wholeDay), 1)
	_, at = writer.Unannounced("acme")
	require.True(t, s.Observe(at))
	require.Len(t, find(t, s, "acme", wholeDay), 2)
	require.NotEqual(t, version, s.Versions(t.Context(), "acme", wholeDay))
	late.CatchUp(t.Context(), "acme", wholeDay, s.Versions(t.Context(), "acme", wholeDay))
	require.Len(t, find(t, late, "acme", wholeDay), 2)

	s.Refresh()
	w.bucket.failList.Store(true)
	for _, v := range s.Versions(t.Context(), "acme", wholeDay) {
		require.Zero(t, v, "an old listing has no version")
	}
}
