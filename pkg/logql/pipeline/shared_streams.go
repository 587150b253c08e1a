package pipeline

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/decbuf"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// SharedStreams lets streams share a bound pipeline if they differ only in labels that cannot matter to it. Binding
// costs more than the few entries of a slow stream, and a parser is faster once it knows the keys of the lines.
//
// With a grouping or a keep, samples depend only on the required labels. A label of the stream can be one of these, or
// push a field or metadata to the name with the suffix. So only labels with the root of a required label matter, as
// only such metadata does (column_shape.go). The zero value is ready for use. It is not safe for concurrent use.
type SharedStreams struct {
	byKey map[string]*Stream
	key   []byte
}

// maxSharedStreams bounds the Streams that are kept, each of which has caches.
const maxSharedStreams = 128

// For returns the Stream for some labels. All calls must have the same pipeline, and the same function that binds it.
func (c *SharedStreams) For(p *Pipeline, stream labels.Labels, bind func(labels.Labels) *Stream) *Stream {
	if !p.knowsItsLabels() {
		return bind(stream)
	}
	c.key = c.key[:0]
	stream.Range(func(l labels.Label) {
		if p.WantsMetadata(l.Name) {
			c.key = decbuf.AppendString(decbuf.AppendString(c.key, l.Name), l.Value)
		}
	})
	if p.levels != nil {
		// The rule for levels also reads the tenant, and the labels that give a stream its level.
		c.key = decbuf.AppendString(c.key, stream.Get(model.TenantLabel))
		c.key = decbuf.AppendString(c.key, p.levels.forStream(stream).ofLabels)
	}
	if s, ok := c.byKey[string(c.key)]; ok {
		return s
	}

	if c.byKey == nil || len(c.byKey) == maxSharedStreams {
		c.byKey = map[string]*Stream{}
	}
	s := bind(stream)
	c.byKey[string(c.key)] = s
	return s
}

// knowsItsLabels reports whether the required labels are all that the pipeline reads. Searches and extractions read
// others, such as those that name the service.
func (p *Pipeline) knowsItsLabels() bool {
	return p.hints.bounded && !slices.ContainsFunc(p.written, syntax.IsAddition)
}
