package shipper

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore/objstoretest"
)

// TestDaysAreOpenedTogether looks up a month with empty caches. That takes a round trip each for the names of the
// tables, the names of their files and the files, and two for the note of the writer's uploads.
func TestDaysAreOpenedTogether(t *testing.T) {
	inBothStores(t, func(t *testing.T, store string) {
		synctest.Test(t, func(t *testing.T) {
			const days = 30
			w := newWorldIn(t, store)
			writer := w.open(w.config())
			for day := range days {
				put(t, writer, chunkOf("acme", day*schema.MillisPerDay/1000, stream(day)))
			}
			require.NoError(t, writer.Flush(t.Context()))

			cfg := w.config()
			cfg.IngesterID = "reader"
			reader := w.open(cfg)
			w.bucket.Bucket = &objstoretest.Slow{Bucket: w.bucket.Bucket}
			month := model.Interval{Start: wholeDay.Start, End: wholeDay.Start + days*(wholeDay.End-wholeDay.Start)}
			trips := objstoretest.RoundTrips(func() { require.Len(t, find(t, reader, "acme", month), days) })
			require.LessOrEqual(t, trips, 5)

			reader.Refresh()
			again := objstoretest.RoundTrips(func() { require.Len(t, find(t, reader, "acme", month), days) })
			require.LessOrEqual(t, again, trips-2, "the files are cached, and all listings are renewed together")
		})
	})
}

// TestDownloadRoom checks that few large files are downloaded at a time, and many small ones.
func TestDownloadRoom(t *testing.T) {
	for size, want := range map[int64]int{0: 8, 1 << 30: 8, 256 << 10: 128} {
		synctest.Test(t, func(t *testing.T) {
			room, started := newDownloadRoom(), make(chan struct{}, 200)
			for range cap(started) {
				go func() {
					if _, err := room.acquire(t.Context(), size); err == nil {
						started <- struct{}{}
					}
				}()
			}
			synctest.Wait()
			require.Len(t, started, want, "size %d", size)
		})
	}
}
