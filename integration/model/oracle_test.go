//go:build linux

package model

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
)

var tenants = []string{"tenant1", "tenant2"}

const (
	maxBatch = 200
	// allLines is a limit above the number of lines in any history.
	allLines = 100000
)

// presence is what the model demands of a line.
type presence int

const (
	// required lines were acknowledged. A complete answer has them.
	required presence = iota
	// optional lines may be there or not: their push failed, or retention may have removed them.
	optional
	// forbidden lines were deleted.
	forbidden
)

// line is a line that a client has sent. No two lines have the same timestamp.
type line struct {
	refeval.Entry
	tenant   string
	batch    int
	presence presence
	// deletedBy is the first delete request that selects a forbidden line.
	deletedBy int
	// straggler is set once a push of the line has failed: that push may take effect at any later time.
	straggler bool
}

// deleteRequest is a delete request that a client has sent.
type deleteRequest struct {
	tenant   string
	query    *syntax.LogQuery
	from, to int64
	id       string
	sent     time.Time
	// processed is set when all members have long reported the request as processed. It does not apply to lines that
	// are pushed after that.
	processed bool
}

func (r *deleteRequest) selects(l *line) bool {
	if l.tenant != r.tenant || l.Timestamp < r.from || l.Timestamp > r.to {
		return false
	}
	_, kept := refeval.Run(r.query.Stages, &l.Entry)
	return kept && len(refeval.Select([]refeval.Entry{l.Entry}, r.query.Matchers)) > 0
}

// oracle is the model of the store: a list of lines, and what clients were told about each of them.
type oracle struct {
	cfg *Config
	// pool has the streams, lines and metadata that batches are made of.
	pool    []refeval.Entry
	batches map[int][]*line
	lines   map[int64]*line
	deletes []*deleteRequest
	// diskWasFull is set once another program has filled the disk, after which max_disk_percent may remove days.
	diskWasFull bool
}

func newOracle(h *History) *oracle {
	return &oracle{
		cfg:     &h.Config,
		pool:    refeval.NewRandom(h.Seed).Entries(10*maxBatch, 0, time.Hour),
		batches: map[int][]*line{},
		lines:   map[int64]*line{},
	}
}

// linesOf returns the lines of a batch, the same ones each time.
func (o *oracle) linesOf(b *Batch) []*line {
	if lines := o.batches[b.ID]; lines != nil {
		return lines
	}
	r := rand.New(rand.NewPCG(uint64(b.ID), 3))
	from, to := o.cfg.window(b.Window)
	if b.Window == liveWindow {
		from, to = to.Add(-4*time.Second), to.Add(-time.Second)
	} else if b.Minute > 0 {
		to = from.Add(time.Duration(b.Minute) * time.Minute)
		from = to.Add(-time.Minute)
	}
	lines := make([]*line, b.Lines)
	for i := range lines {
		// The nanoseconds make the timestamp unique. No line is near a full second, where ranges begin and end.
		at := from.Add(time.Duration(r.Int64N(int64(to.Sub(from))))).Truncate(time.Second)
		at = at.Add(time.Duration(2+r.IntN(996))*time.Millisecond + time.Duration(b.ID*maxBatch+i))
		lines[i] = &line{Entry: oneOf(r, o.pool...), tenant: b.Tenant, batch: b.ID, presence: optional}
		lines[i].Timestamp = at.UnixNano()
		o.lines[at.UnixNano()] = lines[i]
	}
	if !b.Shuffled {
		slices.SortFunc(lines, byTime)
	}
	o.batches[b.ID] = lines
	return lines
}

func byTime(a, b *line) int { return cmp.Compare(a.Timestamp, b.Timestamp) }

// pushed records the answer to a push.
func (o *oracle) pushed(lines []*line, acknowledged bool) {
	for _, l := range lines {
		l.straggler = l.straggler || !acknowledged
		pending := slices.ContainsFunc(o.deletes, func(r *deleteRequest) bool { return !r.processed && r.selects(l) })
		switch {
		case acknowledged && !pending:
			l.presence = required
		case l.presence == forbidden:
			l.presence = optional
		}
	}
}

// deleted records a delete request. One that was not acknowledged has no ID, and may still have been stored.
func (o *oracle) deleted(r *deleteRequest) {
	for _, l := range o.lines {
		switch {
		case l.presence == forbidden || !r.selects(l):
		case r.id == "" || l.straggler:
			l.presence = optional
		default:
			l.presence, l.deletedBy = forbidden, len(o.deletes)
		}
	}
	o.deletes = append(o.deletes, r)
}

// retention returns the retention period of a line, 0 if it has none.
func (o *oracle) retention(l *line) time.Duration {
	if o.cfg.RetentionOfA > 0 && l.Stream.Get("app") == "a" {
		return o.cfg.RetentionOfA
	}
	return o.cfg.Retention
}

// mayExpire reports whether retention may have removed a line by now.
func (o *oracle) mayExpire(l *line) bool {
	at := time.Unix(0, l.Timestamp)
	if period := o.retention(l); period > 0 && time.Since(at) > period {
		return true
	}
	bySize := o.cfg.MaxBytes != "" || o.cfg.MaxDiskPercent > 0 && o.diskWasFull
	return bySize && at.Before(time.Now().Truncate(day))
}

// pollTime is how long a member that missed the broadcast of a delete request may take to find it in the bucket.
const pollTime = 15 * time.Second

// presenceAt returns what is demanded of a line in an answer of a member. The deletion of a line binds a member that
// has seen the request in every answer. It binds any other member in complete answers, once it had time to poll.
func (o *oracle) presenceAt(l *line, m *member, complete bool) presence {
	switch {
	case l.presence == forbidden && l.deletedBy >= m.knows:
		if !complete || time.Since(o.deletes[l.deletedBy].sent) < pollTime {
			return optional
		}
	case l.presence == required && (!complete || o.mayExpire(l)):
		return optional
	}
	return l.presence
}

// within returns the lines of some tenants in a time range, oldest first.
func (o *oracle) within(tenant string, from, to time.Time) []*line {
	var lines []*line
	for _, l := range o.lines {
		if sees(tenant, l) && l.Timestamp >= from.UnixNano() && l.Timestamp < to.UnixNano() {
			lines = append(lines, l)
		}
	}
	slices.SortFunc(lines, byTime)
	return lines
}

// entriesOf returns lines as a query of one tenant, or of several tenants, sees them.
func entriesOf(lines []*line, tenant string) []refeval.Entry {
	entries := make([]refeval.Entry, len(lines))
	for i, l := range lines {
		if entries[i] = l.Entry; seesSeveral(tenant) {
			entries[i].Stream = labels.NewBuilder(l.Stream).Set("__tenant_id__", l.tenant).Labels()
		}
	}
	return entries
}
