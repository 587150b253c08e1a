package writeapi

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"logstore/internal/bytesize"
	"logstore/internal/truncate"
)

// ErrUnavailable is wrapped by the errors of an ingester that can't accept pushes now (starting, stopping, no space for
// the write-ahead log): the client should retry later.
var ErrUnavailable = errors.New("ingester unavailable")

// ErrNoMember is the error of a push for which the ring has no member.
var ErrNoMember = fmt.Errorf("%w: no member of the ring accepts pushes", ErrUnavailable)

// These parts of errors are a format: members and commands of other releases look for them.
const (
	// MemoryLimitMark tells a distributor that an ingester has refused a push for lack of memory.
	MemoryLimitMark = "memory_limit"
	// FirstPeriodMark precedes the oldest time that the schema covers, in the format of RFC 3339.
	FirstPeriodMark = "first period of schema_config begins at "
)

// RejectionKind is the reason why an ingester rejected entries.
type RejectionKind uint8

// The kinds of rejections. Members exchange their numbers, of which 1 is no longer used.
const (
	// OutOfOrder entries are older than the stream's newest while unordered writes are off.
	OutOfOrder RejectionKind = iota + 2
	// StreamLimit rejects a new stream above the tenant's limit of active streams.
	StreamLimit
	// StreamRate rejects all entries of a push that exceeds the stream's rate limit.
	StreamRate
	// NoSchema rejects entries from before the first period of the schema.
	NoSchema
)

// Reason is the value of the label reason in the metrics of discarded entries.
func (k RejectionKind) Reason() string {
	switch k {
	case OutOfOrder:
		return "out_of_order"
	case StreamLimit:
		return "stream_limit"
	case StreamRate:
		return "per_stream_rate_limit"
	case NoSchema:
		return "no_schema"
	}
	return "unknown"
}

// MaxRejectedEntries is the maximum number of rejected entries of a stream that a response lists, whatever is
// configured.
const MaxRejectedEntries = 1000

// RejectedEntry is an entry that an ingester did not accept.
type RejectedEntry struct {
	Timestamp int64
	// Bytes is the entry's size (StreamRate).
	Bytes int
}

// Rejection has the rejected entries of one stream. A stream may have several, of different kinds.
type Rejection struct {
	// Stream is the index in the pushed streams.
	Stream int
	Kind   RejectionKind
	// Labels is the stream's canonical text.
	Labels string
	// Entries and Bytes (of lines and metadata) count what was rejected, Total is the number of entries pushed.
	Entries, Bytes, Total int
	// First are the first rejected entries, as many as a response lists. StreamLimit needs none.
	First []RejectedEntry
	// Limit is the limit in bytes per second (StreamRate).
	Limit int
}

// RejectedError is the error of an ingester that stored a push without the entries listed here. All others are as
// durable as if it had returned nil.
type RejectedError struct {
	Rejections []Rejection
}

// Error returns a summary. The text for clients is Rejection.Text.
func (e *RejectedError) Error() string {
	n := 0
	for i := range e.Rejections {
		n += e.Rejections[i].Entries
	}
	return fmt.Sprintf("%d entries of %d streams rejected", n, len(e.Rejections))
}

// Text returns the message for the client, as Loki words it.
func (r *Rejection) Text(tenant string) string {
	if r.Kind == StreamLimit {
		return fmt.Sprintf("maximum active stream limit exceeded when trying to create stream %s, reduce the number of active streams"+
			" (reduce labels or reduce label values), or contact your Loki administrator to see if the limit can be increased, user: '%s'", truncate.Short(r.Labels), tenant)
	}
	var b strings.Builder
	for _, e := range r.First[:min(len(r.First), MaxRejectedEntries)] {
		fmt.Fprintf(&b, "entry with timestamp %s ignored, reason: '%s',\n", time.Unix(0, e.Timestamp).UTC(), r.reason(e))
	}
	fmt.Fprintf(&b, "user '%s', total ignored: %d out of %d for stream: %s", tenant, r.Entries, r.Total, truncate.Short(r.Labels))
	return b.String()
}

func (r *Rejection) reason(e RejectedEntry) string {
	switch r.Kind {
	case OutOfOrder:
		return "entry out of order"
	case StreamRate:
		return fmt.Sprintf("Per stream rate limit exceeded (limit: %s/sec) while attempting to ingest an entry totaling %s,"+
			" consider splitting a stream via additional labels or contact your Loki administrator to see if the limit can be increased",
			bytesize.ShortLimit(int64(r.Limit)), bytesize.ShortLimit(int64(e.Bytes)))
	case NoSchema:
		return fmt.Sprintf("no schema config found for time %d", e.Timestamp/int64(time.Millisecond))
	}
	return "refused"
}
