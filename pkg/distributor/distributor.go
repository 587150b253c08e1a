package distributor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/lru"
	"logstore/internal/trace"
	"logstore/pkg/cluster/watermark"
	"logstore/pkg/ingestrules"
	"logstore/pkg/limits"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/discards"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

// Ingester stores streams. When Push returns nil or a *writeapi.RejectedError, everything that is not refused is
// durable. It retains nothing of the entries, whose bytes belong to the request. A push may have several streams with
// the same labels.
type Ingester interface {
	Push(ctx context.Context, tenant string, streams []writeapi.Stream) error
}

// Members returns the number of members that share a tenant's pushes.
type Members interface {
	Healthy() int
}

// Distributor validates pushes and writes them to their replicas. It is safe for concurrent use.
type Distributor struct {
	cfg      Config
	limits   *limits.Overrides
	members  Members
	replicas Ingester
	// isolated is Deps.Isolated.
	isolated func(context.Context) (bool, time.Duration)
	metrics  *metrics
	log      *slog.Logger
	// split is nil if there is one member.
	split *streamSharder
	// schema is Config.Oldest in nanoseconds.
	schema int64
	// clockSkew is that of Deps.
	clockSkew func() (time.Duration, bool)
	// rules is Deps.Rules.
	rules func() *ingestrules.Set

	validators sync.Pool
	tenants    *lru.Registry[string, *tenantState]
	streams    streamCache
}

// Deps are the dependencies of a distributor.
type Deps struct {
	Limits  *limits.Overrides
	Members Members
	// Ingester is the local one, ID its name in metrics.
	Ingester Ingester
	ID       string
	// SyncIngester waits for the syncs that Ingester has delayed; nil: it delays none.
	SyncIngester func() error
	// Ring and Peers are set in a cluster; nil: the local ingester gets everything.
	Ring  Ring
	Peers Peers
	// Transfer calls the same members as Peers, which then refuse nothing for its age or for limits.
	Transfer Peers
	// Isolated reports whether there are peers, and for how long none was reachable although one may be running.
	Isolated func(ctx context.Context) (others bool, since time.Duration)
	// Ledger is told where the replicas of under-replicated streams are. It is set in a cluster.
	Ledger Ledger
	// ZoneAware is set if the ring places replicas in different zones.
	ZoneAware bool
	// Watermarks asks the members which of their lines are in the bucket. Hints need it.
	Watermarks func(ctx context.Context) watermark.Marks
	// FreeBytes returns the free space on the disk of the hints, if that is known; nil: it never is.
	FreeBytes func() (int64, bool)
	// Rules returns the ingest rules in effect; nil: there never are any.
	Rules func() *ingestrules.Set
	// Discards counts refused and dropped lines. It may be nil.
	Discards *discards.Counter
	// ClockSkew returns how far the clock is ahead of that of the object store, if that is known; nil: it never is.
	ClockSkew  func() (time.Duration, bool)
	Registerer prometheus.Registerer
	Log        *slog.Logger
}

// New returns a distributor that writes valid streams to the ingesters.
func New(cfg Config, deps Deps) (*Distributor, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("distributor: %w", err)
	}
	d := &Distributor{
		cfg:        cfg,
		limits:     deps.Limits,
		members:    deps.Members,
		metrics:    newMetrics(deps.Registerer, deps.Discards),
		log:        deps.Log,
		schema:     cfg.schema(),
		clockSkew:  deps.ClockSkew,
		rules:      deps.Rules,
		validators: sync.Pool{New: func() any { return new(validator) }},
		streams:    streamCache{infos: lru.NewGenerations[streamKey, *streamInfo](cfg.CachedStreamBytes)},
	}
	d.tenants = newTenants(d.metrics)
	d.replicas = &localIngester{Ingester: deps.Ingester, id: deps.ID, metrics: d.metrics}
	if deps.Ring == nil {
		return d, nil
	}
	r := &replicatedIngester{
		factor: cfg.ReplicationFactor, timeout: cfg.RemoteTimeout, ring: deps.Ring, peers: deps.Peers, transfer: deps.Transfer, local: deps.Ingester,
		metrics: d.metrics, log: deps.Log, writes: newReplicatedWrites(),
		ledger: deps.Ledger, zoneAware: deps.ZoneAware, syncLocal: deps.SyncIngester,
	}
	d.replicas, d.isolated = r, deps.Isolated
	d.split = &streamSharder{ring: deps.Ring, members: deps.Members, factor: cfg.ReplicationFactor, from: cfg.SplitFrom, splits: d.metrics.splits, log: deps.Log}
	if cfg.HintsDir != "" && cfg.ReplicationFactor > 1 {
		hinted, err := openHints(cfg, deps, r)
		if err != nil {
			// A full disk must not prevent the start.
			deps.Log.Error("cannot open the log of hints (pushes that a replica missed), "+
				"under-replicated streams will not be repaired", "err", err)
			return d, nil
		}
		r.hints = hinted
		hinted.register(deps.Registerer)
	}
	return d, nil
}

// Run replays hints, and checks whether this member is isolated, until ctx ends.
func (d *Distributor) Run(ctx context.Context) error {
	r, ok := d.replicas.(*replicatedIngester)
	if !ok || d.isolated == nil {
		<-ctx.Done()
		return nil
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { r.watch(ctx, d.isolated, d.cfg.IsolatedFor) })
	if r.hints == nil {
		<-ctx.Done()
		return nil
	}
	return r.hints.run(ctx)
}

// PendingHints returns the number of under-replicated streams in the hints of this member.
func (d *Distributor) PendingHints() int64 {
	if r, ok := d.replicas.(*replicatedIngester); ok && r.hints != nil {
		return r.hints.count.Load()
	}
	return 0
}

