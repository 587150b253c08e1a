package patterns

import (
	"cmp"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/background"
	"logstore/internal/membudget"
	"logstore/pkg/model"
)

const (
	serviceName    = "service_name"
	unknownService = "unknown_service"
)

// Aggregates counts the lines and bytes of streams by level, in short steps of time. The counts are pushed as lines of
// separate streams, from which a volume histogram of a service is faster than from its logs. It is safe for concurrent
// use.
type Aggregates struct {
	step int64
	// limit bounds bytes. halfFull asks for an early Take.
	limit    int64
	halfFull chan struct{}

	mu     sync.Mutex
	counts map[aggregateKey]*aggregate
	bytes  int64
	// uncounted is the number of lines for which there was no room.
	uncounted atomic.Int64
}

const (
	// aggregatesBytes bounds the counts, in a process with ample memory.
	aggregatesBytes = 128 << 20
	// aggregateBytes is the memory of a count, besides its texts.
	aggregateBytes = 200
)

type aggregateKey struct {
	tenant, stream, level string
	step                  int64
}

type aggregate struct {
	labels       labels.Labels
	count, bytes int64
}

// NewAggregates returns Aggregates with a step in nanoseconds.
func NewAggregates(step int64) *Aggregates {
	return &Aggregates{
		step:     step,
		limit:    membudget.ForClients(aggregatesBytes),
		halfFull: make(chan struct{}, 1),
		counts:   map[aggregateKey]*aggregate{},
	}
}

// Count counts a line. name is the text of the stream's labels.
func (a *Aggregates) Count(tenant, name string, lbs labels.Labels, l Line) {
	k := aggregateKey{tenant: tenant, stream: name, level: l.Level, step: floor(l.Timestamp, a.step)}
	a.mu.Lock()
	defer a.mu.Unlock()
	c := a.counts[k]
	if c == nil {
		if a.bytes >= a.limit {
			a.uncounted.Add(1)
			return
		}
		if a.bytes += int64(aggregateBytes + 2*len(name) + len(l.Level)); a.bytes >= a.limit/2 {
			background.Wake(a.halfFull)
		}
		c = &aggregate{labels: lbs}
		a.counts[k] = c
	}
	c.count++
	c.bytes += int64(len(l.Text))
}

// Aggregated is a line to push.
type Aggregated struct {
	Tenant    string
	Labels    labels.Labels
	Timestamp int64
	Line      []byte
}

// Take returns what was counted since the last call, by tenant and time. A line is in logfmt, as Loki writes it, such
// as ts=1726132612901000000 bytes=107B count=1 service_name="api", but its bytes are not rounded. now distinguishes
// lines of the same step from different calls: equal ones would be dropped as duplicates.
func (a *Aggregates) Take(now int64) []Aggregated {
	a.mu.Lock()
	counts := a.counts
	a.counts, a.bytes = map[aggregateKey]*aggregate{}, 0
	a.mu.Unlock()
	out := make([]Aggregated, 0, len(counts))
	for k, c := range counts {
		service := cmp.Or(c.labels.Get(serviceName), unknownService)
		set := []string{model.AggregatedMetricLabel, service}
		if k.level != "" {
			set = append(set, "level", k.level)
		}
		line := strconv.AppendInt([]byte("ts="), now, 10)
		line = strconv.AppendInt(append(line, " bytes="...), c.bytes, 10)
		line = strconv.AppendInt(append(line, "B count="...), c.count, 10)
		line = strconv.AppendQuote(append(line, " service_name="...), service)
		if k.level != "" {
			line = strconv.AppendQuote(append(line, " detected_level="...), k.level)
		}
		c.labels.Range(func(l labels.Label) {
			if l.Name != serviceName {
				line = strconv.AppendQuote(append(append(append(line, ' '), l.Name...), '='), l.Value)
			}
		})
		// The last timestamp of the step: a range that ends with the step has all of it, and the next range nothing.
		out = append(out, Aggregated{Tenant: k.tenant, Labels: labels.FromStrings(set...), Timestamp: k.step + a.step - 1, Line: line})
	}
	slices.SortFunc(out, func(a, b Aggregated) int {
		return cmp.Or(cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.Timestamp, b.Timestamp), slices.Compare(a.Line, b.Line))
	})
	return out
}
