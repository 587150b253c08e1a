package distributor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"logstore/pkg/cluster/completeness"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/ring"
)

var errNoReplicaSet = fmt.Errorf("%w: the stream has no complete replica set", writeapi.ErrUnavailable)

// HandBack stores streams of a stand-in on their whole replica sets, regardless of limits. It does not fail over and
// writes no hints: when it returns nil, the streams are as safe as a regular write. They may be reused then.
func (d *Distributor) HandBack(ctx context.Context, tenant string, streams []writeapi.Stream) error {
	r, ok := d.replicas.(*replicatedIngester)
	if !ok || r.transfer == nil {
		return errNoReplicaSet
	}
	for i := range streams {
		if err := r.handBack(ctx, tenant, &streams[i]); err != nil {
			return err
		}
	}
	return nil
}

func (r *replicatedIngester) handBack(ctx context.Context, tenant string, stream *writeapi.Stream) error {
	var holders []*ring.Member
	for _, m := range r.ring.Replicas(nil, ring.Token(tenant, stream.Hash)) {
		if !m.Self && r.peers.Health(m.Addr) == rpc.Healthy {
			holders = append(holders, &m)
		}
	}
	placement, exposed := completeness.PlacementOf(holders, r.factor)
	if len(holders) < r.factor || exposed && r.zoneAware {
		return errNoReplicaSet
	}
	results := make(chan error, len(holders))
	for _, m := range holders {
		message := rpc.EncodePush([]*writeapi.Stream{stream})
		r.transfer.Send(ctx, m.Addr, tenant, message, r.timeout, func(err error) { results <- err })
	}
	var err error
	for range holders {
		select {
		case failure := <-results:
			err = errors.Join(err, failure)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if err == nil && exposed && r.ledger != nil { // Without zone awareness, replicas may share a zone.
		r.ledger.Expose(placement, time.Now())
		r.ledger.Announce(ctx, placement)
	}
	return err
}
