package app

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/compactor"
)

// callUploadIndex makes a member upload the index rows that are older than an age.
var callUploadIndex = cluster.Call[time.Duration, cluster.None]{
	Name:     "index-upload",
	Question: cluster.JSON[time.Duration](),
	Answer:   cluster.Nothing,
	Timeout:  time.Minute,
}

// uploadIndex serves callUploadIndex.
func (a *App) uploadIndex(ctx context.Context, age time.Duration) (cluster.None, error) {
	return cluster.None{}, a.shipper.FlushBefore(ctx, time.Now().Add(-age))
}

// uploadIndexes makes all members upload the index rows that are older than an age. Members of earlier releases do not
// know the call, and are not waited for.
func (a *App) uploadIndexes(ctx context.Context, age time.Duration) error {
	if !a.set.Clustered {
		// The index may share a full disk with the chunks, so their removal must not wait for it.
		if _, err := a.uploadIndex(ctx, age); err != nil && ctx.Err() == nil {
			a.logger.Warn("cannot upload index files before chunks are removed", "err", err)
		}
		return nil
	}
	if err := a.noneAwaited(); err != nil {
		return err
	}
	answers := callUploadIndex.Ask(ctx, a.members, cluster.Everybody, age)
	answers = slices.DeleteFunc(answers, func(answer cluster.Answer[cluster.None]) bool {
		return errors.Is(answer.Err, rpc.ErrUnknown)
	})
	_, err := a.uploadIndex(ctx, age)
	return errors.Join(err, cluster.Failed(answers))
}

// noneAwaited returns an error that names the dead members that the ring has removed and that may still come back.
func (a *App) noneAwaited() error {
	ids := a.ledger.Awaited()
	if len(ids) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %s may come back after its removal from the ring; if not, POST /ring?forget=%s",
		compactor.ErrUnresponsive, strings.Join(ids, ", "), ids[0])
}

// forget removes a dead member from the ring for good, so that the compactor does not wait for it any more. That also
// applies to a member that the ring has removed already.
func (a *App) forget(id string) error {
	err := a.ring.Forget(id)
	a.ledger.GiveUp(id)
	return err
}