// Push validates a request of the context's tenant and stores its valid entries. It modifies the request, which the
// caller releases afterwards. The error, if any, is a *PushError; what it does not name is stored.
func (d *Distributor) Push(ctx context.Context, req *wire.PushRequest) error {
	ctx, span := trace.Start(ctx, "distributor push")
	err := d.push(ctx, req, span)
	span.End(err)
	return err
}

func (d *Distributor) push(ctx context.Context, req *wire.PushRequest, span *trace.Span) error {
	id, err := tenant.ID(ctx)
	if err != nil {
		return tenantError(err)
	}
	if len(req.Streams) == 0 && len(req.Refused) == 0 {
		return &PushError{Status: statusNoStreams, Text: "error at least one valid stream is required for ingestion"}
	}
	now := time.Now()
	lim := d.limits.For(id)
	t := d.tenantState(id)
	c := d.validators.Get().(*validator)
	defer d.putValidator(c)
	c.reset(t.id, lim, d.metrics, d.schema, now)
	c.client, c.beforeV13 = req.Client, d.cfg.BeforeV13
	c.split, c.clockSkew, c.cache = d.split, d.clockSkew, &d.streams
	if d.rules != nil {
		c.rules = d.rules()
	}
	c.infos, c.fields = d.find(t, lim, req.Streams, c.infos, now)
	c.unread(req)
	for i := range req.Streams {
		s := &req.Streams[i]
		if masked := c.bindRules(s, c.infos[i]); masked != nil {
			c.infos[i] = d.parse(t.id, d.labelRules(t, lim), string(wire.AppendLabels(nil, masked)))
		}
		c.client.Address = cmp.Or(s.Sender, req.Client.Address)
		c.stream(c.infos[i], s.Entries)
		c.streamRules.Release()
	}
	c.client = req.Client
	c.discardUnread(req)
	span.Int("logstore.streams", int64(len(req.Streams)))
	span.Int("logstore.lines", int64(c.lines))
	span.Int("logstore.bytes", int64(c.bytes))
	t.lines.Add(float64(c.lines))
	t.bytes.Add(float64(c.bytes))
	t.rate.add(time.Now(), int64(c.bytes))
	if c.metadataBytes > 0 {
		d.metrics.metadataBytes.WithLabelValues(t.id).Add(float64(c.metadataBytes))
	}
	if len(c.streams) == 0 {
		return c.rejections.answer(0)
	}
	if refused, err := d.refuseAll(t, c, now); refused {
		return err
	}
	return d.write(ctx, t, c)
}

// maxPooledMeta bounds the arenas that go back to the pool.
const maxPooledMeta = 1 << 18

func (d *Distributor) putValidator(c *validator) {
	c.shortened, c.cuts = nil, nil
	if cap(c.meta) <= maxPooledMeta && cap(c.records) <= maxPooledMeta {
		d.validators.Put(c)
	}
}

// refuseAll reports whether the whole request is refused: ingestion is blocked, or too fast.
func (d *Distributor) refuseAll(t *tenantState, c *validator, now time.Time) (bool, error) {
	lim := c.limits
	if until := lim.BlockIngestionUntil; now.Before(until) {
		c.discard(reasonBlocked, lim.BlockIngestionStatusCode, c.kept...)
		status := lim.BlockIngestionStatusCode
		if status == 200 {
			return true, nil
		}
		return true, &PushError{Status: status, Refused: c.lines, Text: fmt.Sprintf("ingestion blocked for user '%s' until '%s' with status code '%d'", t.id, until.Format(time.RFC3339), status)}
	}
	members := d.members.Healthy()
	perSecond, burst := ingestionRate(lim, members)
	wait := t.take(c.keptBytes, perSecond, burst, now)
	if wait == 0 {
		return false, nil
	}
	c.discard(reasonRateLimited, statusTooMany, c.kept...)
	text := fmt.Sprintf(
		"ingestion rate limit exceeded for user %s (limit: %d bytes/sec) while attempting to ingest '%d' lines totaling '%d' bytes,"+
			" reduce log volume or contact your Loki administrator to see if the limit can be increased", t.id, int(perSecond), c.keptLines, c.keptBytes)
	if c.keptBytes > burst {
		text += fmt.Sprintf("; the push is larger than the burst size of %d bytes and is only accepted after an idle "+
			"period: retry it, send smaller batches, or raise limits_config.ingestion_burst_size_mb", burst)
	}
	return true, &PushError{Status: statusTooMany, RetryAfter: wait, Refused: c.lines, Text: text, TryOtherMember: members > 1}
}

// write writes the valid streams to the ingester and merges its rejections with those of the validation.
func (d *Distributor) write(ctx context.Context, t *tenantState, c *validator) error {
	err := d.replicas.Push(ctx, t.id, c.streams)
	stored := c.keptLines
	var refused *writeapi.RejectedError
	switch {
	case err == nil:
	case errors.As(err, &refused):
		for i := range refused.Rejections {
			r := &refused.Rejections[i]
			r.Labels = writeapi.TextWithoutShard(r.Labels)
			c.discard(r.Kind.Reason(), rejectionStatus(r.Kind), part{stream: r.Labels, lines: r.Entries, bytes: r.Bytes})
			stored -= r.Entries
		}
		c.rejections.refused(refused, t.id)
	default:
		d.log.WarnContext(ctx, "push not stored", "tenant", t.id, "streams", len(c.streams), "lines", c.keptLines, "err", err)
		if ctx.Err() == nil {
			c.remember(unavailableReason(err), discards.Retried, c.kept...)
		}
		return ingesterError(ctx, err)
	}
	if stored > 0 {
		c.countShortened()
	}
	return c.rejections.answer(max(0, stored))
}
