package blockcache

import (
	"sync/atomic"

	"logstore/pkg/logql/pipeline"
)

const (
	// maxResults is enough for the levels of most streams.
	maxResults = 4
	// maxResultMetadata is the size of metadata that has more than a level, and so probably does not repeat.
	maxResultMetadata = 32
)

// Results has the labels of a chunk's entries by their metadata, for queries in which nothing else decides them. They
// spare each page binding a pipeline to each stream. It is safe for concurrent use.
type Results [maxResults]atomic.Pointer[result]

type result struct {
	metadata string
	labels   *pipeline.Result
}

// Get returns the labels of an entry, or nil.
func (r *Results) Get(e *Entry) *pipeline.Result {
	for i := range r {
		if known := r[i].Load(); known != nil && known.metadata == string(e.Metadata) {
			return known.labels
		}
	}
	return nil
}

// Put keeps the labels of an entry if there is room.
func (r *Results) Put(e *Entry, labels *pipeline.Result) {
	for i := 0; i < len(r) && len(e.Metadata) <= maxResultMetadata; i++ {
		if r[i].Load() == nil {
			r[i].Store(&result{metadata: string(e.Metadata), labels: labels})
			return
		}
	}
}
