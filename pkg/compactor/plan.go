package compactor

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/deletes"
	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/retention"
)

// plan is what a pass removes from a compaction group and adds to it.
type plan struct {
	o       *openTable
	u       *compactionGroup
	periods schema.Periods
	expiry  *tableExpiry
	due     *dueRequests

	// retention is by tenant.
	retention map[string]*retention.Tenant
	// cutoffs are by stream, for tenants whose streams may have different ones.
	cutoffs map[streamID]retention.Cutoffs
	// expiring has the labels of the streams of which chunks expire.
	expiring map[streamID]labels.Labels
	// removed are chunks that are deleted, rewritten or merged, by their keys.
	removed map[string]reason
	// swept are the keys of chunks that retention by size had removed when their rows came.
	swept map[string]bool
	// added are the rows of new chunks, ascending, and addedTo counts them by stream.
	added   []schema.Row
	addedTo map[streamID]int
	// dead are the streams without remaining chunks.
	dead map[streamID]bool
	// deadSeries are the dead streams that no other tenant has either.
	deadSeries map[schema.SeriesID]bool
	// tenants are those that have rows.
	tenants []string
	// nextExpiry is when the next chunk expires that is kept now, in milliseconds.
	nextExpiry int64
	// count is the number of chunk rows that are removed, by reason.
	count map[reason]int
	// horizon covers the chunks that retention removes.
	horizon leader.Horizon
}

// streamID is a stream of a tenant.
type streamID struct {
	tenant string
	series schema.SeriesID
}

// reason is why a chunk's row is removed.
type reason string

const (
	reasonRetention reason = "retention"
	reasonSize      reason = "size"
	reasonDelete    reason = "delete_request"
	reasonMerge     reason = "merge"
)

// changes reports whether the plan changes any row of the group.
func (p *plan) changes() bool { return len(p.count) > 0 || len(p.added) > 0 }

const dayNanos = int64(24 * time.Hour)

// newPlan returns the plan of a compaction group. It writes new chunks, but no index. The plan is ready for complete
// when the queue of merges has finished.
func newPlan(
	ctx context.Context, merges *mergeQueue, u *compactionGroup, expiry *tableExpiry, due *dueRequests, n need,
) (*plan, error) {
	deps := merges.writer.deps
	p := &plan{
		o:          merges.o,
		u:          u,
		periods:    deps.periods,
		expiry:     expiry,
		due:        due,
		retention:  map[string]*retention.Tenant{},
		cutoffs:    map[streamID]retention.Cutoffs{},
		expiring:   map[streamID]labels.Labels{},
		removed:    map[string]reason{},
		swept:      map[string]bool{},
		addedTo:    map[streamID]int{},
		dead:       map[streamID]bool{},
		nextExpiry: maxMilli,
		count:      map[reason]int{},
	}
	lbls, err := p.readSeries(n.again)
	if err != nil {
		return nil, err
	}
	if err := p.findSwept(ctx, deps.chunks); err != nil {
		return nil, err
	}
	return p, p.planChunks(ctx, merges, lbls, n)
}

// complete prepares a plan that has all its new chunks for writing.
func (p *plan) complete() error {
	slices.SortFunc(p.added, func(a, b schema.Row) int { return bytes.Compare(a.Key, b.Key) })
	if err := p.countChunks(); err != nil {
		return err
	}
	if len(p.expiring) > 0 {
		found, err := p.readLabels(func(tenant []byte, series schema.SeriesID) bool {
			_, expires := p.expiring[streamID{string(tenant), series}]
			return expires
		})
		if err != nil {
			return err
		}
		p.expiring = found
	}
	return p.findDeadSeries()
}

// findDeadSeries finds the streams whose rows of label names are removed.
func (p *plan) findDeadSeries() error {
	p.deadSeries = map[schema.SeriesID]bool{}
	for id := range p.dead {
		p.deadSeries[id.series] = true
	}
	if len(p.dead) == 0 || len(p.tenants) == 1 {
		return nil
	}

	return p.eachChunk(func(id streamID, _ []byte, _ schema.ChunkName) error {
		if !p.dead[id] {
			delete(p.deadSeries, id.series)
		}
		return nil
	})
}

// addChunk adds the row of a new chunk of a stream.
func (p *plan) addChunk(id streamID, name schema.ChunkName) {
	for _, span := range p.periods.DayRanges(name.From, name.Through) {
		// The rows of another day are added when that day's table has its turn: its chunk is rewritten to the same
		// bytes.
		if span.Period == p.o.period && span.Day == p.o.day {
			var rows schema.RowBuffer
			p.o.p.AppendChunk(&rows, span, id.series, name)
			p.added = append(p.added, rows.Rows...)
			p.addedTo[id]++
		}
	}
}

const maxMilli = int64(1) << 62

// readSeries collects the tenants, and returns the labels of streams if the rules of their tenant need them.
func (p *plan) readSeries(all bool) (map[streamID]labels.Labels, error) {
	wanted := map[string]bool{}
	lbls, err := p.readLabels(func(name []byte, _ schema.SeriesID) bool {
		if _, known := wanted[string(name)]; !known {
			tenant := string(name)
			p.tenants = append(p.tenants, tenant)
			p.retention[tenant] = p.expiry.decision.Tenant(tenant)
			wanted[tenant] = all || p.retention[tenant].ByStream() || len(p.due.filtersOn(tenant, p.o.day)) > 0
		}
		return wanted[string(name)]
	})
	slices.Sort(p.tenants)
	for id, stream := range lbls {
		if t := p.retention[id.tenant]; t.ByStream() {
			p.cutoffs[id] = t.Stream(stream)
		}
	}
	return lbls, err
}

