package writeapi

import (
	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/push/wire"
)

// Stream is a stream of a validated push from a distributor to an ingester.
type Stream struct {
	// Labels is sorted, without empty values and duplicates. Labels and Text belong to the distributor's cache of
	// streams, are immutable and may be retained; they do not alias the request.
	Labels labels.Labels
	// Text is Labels in canonical form, {a="b", c="d"}: a stream's name in messages, and a key for look-ups.
	Text string
	// Hash is labels.StableHash(Labels). Two streams may have the same.
	Hash uint64
	// Entries are in the order pushed. The slice, its lines and its metadata alias the request and are valid until Push
	// returns. Metadata is clean and sorted by name.
	Entries []wire.PushEntry
	// Batches, if set, are the same entries in the same order, encoded. They are valid as long as Entries.
	Batches []Batch
}
