package skipindex

import (
	"encoding/json"
	"slices"
	"strings"
	"unsafe"

	"logstore/pkg/format/skipindex/column"
)

// An array among the attributes of OpenTelemetry is stored as JSON text, and searches look at its elements. The key of
// a pair covers the whole text, so it cannot find them. This file rules out the blocks without such an element, above
// all those in which the attribute is no array.

// IsArray reports whether searches look into a value of an attribute. A text such as [main] is no array. Neither is
// JSON that escapes a letter or a digit: OTLP never stores that, and filters could not find its elements.
func IsArray(value string) bool {
	if !strings.HasPrefix(value, "[") {
		return false
	}
	text := unsafe.Slice(unsafe.StringData(value), len(value))
	return !EscapesVerbatim(text) && json.Valid(text)
}

// hasArray reports whether one of the values of a name is an array.
func hasArray(values *column.Builder) bool {
	for number := 1; number <= values.Values(); number++ {
		if IsArray(values.Value(number)) {
			return true
		}
	}
	return false
}

// What an attributeProfile says about arrays. It stands in place of the probes of pairs, of which the text of values
// has none. Earlier releases wrote absent there.
const (
	// noArrays says that no attribute without a column is an array.
	noArrays = 1
	// markedArrays says that the filter has the arrayKey of each name with an array.
	markedArrays = 2
)

func (a attributeProfile) arrays() byte { return a.profile.probes(kindPair) }

// arrayKey marks a name with an array. It is in the zone of the name's own key.
func arrayKey(name string) uint64 { return pairKey(name, "") ^ attributeSalt }

// MayHaveArray reports whether metadata of a name, which the block has, may be an array. It needs the part Columns.
func (b *Block) MayHaveArray(name string) bool {
	if b.HasColumns(func(other string) bool { return other == name }) {
		return true
	}
	attributes, filtered := b.attributeProfile()
	return !filtered || attributes.arrays() != noArrays
}

// arrayTest accepts the arrays of one name.
type arrayTest struct {
	name string
	// present is the probe for the name, and marker has its arrayKey.
	present Probe
	marker  term
}

// Arrays returns the probes for an attribute of one of some names whose value is an array with one of some texts.
// accept is a further test of such a value, and must not retain its argument. The probes use the zones of the texts if
// these are read anyway.
func Arrays(names []string, texts Predicate, accept func(value string) bool) (probes Predicate) {
	common := Attributes(texts, func(value string) bool {
		return strings.HasPrefix(value, "[") && accept(value) && IsArray(value) // The cheaper tests come first.
	})
	for _, name := range names {
		test := *common.metadata
		test.array = &arrayTest{
			name:    name,
			present: MetadataName(name),
			marker:  term{key: arrayKey(name), kind: kindPair},
		}
		probes = append(probes, Probe{metadata: &test})
	}
	return probes
}

// arrayMayBeIn is Probe.mayBeIn for a probe of Arrays.
func (m *metadataTest) arrayMayBeIn(f *filter, b *Block) bool {
	switch {
	case !f.has(&m.array.present), f.marksArrays && !f.hasTerm(m.array.marker):
		return false
	case b == nil:
		return true
	case b.MetaBytes == 0:
		return false
	}

	var encoded []byte
	listed := false
	complete := b.eachName(func(name, section []byte) bool {
		if string(name) == m.array.name {
			listed, encoded = true, section
		}
		return !listed
	})
	if complete && !listed {
		return false
	}
	if len(encoded) > 0 {
		var c column.Column
		return !c.DecodeValues(encoded) || slices.ContainsFunc(c.Values, m.value)
	}

	attributes, filtered := b.attributeProfile()
	switch {
	case !filtered:
		return true
	case attributes.arrays() == noArrays, attributes.arrays() == markedArrays && !f.hasTerm(m.array.marker):
		return false
	}
	return slices.ContainsFunc(m.texts, func(text Probe) bool { return attributes.mayHave(f, &text) })
}