// readLabels returns the labels of the wanted streams. It asks for the stream of each row.
func (p *plan) readLabels(wanted func(tenant []byte, series schema.SeriesID) bool) (map[streamID]labels.Labels, error) {
	pairs := map[streamID][]string{}
	err := boltindex.MergeRows(p.u.sources, func(row schema.Row) error {
		r, err := p.o.p.ParseRow(row.Key, row.Value)
		if err != nil || r.Kind == schema.KindLabelNames {
			return nil // A row of an unknown kind is kept as it is.
		}
		if wanted(r.Tenant, r.Series) && r.Kind == schema.KindLabel {
			id := streamID{string(r.Tenant), r.Series}
			pairs[id] = append(pairs[id], string(r.Label), string(r.Value))
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("cannot read index table %s: %w", p.o.name, err)
	}
	out := make(map[streamID]labels.Labels, len(pairs))
	for id, list := range pairs {
		out[id] = labels.FromStrings(list...)
	}
	return out, nil
}

// eachChunk calls fn with the chunk rows of the group in order. Rows without a valid chunk key are skipped: they are
// kept.
func (p *plan) eachChunk(fn func(id streamID, key []byte, name schema.ChunkName) error) error {
	var last string // tenants repeat for long, so that their names are not made again for each row
	err := boltindex.MergeRows(p.u.sources, func(row schema.Row) error {
		r, err := p.o.p.ParseRow(row.Key, row.Value)
		if err != nil || r.Kind != schema.KindChunk {
			return nil
		}
		name, err := schema.ParseChunkKey(string(r.Chunk))
		if err != nil {
			return nil
		}
		if last != string(r.Tenant) {
			last = string(r.Tenant)
		}
		return fn(streamID{last, r.Series}, r.Chunk, name)
	})
	if err != nil {
		return fmt.Errorf("cannot read index table %s: %w", p.o.name, err)
	}
	return nil
}

// cutoff returns the times from which on the chunks of a stream are kept.
func (p *plan) cutoff(id streamID) retention.Cutoffs {
	cutoffs, ok := p.cutoffs[id]
	if t := p.retention[id.tenant]; !ok && t != nil {
		return t.Stream(labels.EmptyLabels())
	}
	return cutoffs
}

// goes reports whether the row of a chunk is removed, and why.
func (p *plan) goes(id streamID, key []byte, name schema.ChunkName) (reason, bool) {
	if p.cutoff(id).Expires(name) {
		if p.expiry.decision.ExpiresBySize(name) {
			return reasonSize, true
		}
		return reasonRetention, true
	}
	if p.swept[string(key)] {
		return reasonSize, true
	}
	why, ok := p.removed[string(key)]
	return why, ok
}

// planChunks rewrites chunks for delete requests, and queues the others for merging.
func (p *plan) planChunks(ctx context.Context, merges *mergeQueue, lbls map[streamID]labels.Labels, n need) error {
	filters := map[string][]*deletes.Filter{}
	deleting := false
	for _, tenant := range p.tenants {
		filters[tenant] = p.due.filtersOn(tenant, p.o.day)
		deleting = deleting || len(filters[tenant]) > 0
	}
	if !deleting && !n.merge && !n.again {
		return nil
	}
	r := &rewriter{
		chunkWriter: merges.writer,
		merges:      merges,
		p:           p,
		filters:     filters,
		labels:      lbls,
		merge:       n.merge,
		again:       n.again && merges.writer.deps.requests != nil,
	}
	err := p.eachChunk(func(id streamID, key []byte, name schema.ChunkName) error {
		if p.cutoff(id).Expires(name) || p.swept[string(key)] {
			return nil
		}
		return r.chunk(ctx, id, name)
	})
	if err != nil {
		return err
	}
	return r.finish(ctx)
}

// countChunks counts the chunk rows that are removed and kept, and finds the streams without remaining chunks. The
// chunk rows of a stream are adjacent.
func (p *plan) countChunks() error {
	var current streamID
	stays, gone := 0, 0
	flush := func() {
		if gone > 0 && stays+p.addedTo[current] == 0 {
			p.dead[current] = true
		}
		stays, gone = 0, 0
	}
	err := p.eachChunk(func(id streamID, key []byte, name schema.ChunkName) error {
		if id != current {
			flush()
			current = id
		}
		if why, ok := p.goes(id, key, name); ok {
			p.count[why]++
			p.noteRemoved(id.tenant, name.Through, why)
			if p.cutoff(id).Expires(name) {
				p.expiring[id] = labels.EmptyLabels()
			}
			gone++
			return nil
		}
		stays++
		if cutoff := p.cutoff(id).For(name); cutoff != retention.Never {
			// The chunk expires when the cutoff has moved past its end.
			p.nextExpiry = min(p.nextExpiry, p.expiry.at.UnixMilli()+name.Through-cutoff+1)
		}
		return nil
	})
	flush()
	return err
}

// noteRemoved raises the horizon of a plan for a chunk that it removes, which ends at the given time. The times of
// tenants are rounded up to hours, so that few passes have to write them.
func (p *plan) noteRemoved(tenant string, through int64, why reason) {
	const hour = int64(time.Hour / time.Millisecond)
	if why == reasonSize {
		p.horizon.Size = max(p.horizon.Size, (schema.Day(through)+1)*schema.MillisPerDay)
	}
	if why == reasonRetention {
		p.horizon.RaiseTenant(tenant, (through/hour+1)*hour)
	}
}
