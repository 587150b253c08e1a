package distributor

import (
	"cmp"
	"fmt"
	"math"
	"math/bits"
	"slices"
	"sort"
	"strings"
	"unsafe"

	"github.com/cespare/xxhash/v2"

	"logstore/internal/english"
	"logstore/internal/truncate"
	"logstore/pkg/format/logline"
	"logstore/pkg/format/logline/meaning"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/push/discards"
	"logstore/pkg/push/wire"
)

const (
	// shortenedName is the metadata in which a shortened record says what it has lost.
	shortenedName = "logstore_shortened"
	// reservedPairs and reservedBytes leave room for that note and for the detected level.
	reservedPairs = 2
	reservedBytes = 160

	stackTraceName = "exception_stacktrace"
	// minStackTrace is the room that a stack trace keeps for its cause, however large the other values are.
	minStackTrace = 4096
	// maxCutValue is the most that remains of a value that does not fit. An SDK's batch of 512 stack overflows then
	// stays within the default burst size. Otherwise the rate limit would refuse it, with the records around them.
	maxCutValue = 8192
	// essentialWeight is how many times longer than the others an essential value may stay.
	essentialWeight = 64
)

// shortenedPart has the shortened records of a stream. Its bytes are those that they have lost.
type shortenedPart struct {
	reason string
	part
}

// shorten makes the metadata of an OTLP record fit the limits, and reports whether it has changed the record. It leaves
// a record that exceeds a limit of the operator to be refused.
func (c *validator) shorten(info *streamInfo, e *wire.PushEntry, size int) bool {
	lim := c.limits
	maxBytes, maxPairs := orNoLimit(lim.MaxStructuredMetadataSize), orNoLimit(lim.MaxStructuredMetadataEntriesCount)
	tooLarge, tooMany := size-len(e.Line) > maxBytes, len(e.Metadata) > maxPairs
	if !tooLarge && !tooMany || c.exceedsGivenLimit(e) || !lim.AllowStructuredMetadata {
		return false
	}

	if c.cuts == nil {
		c.cuts = cutCache{}
	}
	s := shortening{limits: lim, cuts: c.cuts, maxBytes: maxBytes - reservedBytes, maxPairs: maxPairs - reservedPairs}
	e.Metadata = s.apply(e.Metadata)

	reason := reasonMetadataTooMany
	if tooLarge {
		reason = reasonMetadataTooLarge
	}
	if n := len(c.shortened); n == 0 || c.shortened[n-1].reason != reason || c.shortened[n-1].stream != info.text {
		c.shortened = append(c.shortened, shortenedPart{reason: reason, part: part{stream: info.text}})
	}
	last := &c.shortened[len(c.shortened)-1]
	last.lines++
	last.bytes += s.lostBytes
	return true
}

func orNoLimit(limit int) int { return cmp.Or(max(limit, 0), math.MaxInt) }

func (c *validator) exceedsGivenLimit(e *wire.PushEntry) bool {
	lim := c.limits
	return lim.MetadataSizeGiven && e.Size()-len(e.Line) > orNoLimit(lim.MaxStructuredMetadataSize) ||
		lim.MetadataCountGiven && len(e.Metadata) > orNoLimit(lim.MaxStructuredMetadataEntriesCount)
}

// countShortened counts the shortened records. It runs after the write, so that a throttled export counts only once.
func (c *validator) countShortened() {
	for _, s := range c.shortened {
		c.metrics.mutated.WithLabelValues(s.reason, c.tenant).Add(float64(s.lines))
		c.metrics.mutatedBytes.WithLabelValues(s.reason, c.tenant).Add(float64(s.bytes))
		c.remember(s.reason, discards.Shortened, s.part)
	}
}

// shortening shortens the metadata of one record. The result depends only on the record and the limits, so a record
// that is sent again stays a duplicate.
type shortening struct {
	limits   *limits.Limits
	cuts     cutCache
	maxBytes int
	maxPairs int

	lostBytes int
	// checksum covers the removed and cut attributes. In the note, it keeps apart records that differed only there.
	// Masks have run, so it reveals no secret.
	checksum uint64
}

// rankedPair is an attribute and its claim to stay: the lowest ranks stay.
type rankedPair struct {
	model.Pair
	rank int
}

const (
	// headStart is subtracted from the ranks of the attributes that tell what has happened.
	headStart = 8
	// Attributes of these two ranks are never removed.
	stackTrace = -headStart
	essential  = stackTrace - 1
)

// apply returns a shortened copy of sorted metadata.
func (s *shortening) apply(metadata []model.Pair) []model.Pair {
	pairs := s.removeSurplus(s.ranked(metadata))
	length := s.longestValue(pairs)
	kept := make([]model.Pair, 0, len(pairs)+1)
	cutValues := 0
	for _, p := range pairs {
		if room := p.room(length); len(p.Value) > room {
			short := s.cuts.of(p.Value, min(room, maxCutValue)).text
			s.noteLoss(p.Pair, len(p.Value)-len(short))
			p.Value = short
			cutValues++
		}
		kept = append(kept, p.Pair)
	}

	var losses []string
	if cutValues > 0 {
		losses = append(losses, english.Plural(cutValues, "value")+" truncated")
	}
	if removed := len(metadata) - len(pairs); removed > 0 {
		losses = append(losses, english.Plural(removed, "attribute")+" removed")
	}
	note := fmt.Sprintf("%s (checksum %08x)", strings.Join(losses, ", "), s.checksum>>32)
	kept = append(kept, model.Pair{Name: shortenedName, Value: note})
	slices.SortFunc(kept, func(a, b model.Pair) int { return strings.Compare(a.Name, b.Name) })
	return kept
}

