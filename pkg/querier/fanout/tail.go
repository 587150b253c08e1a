package fanout

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/backoff"
	"logstore/pkg/cluster"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/logql"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/ring"
)

// Tailer subscribes to the pushes that are stored, here and on the other members.
type Tailer struct {
	// Own calls fn for what this member stores until cancel is called.
	Own func(fn func(tenant string, streams []writeapi.Stream)) (cancel func())
	// Members are the others; nil: there are none.
	Members *cluster.Members
	// Ledger decides whether a tail may miss lines while it is not subscribed to all members.
	Ledger *completeness.Ledger
}

// Observe calls see for what is stored of a tenant until cancel is called. tail.Observe describes see and missed.
func (p *Tailer) Observe(id string, matchers []*labels.Matcher, see func([]writeapi.Stream), missed func(time.Time, bool)) (cancel func()) {
	fn := func(streams []writeapi.Stream) { see(writeapi.StreamsWithoutShard(streams)) }
	stopOwn := p.Own(func(who string, streams []writeapi.Stream) {
		if who == id {
			fn(streams)
		}
	})
	if p.Members == nil {
		return stopOwn
	}
	ctx, stop := context.WithCancel(tenant.Inject(context.Background(), id))
	var wg sync.WaitGroup
	subscriber := cluster.Subscriber{Pushed: fn, Missed: missed, Incomplete: p.incomplete}
	wg.Go(func() { p.Members.Subscribe(ctx, matchers, subscriber) })
	wg.Go(func() { reportLoki(ctx, p.Ledger.BesideLoki, missed) })
	return func() {
		stopOwn()
		stop()
		wg.Wait()
	}
}

// reportLoki reports each time in which Loki runs in the cluster as a gap of a tail, until ctx ends.
func reportLoki(ctx context.Context, besideLoki func() bool, missed func(since time.Time, over bool)) {
	var since time.Time
	for {
		switch runs := besideLoki(); {
		case runs && since.IsZero():
			since = time.Now()
			missed(since, false)
		case !runs && !since.IsZero():
			missed(since, true)
			since = time.Time{}
		}
		if backoff.Sleep(ctx, time.Second) != nil {
			return
		}
	}
}

// incomplete reports whether a read without some members may lack lines.
func (p *Tailer) incomplete(ctx context.Context, missing []ring.Member, last bool) bool {
	request := p.Ledger.RecentTicket()
	if last {
		request = p.Ledger.Ticket()
	}
	read := p.Ledger.Begin(ctx, request, time.Now().UnixNano(), &logql.FetchStats{})
	for i := range missing {
		read.Miss(ctx, &missing[i], nil)
	}
	return read.Incomplete()
}
