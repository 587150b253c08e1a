package ingestrules

import (
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/pipeline"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

// Completer supplies the metadata that filters on metadata see.
type Completer interface {
	// Complete returns the metadata with which an entry would be stored: with clean names, discovered fields and the
	// level. It does not change the entry. The result is valid until the end of the push.
	Complete(e *wire.PushEntry) []model.Pair
}

// Stream applies the rules to the entries of one stream of a push: Bind, Apply for each entry, and Release. The zero
// value is ready to use, and can be bound again after Release. It is not safe for concurrent use.
type Stream struct {
	rules      []boundRule
	labels     labels.Labels
	completer  Completer
	collisions *collisions
	tenantHash uint64
	// hash identifies the tenant and the stream as it was pushed. storedHash differs from it if labels were masked.
	hash       uint64
	storedHash uint64
	// masked is set once an entry has been masked.
	masked bool
	// labelled has the labels that rules have set for the current entry.
	labelled []labels.Label
	screen   screen
	scratch  scratch
}

// boundRule is a rule that selects the stream.
type boundRule struct {
	*rule
	// labelFilters is created for the first entry that passes the line filters, if the rule has filters on metadata.
	labelFilters *pipeline.Stream
	// labelBytes is the number of bytes that the rule has replaced in the labels.
	labelBytes int
	lines      int
	bytes      int
}

// Bind selects the rules for a stream, whose labels have the stable hash.
func (s *Stream) Bind(set *Set, tenantID string, stream labels.Labels, hash uint64, completer Completer) {
	if set == nil {
		return
	}
	for _, r := range set.rules {
		if r.selects(tenantID, stream) {
			s.rules = append(s.rules, boundRule{rule: r})
		}
	}
	s.labels, s.completer, s.collisions = stream, completer, set.collisions
	s.tenantHash = xxhash.Sum64String(tenantID)
	s.hash = mix(s.tenantHash, hash)
	s.storedHash = s.hash
}

// HasRules reports whether a rule selects the stream.
func (s *Stream) HasRules() bool { return len(s.rules) > 0 }

// SetsLabels reports whether a rule that selects the stream has the action Label.
func (s *Stream) SetsLabels() bool {
	return slices.ContainsFunc(s.rules, func(r boundRule) bool { return r.labels != nil })
}

// Masked reports whether Apply has masked an entry of the stream.
func (s *Stream) Masked() bool { return s.masked }

// Release adds the counts of the stream to the totals of the rules, and forgets all that belongs to the push.
func (s *Stream) Release() {
	for i := range s.rules {
		if r := &s.rules[i]; r.lines > 0 {
			r.total.lines.Add(int64(r.lines))
			r.total.bytes.Add(int64(r.bytes))
		}
	}
	clear(s.rules)
	s.rules, s.masked = s.rules[:0], false
	s.scratch.names = nil
	s.scratch.pairs.reset()
	s.screen.reset()
	s.scratch.decoder.forget()
}

// Apply runs the rules on the entry at an index, and reports whether the entry is kept. It reads ahead: indexes must
// ascend, and later entries must not change meanwhile. A masked line or masked metadata is a copy.
// If a rule has needed the Completer's metadata for the entry as it is now, Apply returns that metadata, too.
func (s *Stream) Apply(entries []wire.PushEntry, index int) (completed []model.Pair, kept bool) {
	e := &entries[index]
	pushed, masked := *e, s.storedHash != s.hash
	s.labelled = s.labelled[:0]
	verdicts := s.screen.verdictsOf(s.rules, entries, index)
	for i, known := range verdicts {
		r := &s.rules[i]
		if r.labelBytes > 0 {
			r.lines++
			r.bytes += r.labelBytes
		}
		hasNames := len(e.Metadata) > 0 || e.Record != nil
		if known == failsFilters || r.masker != nil && !hasNames && r.masker.findsNothing(known) {
			continue
		}
		if r.labels != nil && !slices.ContainsFunc(r.labels, s.lacks) {
			continue
		}
		if known != passesFilters && !r.filters.MatchLine(nil, e.Line, e.Metadata...) {
			continue
		}
		if !r.filters.Trivial() {
			if completed == nil {
				completed = s.completer.Complete(e)
			}
			if !r.matches(s.labels, e, completed) {
				continue
			}
		}
		switch {
		case r.masker != nil:
			if r.mask(e, known, &s.scratch) {
				clear(verdicts) // They are about the line before the mask.
				completed, masked = nil, true
			}
		case r.labels != nil:
			r.lines++
			r.bytes += e.Size()
			if !r.DryRun {
				s.label(r.rule)
			}
		case r.Keep == nil || !s.sampled(r.rule, &pushed):
			r.lines++
			r.bytes += e.Size()
			if !r.DryRun {
				return nil, false
			}
		}
	}
	if masked {
		before, after := mix(s.hash, hashEntry(&pushed)), mix(s.storedHash, hashEntry(e))
		e.Timestamp += s.collisions.offset(e.Timestamp, before, after)
		s.masked = true
	}
	return completed, true
}

// mask masks the line and the values of the metadata, and reports whether it has changed the entry.
func (r *boundRule) mask(e *wire.PushEntry, known verdict, buf *scratch) bool {
	line, replaced := r.masker.maskLine(e, known, buf)
	metadata, shared := e.Metadata, true
	for i, pair := range e.Metadata {
		buf.names = buf.names[:0]
		if e.Record != nil && r.masker.expression != nil {
			buf.names = e.Record.Names.Append(buf.names, i)
		}
		value, n := buf.pairs.mask(r.rule, pair, buf.names, buf)
		if n == 0 {
			continue
		}
		if shared {
			metadata, shared = slices.Clone(metadata), false
		}
		metadata[i].Value = value
		replaced += n
	}
	if replaced == 0 {
		return false
	}
	if r.labelBytes == 0 { // Otherwise Apply has counted the entry.
		r.lines++
	}
	r.bytes += replaced
	if !r.DryRun {
		e.Line, e.Metadata = line, metadata
	}
	return !r.DryRun
}

// sampled reports whether an entry is in the sample that a rule keeps. The answer depends only on the rule's name and
// on what was pushed, so all members and all retries agree. It must not change between releases.
func (s *Stream) sampled(r *rule, e *wire.PushEntry) bool {
	hash := mix(mix(mix(r.seed, s.hash), hashEntry(e)), uint64(e.Timestamp))
	return float64(hash>>11)/(1<<53) < *r.Keep
}

// hashEntry hashes the line and the metadata, in whatever order the metadata is.
func hashEntry(e *wire.PushEntry) uint64 {
	hash := xxhash.Sum64(e.Line)
	for _, pair := range e.Metadata {
		hash += mix(xxhash.Sum64String(pair.Name), xxhash.Sum64String(pair.Value))
	}
	return hash
}

// mix combines a hash with a number, by the finalizer of SplitMix64.
func mix(hash, n uint64) uint64 {
	x := hash + n*0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
