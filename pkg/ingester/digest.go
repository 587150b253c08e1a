package ingester

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/format/digest"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
)

// contentDigest lets the replicas of a stream find out where they differ.
type contentDigest struct {
	slices digest.Slices
	// valid is set while the slices have all entries of the chunk. A member without replicas never sets it.
	valid bool
}

// addBatch adds the entries of a batch. pairs is scratch memory.
func (d *contentDigest) addBatch(kind byte, batch []byte, pairs *[]model.Pair) {
	if !d.valid {
		return
	}
	var err error
	if d.slices, err = d.slices.WithBatch(batch, kind == writeapi.KindWithMetadata, pairs); err != nil {
		*d = contentDigest{}
	}
}

// digestLocked returns the digest of a chunk within an interval.
func (p *memChunk) digestLocked(within model.Interval) logql.Digest {
	if !p.summaries.digest.valid {
		return logql.Digest{}
	}
	d := logql.Digest{Group: p.stream.hash}
	if p.state == chunkIndexed {
		// A delete request may hide lines of this chunk by its key, so it stands only for chunks with that key.
		d.Group ^= xxhash.Sum64String(p.key)
	}
	d.Sum, d.Bytes = p.summaries.digest.slices.Overlapping(within.Start, within.End-1).Total()
	return d
}

// Digest implements logql.ReplicaChunk.
func (v *chunkView) Digest() logql.Digest { return v.digest }

// Slices implements logql.ReplicaChunk.
func (v *chunkView) Slices(first, last int64) digest.Slices {
	v.p.stream.mu.Lock()
	defer v.p.stream.mu.Unlock()
	return slices.Clone(v.p.summaries.digest.slices.Overlapping(first, last))
}
