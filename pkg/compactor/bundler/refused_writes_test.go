package bundler

import (
	"errors"
	"net/http"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
	"logstore/pkg/store"
	"logstore/pkg/store/skipstore"
)

var errDenied = &objstore.RequestError{Status: http.StatusForbidden, Code: "AccessDenied"}

// leaveWork leaves a day that needs skip indexes, one that needs a merge, one that needs copies, and a void note.
func (d *dayOfJobs) leaveWork() {
	d.flush(20)
	require.NoError(d.t, d.Delete(d.t.Context(), d.list(skipstore.BundlePrefix)[0].Key))
	d.day, d.refs["acme"] = d.day-1, nil
	d.flush(10)
	d.flush(10)
	d.day, d.refs["acme"] = d.day-1, nil
	d.flush(20)
	require.NoError(d.t, d.Put(d.t.Context(), notesPrefix+"void", nil))
}

func TestRefusedOptionalWorkFailsNoPass(t *testing.T) {
	for _, refusal := range []error{errDenied, syscall.EROFS} {
		inDayOfJobs(t, func(t *testing.T, d *dayOfJobs) {
			d.leaveWork()
			d.failRequests(refusal, "put ", "delete ")
			d.passes(2)
			d.requests = nil
			d.passes(20)
			require.Len(t, d.requests, d.count(writeTestKey), "no work is repeated")
			require.Zero(t, d.bundler.backlog.Len())

			d.fail = nil
			d.passes(3)
			_, refs := d.copied()
			require.Len(t, refs, 60)
			require.Empty(t, d.list(writeTestKey))
		})
	}
}

func TestRefusedTableHoldsUpOnlyItself(t *testing.T) {
	inDayOfJobs(t, func(t *testing.T, d *dayOfJobs) {
		newest := d.period.Table(d.day)
		d.leaveWork()
		d.failRequests(errDenied, putBundle+"acme/"+newest)
		d.bundler.PerPass = 20
		d.passes(4)
		_, refs := d.copied()
		require.Len(t, refs, 40)
	})
}

func TestBucketWithoutItsLockIsLeftOut(t *testing.T) {
	inDayOfJobs(t, func(t *testing.T, d *dayOfJobs) {
		d.leaveWork()
		guarded := objstore.Guarded(d.slowBucket)
		d.bundler.Bucket.Index[0] = guarded
		d.bundler.Bucket.Chunks = map[string]store.ObjectStore{d.period.ObjectStore: {Bucket: guarded}}
		d.requests = nil
		reasons := map[objstore.Bucket]error{guarded: errors.New("another compactor holds the lock")}
		require.NoError(t, d.bundler.Pass(objstore.WithReadOnly(t.Context(), reasons)))
		require.Zero(t, d.count(putBundle))
		require.NoError(t, d.bundler.Pass(t.Context()))
		require.NotZero(t, d.count(putBundle))
	})
}

func TestRefusedErasureIsReported(t *testing.T) {
	expire := func(flushed, expired int) func(*dayOfJobs) {
		return func(d *dayOfJobs) {
			d.flush(flushed)
			d.refs["acme"] = d.refs["acme"][expired:]
			d.writeIndex("acme")
		}
	}
	for name, prepare := range map[string]func(*dayOfJobs){
		"copies of missing chunks": func(d *dayOfJobs) { d.removeChunks(d.flushDays(d.day, 1)) },
		"copies of expired chunks": expire(40, 1),
		"some skip indexes":        expire(5, 1),
		"a whole bundle":           expire(5, 5),
	} {
		inDayOfJobs(t, func(t *testing.T, d *dayOfJobs) {
			d.day--
			d.flush(20) // When the copies of this day have been refused, passes leave the bucket out.
			d.day, d.refs["acme"] = d.day+1, nil
			prepare(d)
			time.Sleep(2 * time.Hour)
			d.failRequests(errDenied, "put ", "delete ")
			for range 3 {
				require.ErrorIs(t, d.bundler.Pass(t.Context()), errDenied, name)
			}
		})
	}
}
