package ingestrules

import (
	"iter"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

// A query that misreads an entry can be corrected, but a rule acts once. So where an entry can be read in several ways,
// a mask applies if any reading matches, and a drop or label rule only if all do. This file lists the readings of the
// selector and of the level. Each term and word of a search has its own (pipeline/search_rule.go).

// applies reports whether the rule applies, given whether it matches under each reading.
func (r *rule) applies(readings iter.Seq[bool]) bool {
	isMask := r.Action == Mask
	for matches := range readings {
		if matches == isMask {
			return isMask
		}
	}
	return !isMask
}

// selects reports whether the rule's tenants and selector let it apply to a stream.
func (r *rule) selects(tenantID string, stream labels.Labels) bool {
	return r.appliesTo(tenantID) && r.applies(func(yield func(bool) bool) {
		for reading := range model.Readings(stream) {
			if !yield(labels.Selector(r.matchers).Matches(reading)) {
				return
			}
		}
	})
}

// matches reports whether the rule's searches and filters on metadata let it apply to an entry.
func (r *boundRule) matches(stream labels.Labels, e *wire.PushEntry, metadata []model.Pair) bool {
	if r.labelFilters == nil {
		r.labelFilters = r.filters.ForStream(stream)
	}
	atLevel := func(filters *pipeline.Stream, level logline.Level) bool {
		return filters.Keeps(e.Timestamp, e.Line, withLevel(metadata, level))
	}
	return r.applies(func(yield func(bool) bool) {
		if !yield(r.labelFilters.Keeps(e.Timestamp, e.Line, metadata)) || !r.readsLevel {
			return
		}
		if logline.IsHiddenError(stream, e.Line) {
			asError := labels.NewBuilder(stream).Set(logline.PriorityLabel, logline.Error.String()).Labels()
			if !yield(atLevel(r.filters.ForStream(asError), logline.Error)) {
				return
			}
		}
		// The word DEBUG in an unknown header is enough to hide a secret. It is too weak to overrule the stored level
		// in other rules, which could then fail to give an error its longer retention.
		if r.Action == Mask {
			if level := logline.ApparentLevel(e.Line); level != logline.Unknown {
				yield(atLevel(r.labelFilters, level))
			}
		}
	})
}

// withLevel returns metadata with another detected level. Metadata without a level stay as they are.
func withLevel(metadata []model.Pair, level logline.Level) []model.Pair {
	at := slices.IndexFunc(metadata, func(p model.Pair) bool { return p.Name == logline.DetectedLevel })
	if at >= 0 && metadata[at].Value != level.String() {
		metadata = slices.Clone(metadata)
		metadata[at].Value = level.String()
	}
	return metadata
}
