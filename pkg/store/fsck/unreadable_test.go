package fsck

import (
	"context"
	"fmt"
	"io/fs"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/objstore"
)

var faultsOfErrors = map[error]Fault{
	objstore.ErrNotFound:     Missing,
	chunk.ErrChecksum:        Corrupt,
	chunk.ErrForeign:         Corrupt,
	&objstore.CorruptError{}: Corrupt,
	objstore.ErrTruncated:    Withheld,
	&objstore.RequestError{Status: http.StatusForbidden, Err: objstore.ErrArchived}: Withheld,
	&fs.PathError{Err: syscall.EIO}:                                Withheld,
	&fs.PathError{Err: syscall.EACCES}:                             Withheld,
	&objstore.RequestError{Status: http.StatusForbidden}:           NoFault,
	&objstore.RequestError{Status: http.StatusInternalServerError}: NoFault,
	&objstore.RequestError{Err: syscall.EPERM}:                     NoFault,
	&fs.PathError{Err: syscall.EMFILE}:                             NoFault,
	context.Canceled:                                               NoFault,
}

// fail makes the reads of the keys with a prefix fail.
func (r *rig) fail(prefix string, err error) {
	r.objects.before = func(method, key string) error {
		if method == "get" && strings.HasPrefix(key, prefix) {
			return fmt.Errorf("cannot get object: %w", err)
		}
		return nil
	}
}

func TestOneUnreadableChunkCostsOnlyItself(t *testing.T) {
	r := newRig(t)
	bad := r.flush(firstDay, "ann")
	r.flush(firstDay.Add(time.Second), "bob")
	chunks := r.indexed()
	for cause, fault := range faultsOfErrors {
		require.Equal(t, fault, FaultOf(cause), cause)
		r.fail(bad.Key(), cause)
		copied, copyErr := (&Copy{From: r.Bucket}).Run(t.Context(), chunks)
		report, checkErr := Check(t.Context(), r.Bucket, Options{Days: AllDays})
		if fault == NoFault {
			require.ErrorIs(t, copyErr, cause)
			require.ErrorIs(t, checkErr, cause)
			continue
		}
		require.NoError(t, copyErr)
		require.NoError(t, checkErr)
		require.EqualValues(t, 1, copied.Chunks, cause)
		require.Equal(t, bad.Key(), copied.Skipped[0].Key)
		require.EqualValues(t, 1, report.Entries)
		if fault != Missing {
			require.Equal(t, map[Kind]int{DamagedChunk: 1}, report.ByKind, cause)
			require.Equal(t, fault == Withheld, strings.Contains(report.Problems[0].Detail, "may be intact"))
		}
	}

	r.fail("acme/", syscall.EACCES)
	_, err := (&Copy{From: r.Bucket}).Run(t.Context(), chunks)
	require.ErrorContains(t, err, "cannot read any chunk")
	_, err = Check(t.Context(), r.Bucket, Options{Days: AllDays})
	require.ErrorContains(t, err, "cannot read any chunk")
}

func TestCopyReplacesADamagedObject(t *testing.T) {
	from, to := newRig(t), newRig(t)
	key := from.flush(firstDay, "ann").Key()
	copier := Copy{From: from.Bucket, To: to.Bucket, Write: true}
	run := func() *Indexed {
		out, err := copier.Upload(t.Context(), from.indexed(), to.Bucket, "copied", nil)
		require.NoError(t, err)
		return out
	}
	require.EqualValues(t, 1, run().Copied)
	require.Zero(t, run().Copied)

	body, err := to.objects.Get(t.Context(), key)
	require.NoError(t, err)
	body[len(body)-30] ^= 1
	require.NoError(t, to.objects.Put(t.Context(), key, body))
	require.EqualValues(t, 1, run().Repaired)
	_, _, err = to.Open(t.Context(), to.indexed()[0])
	require.NoError(t, err)

	require.NoError(t, from.objects.Put(t.Context(), key, body))
	require.Zero(t, run().Copied, "a damaged original replaces nothing")
}
