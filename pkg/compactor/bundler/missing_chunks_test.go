package bundler

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

const runsOfDay = 40

// flushDays flushes the runs of some consecutive days, and returns their chunks.
func (d *dayOfJobs) flushDays(first int64, days int) (refs []model.ChunkRef) {
	for day := range int64(days) {
		d.day, d.refs["acme"] = first+day, nil
		d.flush(runsOfDay)
		refs = append(refs, d.refs["acme"]...)
	}
	return refs
}

// removeChunks removes objects, and leaves the index alone.
func (d *dayOfJobs) removeChunks(refs []model.ChunkRef) {
	for _, ref := range refs {
		require.NoError(d.t, d.store.DeleteChunk(d.t.Context(), d.bundler.Bucket.NameOf(ref)))
	}
}

// failRequests answers the requests with some prefixes with an error, which may be nil, and counts them.
func (d *pastDay) failRequests(err error, prefixes ...string) (count *int) {
	count = new(int)
	d.fail = func(request string) error {
		if !slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(request, prefix) }) {
			return nil
		}
		*count++
		return err
	}
	return count
}

func TestCopiesGoWithExpiredChunks(t *testing.T) {
	for expired, mostProbes := range map[int]int{0: 2, runsOfDay: 5, runsOfDay + 17: 22, 4 * runsOfDay: 12} {
		inDayOfJobs(t, func(t *testing.T, d *dayOfJobs) {
			refs := d.flushDays(d.day+2, 4)
			time.Sleep(3 * 24 * time.Hour) // No day was imported, and the last one is today.
			d.passes(2)
			d.removeChunks(refs[:expired])
			probes, announced := d.failRequests(nil, "stat "), false
			d.bundler.CopiesDropped = func(context.Context) { announced = true }
			time.Sleep(probeEvery)
			d.passes(3)
			keys, left := d.copied()
			require.Subset(t, refs[expired:], left)
			require.GreaterOrEqual(t, len(left), len(refs)-expired-runsOfDay/8)
			require.LessOrEqual(t, *probes, mostProbes)
			require.Equal(t, expired > 0, announced)

			*probes = 0
			d.restart()
			d.passes(3)
			later, _ := d.copied()
			require.Equal(t, keys, later)
			require.LessOrEqual(t, *probes, 2+min(expired, 1), "two for the oldest copies, one for a restore")
			require.Zero(t, d.read.Load(), "no chunk is copied again")
		})
	}
}

func TestRemovedTenantPushesAgain(t *testing.T) {
	inDayOfJobs(t, func(t *testing.T, d *dayOfJobs) {
		d.removeChunks(d.flushDays(d.day-1, 2))
		time.Sleep(time.Minute)
		d.flush(runsOfDay)
		sameDay := d.refs["acme"][runsOfDay:]
		earlierDay := d.flushDays(d.day-5, 1)
		d.bundler.PerPass = 0
		d.passes(1)
		_, left := d.copied()
		require.ElementsMatch(t, slices.Concat(sameDay, earlierDay), left)
	})
}

func TestFailedProbeIsNoAbsence(t *testing.T) {
	inDayOfJobs(t, func(_ *testing.T, d *dayOfJobs) {
		refs := d.flushDays(d.day, 1)
		d.removeChunks(refs)
		for _, err := range []error{
			errDenied,
			&objstore.RequestError{Status: http.StatusServiceUnavailable},
			context.DeadlineExceeded,
		} {
			d.failRequests(err, "stat ")
			d.passes(1)
			d.requireCopied(refs)
		}
		d.fail = nil
		d.passes(1)
		d.requireCopied(nil)
	})
}

func TestChunksThatLeftTheIndexCostNoOtherCopy(t *testing.T) {
	inDayOfJobs(t, func(_ *testing.T, d *dayOfJobs) {
		refs := d.flushDays(d.day, 1)
		d.removeChunks([]model.ChunkRef{refs[0], refs[runsOfDay-1]})
		d.refs["acme"] = refs[1 : runsOfDay-1]
		d.writeIndex("acme")
		d.passes(8)
		d.requireCopied(d.refs["acme"])
	})
}

func TestImportedDaysHideNoExpiredChunks(t *testing.T) {
	inDayOfJobs(t, func(t *testing.T, d *dayOfJobs) {
		today := d.day + 2
		expired := d.flushDays(today, 2)
		left := d.flushDays(today+2, 3)
		time.Sleep(10 * 24 * time.Hour)
		left = append(left, d.flushDays(today-9, 6)...)
		// As after an upgrade, all copies are younger than all chunks.
		time.Sleep(time.Hour)
		keys, _ := d.copied()
		for _, key := range keys {
			require.NoError(t, d.Bucket.Delete(t.Context(), key))
		}
		d.passes(3)
		_, copied := d.copied()
		require.Len(t, copied, len(expired)+len(left))

		d.removeChunks(expired)
		d.restart()
		d.passes(1)
		_, copied = d.copied()
		require.ElementsMatch(t, left, copied)
	})
}

func TestRestoredChunksAreCopiedAgain(t *testing.T) {
	inDayOfJobs(t, func(t *testing.T, d *dayOfJobs) {
		refs := d.flushDays(d.day-1, 2)
		d.failRequests(objstore.ErrNotFound, "stat ")
		d.passes(3)
		_, copied := d.copied()
		require.Empty(t, copied)

		d.fail = nil
		time.Sleep(probeEvery)
		d.passes(3)
		_, copied = d.copied()
		require.ElementsMatch(t, refs, copied)
	})
}

func TestImportedDaysAreNotAllProbed(t *testing.T) {
	inDayOfJobs(t, func(t *testing.T, d *dayOfJobs) {
		d.flushDays(d.day-20, 16)
		probes := d.failRequests(nil, "stat ")
		d.passes(1)
		require.LessOrEqual(t, *probes, 2*5, "the first day, and a binary search of the others")
	})
}