// ranked sorts attributes by their claim to stay. Too many attributes mostly come from one large map. So the rank of an
// ordinary attribute is its position in its namespace, and the largest namespaces lose their attributes first.
func (s *shortening) ranked(metadata []model.Pair) []rankedPair {
	pairs := make([]rankedPair, len(metadata))
	type group struct {
		namespace string
		telling   bool
	}
	sizes := map[group]int{}
	for i, p := range metadata {
		pairs[i].Pair = p
		switch {
		case s.isEssential(p.Name):
			pairs[i].rank = essential
		case p.Name == stackTraceName:
			pairs[i].rank = stackTrace
		default:
			g := group{namespace: namespaceOf(p.Name), telling: isTelling(p)}
			sizes[g]++
			pairs[i].rank = sizes[g]
			if g.telling {
				pairs[i].rank -= headStart
			}
		}
	}
	slices.SortStableFunc(pairs, func(a, b rankedPair) int { return a.rank - b.rank })
	return pairs
}

func (s *shortening) isEssential(name string) bool {
	switch name {
	case detectedLevel, "severity_number", "severity_text", "trace_id", "span_id", "event_name",
		"exception_type", "exception_message":
		return true
	}
	return slices.Contains(s.limits.LogLevelFields, name)
}

// isTelling reports whether an attribute has an error, a trace ID, a duration or a part of a request.
func isTelling(p model.Pair) bool {
	const longest = 128
	if len(p.Name) > longest {
		return false
	}
	name, value := []byte(p.Name), []byte(truncate.Prefix(p.Value, longest))
	request := logline.RequestFields{Last: logline.Path, Pathless: true}
	return meaning.NamesError(p.Name) || meaning.NamesTrace(p.Name) || logline.IsLatencyName(name) ||
		request.Add(name, value) != logline.NoPart
}

// namespaceOf returns the letters with which a name begins.
func namespaceOf(name string) string {
	const longest = 32
	name = truncate.Prefix(name, longest)
	if end := strings.IndexAny(name, "_0123456789"); end >= 0 {
		return name[:end]
	}
	return name
}

// removeSurplus keeps the first attributes, as many as fit. Names cannot be cut, and get at most half of the bytes.
func (s *shortening) removeSurplus(pairs []rankedPair) []rankedPair {
	kept, nameBytes := pairs[:0], 0
	for _, p := range pairs {
		fits := len(kept) < s.maxPairs && nameBytes+len(p.Name) <= s.maxBytes/2
		if p.rank <= stackTrace || fits && p.Name != shortenedName {
			kept = append(kept, p)
			nameBytes += len(p.Name)
		} else {
			s.noteLoss(p.Pair, len(p.Name)+len(p.Value))
		}
	}
	return kept
}

// room returns the bytes that a value may keep if ordinary values may keep length.
func (p *rankedPair) room(length int) int {
	switch p.rank {
	case essential:
		return min(length, len(p.Value)) * essentialWeight
	case stackTrace:
		return max(length, minStackTrace)
	}
	return length
}

// longestValue returns the length to which ordinary values must be cut, so that the metadata fits.
func (s *shortening) longestValue(pairs []rankedPair) int {
	exceeds := func(length int) bool {
		size := 0
		for i := range pairs {
			size += len(pairs[i].Name) + min(len(pairs[i].Value), pairs[i].room(length))
		}
		return size > s.maxBytes
	}
	if !exceeds(math.MaxInt) {
		return math.MaxInt
	}
	length := max(1, sort.Search(s.maxBytes, exceeds)-1)
	// With four significant bits, records of slightly different sizes get the same cut of the same value.
	shift := max(0, bits.Len(uint(length))-4)
	return length >> shift << shift
}

func (s *shortening) noteLoss(p model.Pair, bytes int) {
	const odd = 0x9e3779b97f4a7c15
	s.lostBytes += bytes
	s.checksum = (s.checksum + s.cuts.hash(p.Name)) * odd
	s.checksum = (s.checksum + s.cuts.hash(p.Value)) * odd
}

// cutCache has the cuts and hashes of the large texts of a push. All records of a resource share its attributes, so
// without the cache a small export could cost time and memory for a large value a million times.
type cutCache map[cutKey]cut

// cutKey identifies a text by its address, since hashing it is the cost to avoid.
type cutKey struct {
	data   *byte
	length int
	room   int
}

type cut struct {
	text string
	hash uint64
}

func (c cutCache) of(text string, room int) cut {
	key := cutKey{data: unsafe.StringData(text), length: len(text), room: room}
	result, ok := c[key]
	if !ok {
		result = cut{text: meaning.Shorten(text, room), hash: xxhash.Sum64String(text)}
		c[key] = result
	}
	return result
}

func (c cutCache) hash(text string) uint64 {
	const worthCaching = 1024
	if len(text) < worthCaching {
		return xxhash.Sum64String(text)
	}
	return c.of(text, len(text)).hash
}
