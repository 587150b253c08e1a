package deliveries

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"logstore/pkg/model"
)

const (
	hourMillis = int64(time.Hour / time.Millisecond)
	// allTenants stands for every tenant in Delivery.Hours.
	allTenants = ""
	// maxTenants and maxSpans bound the size of a delivery. Beyond them it covers more than it has.
	maxTenants = 100
	maxSpans   = 16
	// filterBytes is the size of the filter of streams. With 5000 streams, one in 14 others passes it.
	filterBytes = 4096
)

// Span is a range of hours since 1970. It includes the first hour and excludes the second.
type Span [2]int64

// spanOf returns the hours of the milliseconds [from, through].
func spanOf(from, through int64) Span {
	return Span{model.FloorDiv(from, hourMillis), model.FloorDiv(through, hourMillis) + 1}
}

// millis returns the first and the last millisecond.
func (s Span) millis() (from, through int64) { return s[0] * hourMillis, s[1]*hourMillis - 1 }

func (s Span) overlaps(other Span) bool { return s[0] < other[1] && other[0] < s[1] }

func (s Span) contains(other Span) bool { return s[0] <= other[0] && other[1] <= s[1] }

// join returns the union of spans, sorted. If that has too many spans, it closes the shortest gaps.
func join(spans []Span) []Span {
	slices.SortFunc(spans, func(a, b Span) int { return cmp.Compare(a[0], b[0]) })
	var out []Span
	for _, s := range spans {
		if last := len(out) - 1; last >= 0 && s[0] <= out[last][1] {
			out[last][1] = max(out[last][1], s[1])
		} else {
			out = append(out, s)
		}
	}

	gapBefore := func(i int) int64 { return out[i][0] - out[i-1][1] }
	for len(out) > maxSpans {
		shortest := 1
		for i := 2; i < len(out); i++ {
			if gapBefore(i) < gapBefore(shortest) {
				shortest = i
			}
		}
		out[shortest-1][1] = out[shortest][1]
		out = slices.Delete(out, shortest, shortest+1)
	}
	return out
}

// Delivery describes the lines that one disk has indexed for one bucket. It may cover more lines, but never fewer.
type Delivery struct {
	ID     string `json:"id"`
	Member string `json:"member"`
	// Bucket is the name that the bucket had. It holds no secret.
	Bucket string `json:"bucket"`
	// Since is the start of the first process that has added lines, and Until the last time when one did.
	Since time.Time `json:"since"`
	Until time.Time `json:"until"`
	// Number is the number of the last receipt that the bucket has taken, or 0.
	Number uint64 `json:"number"`
	// Hours has the timestamps of the lines, by tenant.
	Hours map[string][]Span `json:"hours"`
	// Streams is a Bloom filter of the fingerprints. It tells these lines from others in a bucket that had logs before.
	Streams []byte `json:"streams"`
}

// addHours adds hours of a tenant, and reports whether the delivery has changed.
func (d *Delivery) addHours(tenant string, s Span) bool {
	if d.Hours[tenant] == nil && len(d.Hours) >= maxTenants {
		tenant = allTenants
	}
	if slices.ContainsFunc(d.Hours[tenant], func(have Span) bool { return have.contains(s) }) {
		return false
	}
	if d.Hours == nil {
		d.Hours = map[string][]Span{}
	}
	d.Hours[tenant] = join(append(slices.Clone(d.Hours[tenant]), s))
	return true
}

// streamBits returns the bits of a stream in the filter. A fingerprint is a hash already.
func streamBits(fingerprint uint64) [2]uint64 {
	return [2]uint64{fingerprint % (8 * filterBytes), (fingerprint >> 32) % (8 * filterBytes)}
}

func (d *Delivery) hasStream(fingerprint uint64) bool {
	for _, bit := range streamBits(fingerprint) {
		if d.Streams[bit/8]&(1<<(bit%8)) == 0 {
			return false
		}
	}
	return true
}

// addChunk adds the lines of a chunk, and reports whether the delivery has changed.
func (d *Delivery) addChunk(c model.ChunkRef) bool {
	isNew := !d.hasStream(c.Fingerprint)
	for _, bit := range streamBits(c.Fingerprint) {
		d.Streams[bit/8] |= 1 << (bit % 8)
	}
	return d.addHours(c.Tenant, spanOf(c.From, c.Through)) || isNew
}

// merge adds the lines of another delivery.
func (d *Delivery) merge(other *Delivery) {
	for tenant, spans := range other.Hours {
		for _, s := range spans {
			d.addHours(tenant, s)
		}
	}
	for i := range d.Streams {
		d.Streams[i] |= other.Streams[i]
	}
	if other.Since.Before(d.Since) {
		d.Since = other.Since
	}
}

// clone returns a copy that later additions do not change.
func (d *Delivery) clone() Delivery {
	c := *d
	c.Hours, c.Streams = maps.Clone(d.Hours), slices.Clone(d.Streams)
	return c
}

// hoursOf returns the hours in which a tenant may have lines.
func (d *Delivery) hoursOf(tenant string) []Span {
	return slices.Concat(d.Hours[tenant], d.Hours[allTenants])
}

// allHours returns the hours of all tenants.
func (d *Delivery) allHours() []Span { return slices.Concat(slices.Collect(maps.Values(d.Hours))...) }

// HasChunk reports whether a chunk may have lines of the delivery.
func (d *Delivery) HasChunk(c model.ChunkRef) bool {
	return d.hasStream(c.Fingerprint) && slices.ContainsFunc(d.hoursOf(c.Tenant), spanOf(c.From, c.Through).overlaps)
}

// Bounds returns the first and the last millisecond of the hours of all tenants.
func (d *Delivery) Bounds() (from, through int64) {
	hours := join(d.allHours())
	return Span{hours[0][0], hours[len(hours)-1][1]}.millis()
}
