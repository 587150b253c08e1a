//go:build linux

package model

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	pkgmodel "logstore/pkg/model"
)

var tenants = []string{"tenant1", "tenant2"}

const (
	maxBatch = 200
	// allLines is a limit above the number of lines in any history.
	allLines    = 100000
	tenantLabel = "__tenant_id__"
)

// presence is what the model demands of a line.
type presence int

const (
	// required lines were acknowledged. A complete answer has them.
	required presence = iota
	// optional lines may be there or not: their push failed, their replicas were lost, or retention may have removed
	// them.
	optional
	// forbidden lines were deleted.
	forbidden
)

// line is a line that a client has sent.
type line struct {
	refeval.Entry
	// identity tells the line from the tenant's other lines with the same timestamp.
	identity string
	tenant   string
	batch    int
	presence presence
	// deletedBy is the first delete request that selects a forbidden line.
	deletedBy int
	// straggler is set if the line may reach the bucket after a delete request: its push has failed, or one of its
	// holders was forgotten. That ends when the cluster has settled.
	straggler bool
	// stored is set once a required line is surely in the bucket. Until then it has at least so many replicas.
	stored   bool
	replicas int
	// flushed is set while no member has the line in its memory, its log or its hints.
	flushed bool
	// created is a time before the first push of the line.
	created time.Time
	// seenExpired is set while the last listing has lacked the line because of an expiry.
	seenExpired bool
	// astray is set if the line may have gone to the wrong bucket. No later flush makes it stored.
	astray bool
	// firstTerm is the first term that may have expired the line. A restore makes up for the terms before it.
	firstTerm int
	// levels are the detected levels with which the line was pushed. level is the one that was last pushed or returned.
	levels []string
	level  string
}

// identityOf returns the text and the labels with which a query without stages returns an entry.
func identityOf(e *refeval.Entry) string {
	l, _ := refeval.Run(nil, e)
	return identity(l.Text, labels.FromMap(l.Labels))
}

// identity leaves out the detected level, which depends on the release that has stored the line.
func identity(text string, lbls labels.Labels) string {
	return labels.NewBuilder(lbls).Del(logline.DetectedLevel).Labels().String() + text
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
	cancelled bool
	// hidStored has the lines that were surely in the bucket when the request made them forbidden.
	hidStored map[*line]bool
}

// counts reports whether the store must list the request and carry it out.
func (r *deleteRequest) counts() bool { return r.id != "" && !r.cancelled }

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
	// all has all lines, and byTime the lines of each timestamp.
	all     []*line
	byTime  map[int64][]*line
	deletes []*deleteRequest
	// terms has the settings of expiry in the order of their changes.
	terms []*term
	// diskWasFull is set once another program has filled the disk, after which max_disk_percent may remove days.
	diskWasFull bool
	// bytesWritten is the size of all objects that were ever written to a directory. Below max_bytes no day may be
	// removed.
	bytesWritten atomic.Int64
	// bucketReadable is set while nothing keeps a member from reading the bucket.
	bucketReadable bool
}

func newOracle(h *History) *oracle {
	return &oracle{
		cfg:            &h.Config,
		pool:           refeval.NewRandom(h.Seed).Entries(10*maxBatch, 0, time.Hour),
		batches:        map[int][]*line{},
		byTime:         map[int64][]*line{},
		terms:          []*term{{Expiry: h.Config.Expiry}},
		bucketReadable: true,
	}
}

// linesOf returns the lines of a batch, the same ones each time.
func (o *oracle) linesOf(b *Batch) []*line {
	if lines := o.batches[b.ID]; lines != nil {
		return lines
	}
	seed := b.ID
	if b.Twin != nil {
		seed = b.Twin.Seed
	}
	r := rand.New(rand.NewPCG(uint64(seed), 3))
	nextEntry := o.entrySource(r, b)
	from, to := o.cfg.window(b.Window)
	if b.Window == liveWindow {
		from, to = to.Add(-4*time.Second), to.Add(-time.Second)
	} else if b.Minute > 0 {
		to = from.Add(time.Duration(b.Minute) * time.Minute)
		from = to.Add(-time.Minute)
	}
	var lines []*line
	for i := range b.Lines {
		// The nanoseconds make the timestamp unique, and keep it away from the full seconds where ranges begin and end.
		at := from.Add(time.Duration(r.Int64N(int64(to.Sub(from))))).Truncate(time.Second)
		unique := time.Duration(2+r.IntN(996))*time.Millisecond + time.Duration(seed*maxBatch+i)
		e := o.asStored(nextEntry())
		e.Timestamp = at.Add(unique).UnixNano()
		if b.Tied {
			e.Timestamp = []time.Time{from, to}[i%2].Add(time.Second).UnixNano()
		}
		if b.Edges {
			// Another batch may have the same entry on the edge. No batch becomes empty for that.
			edge := o.asStored(o.onEdge(r, e, b, lines))
			if len(lines) > 0 || o.find(b.Tenant, edge.Timestamp, identityOf(&edge)) == nil {
				e = edge
			}
		}
		l := &line{
			Entry:    e,
			identity: identityOf(&e),
			tenant:   b.Tenant,
			batch:    b.ID,
			presence: optional,
			created:  time.Now(),
		}
		if o.find(l.tenant, l.Timestamp, l.identity) == nil {
			lines, o.all = append(lines, l), append(o.all, l)
			o.byTime[l.Timestamp] = append(o.byTime[l.Timestamp], l)
		}
	}
	if !b.Shuffled {
		slices.SortFunc(lines, byTime)
	}
	o.batches[b.ID] = lines
	return lines
}

