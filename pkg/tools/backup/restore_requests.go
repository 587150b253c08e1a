package backup

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"logstore/pkg/deletes"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/store/fsck"
)

// RequestReview has the delete requests on which an operator has to decide after a restore.
type RequestReview struct {
	// Pending are not fully processed in the snapshot, and are restored.
	Pending []ReviewedRequest `json:"pending_delete_requests"`
	// Cancelled are pending in the snapshot, too, but are not restored: a later snapshot lacks them and still has their
	// lines (cancellation.go), and none before that one has them as processed.
	Cancelled []ReviewedRequest `json:"cancelled_delete_requests"`
	// Later are only in later snapshots.
	Later []ReviewedRequest `json:"later_delete_requests"`
}

// ReviewedRequest is a delete request in the output of a restore.
type ReviewedRequest struct {
	Tenant string `json:"tenant"`
	ID     string `json:"id"`
	Query  string `json:"query"`
	Start  string `json:"start"`
	End    string `json:"end"`
	Status string `json:"status"`
	// MissingFrom is the first later snapshot that lacks the request, which means that it was cancelled or removed.
	MissingFrom string `json:"missing_from,omitempty"`
}

func reviewed(r *deletes.Request) ReviewedRequest {
	return ReviewedRequest{
		Tenant: r.Tenant,
		ID:     r.ID,
		Query:  r.Query,
		Start:  time.Unix(0, r.First).UTC().Format(time.RFC3339Nano),
		End:    time.Unix(0, r.Last).UTC().Format(time.RFC3339Nano),
		Status: r.Status(),
	}
}

// reviewRequests compares the delete requests of the snapshot with those of the later snapshots. It takes the cancelled
// ones out of the snapshot, because the restored store would carry them out as soon as it starts.
func (r *restoreRun) reviewRequests(ctx context.Context, restored string, later []string) error {
	requests, err := deletes.RequestsIn(itemsOf(r.snap, fsck.DeletesKind))
	if err != nil {
		return err
	}
	review := RequestReview{Pending: []ReviewedRequest{}, Cancelled: []ReviewedRequest{}, Later: []ReviewedRequest{}}
	proof := cancellations{restoreRun: r, restored: restored, filters: map[string][]*deletes.Filter{}}
	for i := range requests {
		if requests[i].Status() != deletes.Processed {
			request := reviewed(&requests[i])
			review.Pending = append(review.Pending, request)
			proof.filters[request.key()] = r.To.Requests.FiltersOf(&requests[i])
		}
	}

	wasProcessed := map[string]bool{}
	for _, name := range later {
		snap, err := r.From.read(ctx, name, func(snapshot.Chunk) {})
		if err == nil {
			requests, err = deletes.RequestsIn(itemsOf(snap, fsck.DeletesKind))
		}
		if err != nil {
			r.Notef("%v; the delete requests of that snapshot are not listed", err)
			continue
		}
		for i := range requests {
			request := reviewed(&requests[i])
			if request.Status == deletes.Processed {
				wasProcessed[request.key()] = true
			}
			if _, isRestored := r.snap.State[fsck.DeletesKind][request.key()]; !isRestored {
				isOlderVersion := func(old ReviewedRequest) bool { return old.key() == request.key() }
				review.Later = append(slices.DeleteFunc(review.Later, isOlderVersion), request)
			}
		}
		for _, list := range [][]ReviewedRequest{review.Pending, review.Later} {
			for i := range list {
				if _, ok := snap.State[fsck.DeletesKind][list[i].key()]; !ok && list[i].MissingFrom == "" {
					list[i].MissingFrom = name
				}
			}
		}
		hasLost := slices.ContainsFunc(snap.Lost, func(lost snapshot.LostDay) bool {
			return lost.Snapshot == restored || slices.Contains(later, lost.Snapshot)
		})
		review.Pending = slices.DeleteFunc(review.Pending, func(request ReviewedRequest) (isCancelled bool) {
			if _, ok := snap.State[fsck.DeletesKind][request.key()]; !ok && !wasProcessed[request.key()] && err == nil {
				isCancelled, err = proof.prove(ctx, request.key(), name, hasLost)
			}
			if isCancelled {
				review.Cancelled = append(review.Cancelled, request)
			}
			return isCancelled
		})
		if err != nil {
			return fmt.Errorf("cannot tell from snapshot %s which delete requests were cancelled: %w", name, err)
		}
	}
	for _, request := range review.Cancelled {
		delete(r.snap.State[fsck.DeletesKind], request.key())
		r.result.DeleteRequests--
	}
	r.result.RequestReview = review
	return nil
}

// key returns the key of the request's item.
func (r *ReviewedRequest) key() string { return r.Tenant + ":" + r.ID }

// checkRequests returns an error if the restored lines could contradict the delete requests of the storage.
func (r *restoreRun) checkRequests(ctx context.Context) error {
	if r.result.DeleteRequests > 0 && r.snap.DeletesEnabled && !r.To.DeletesEnabled {
		return refusef("the snapshot has delete requests, which this configuration would not " +
			"process: set compactor.retention_enabled")
	}
	requests := r.To.Home(fsck.DeletesKind)
	there, err := requests.Items(ctx)
	if err != nil {
		return err
	}
	deletes.OnlyRequests(there)
	for key, item := range there {
		if bytes.Equal(item.Body, r.snap.State[fsck.DeletesKind][key].Body) {
			continue
		}
		return refusef("the storage is not empty: %s has the delete request %s, which is missing or different in the "+
			"snapshot, so a restore could bring deleted lines back. Save the output of logstore delete list, restore "+
			"into empty storage, and create the requests again", requests.Name(), key)
	}
	return nil
}