// edges are the times after the beginning of a window at which queries, delete requests, steps and splits begin or end.
var edges = []time.Duration{0, 3 * time.Minute, 4 * time.Minute, 5 * time.Minute, 10 * time.Minute, 15 * time.Minute}

// onEdge moves an entry to the edge of a range. Some entries become twins of an earlier line of the batch instead: they
// differ from it only in their stream or their metadata, so they are no duplicates.
func (o *oracle) onEdge(r *rand.Rand, e refeval.Entry, b *Batch, earlier []*line) refeval.Entry {
	if len(earlier) > 0 && r.IntN(4) == 0 {
		twin := oneOf(r, earlier...).Entry
		if r.IntN(2) == 0 {
			twin.Stream = e.Stream
		} else {
			twin.Metadata = []pkgmodel.Pair{{Name: "user", Value: "twin"}}
		}
		return twin
	}
	if b.Window == liveWindow {
		e.Timestamp -= e.Timestamp % int64(time.Second)
		return e
	}
	from, _ := o.cfg.window(b.Window)
	e.Timestamp = from.Add(max(0, oneOf(r, edges...)+oneOf[time.Duration](r, -1, 0, 0, 1))).UnixNano()
	return e
}

// find returns a tenant's line, nil if no client has sent it.
func (o *oracle) find(tenant string, timestamp int64, identity string) *line {
	for _, l := range o.byTime[timestamp] {
		if l.tenant == tenant && l.identity == identity {
			return l
		}
	}
	return nil
}

func byTime(a, b *line) int {
	return cmp.Or(cmp.Compare(a.Timestamp, b.Timestamp), cmp.Compare(a.tenant, b.tenant),
		cmp.Compare(a.identity, b.identity))
}

// pushed records the answer to a push. If the push was acknowledged, it has at least so many replicas.
func (o *oracle) pushed(lines []*line, acknowledged bool, replicas int) {
	for _, l := range lines {
		l.straggler = l.straggler || !acknowledged
		l.stored = l.stored && l.presence == required
		l.flushed = false
		pending := slices.ContainsFunc(o.deletes, func(r *deleteRequest) bool { return !r.processed && r.selects(l) })
		switch {
		case l.presence == required:
		case acknowledged && !pending:
			l.presence, l.replicas = required, replicas
		case l.presence == forbidden:
			l.presence = optional
		}
	}
}

// deleted records a delete request. One that was not acknowledged has no ID, and may still have been stored.
func (o *oracle) deleted(r *deleteRequest) {
	r.hidStored = map[*line]bool{}
	for _, l := range o.all {
		switch {
		case l.presence == forbidden || !r.selects(l):
		case r.id == "" || l.straggler:
			l.presence = optional
		default:
			r.hidStored[l] = l.presence == required && l.stored
			l.presence, l.deletedBy = forbidden, len(o.deletes)
		}
	}
	o.deletes = append(o.deletes, r)
}

// pollTime is how long a member that missed the broadcast of a delete request may take to find it in the bucket.
const pollTime = 15 * time.Second

// presenceAt returns what is demanded of a line in an answer of a member. The deletion of a line binds a member that
// has seen the request in every answer. It binds any other member in complete answers, once it had time to poll. A
// warning excuses no missing line that is in a readable bucket.
func (o *oracle) presenceAt(l *line, m *member, complete bool) presence {
	switch {
	case l.presence == forbidden && l.deletedBy >= m.knows:
		if !complete || time.Since(o.deletes[l.deletedBy].sent) < pollTime {
			return optional
		}
	case l.presence == required && (!complete && !(l.stored && o.bucketReadable) || o.mayExpire(l)):
		return optional
	}
	return l.presence
}

// within returns the lines of some tenants in a time range, oldest first.
func (o *oracle) within(tenant string, from, to time.Time) []*line {
	var lines []*line
	for _, l := range o.all {
		if sees(tenant, l) && l.Timestamp >= from.UnixNano() && l.Timestamp < to.UnixNano() {
			lines = append(lines, l)
		}
	}
	slices.SortFunc(lines, byTime)
	return lines
}
