package skipindex

import (
	"slices"
	"strings"

	"logstore/pkg/format/skipindex/column"
)

// An array among the attributes of OpenTelemetry is stored as JSON text, and searches look at its elements. The key of
// a pair covers the whole text, so it cannot find them. This file rules out the blocks without such an element, above
// all those in which the attribute is no array.

// MayBeArray reports whether a value of metadata begins as an array does.
func MayBeArray(value string) bool { return strings.HasPrefix(value, "[") }

// hasArray reports whether one of the values of a name may be an array.
func hasArray(values *column.Builder) bool {
	for number := 1; number <= values.Values(); number++ {
		if MayBeArray(values.Value(number)) {
			return true
		}
	}
	return false
}

// noArrays stands in an attributeProfile in place of the probes of pairs, of which the text of values has none. It says
// that no attribute without a column is an array.
const noArrays = 1

// arrayKey is in a filter with marksArrays if metadata of the name may be an array.
func arrayKey(name string) uint64 { return pairKey(name, "[") }

// addArrayKeys adds the arrayKey of each name that needs it. It is for filters without the keys of attributes.
func (bd *builder) addArrayKeys() {
	for _, v := range bd.names.names {
		if hasArray(&v.column) {
			bd.keys.keys[kindPair] = append(bd.keys.keys[kindPair], arrayKey(v.name))
		}
	}
}

// arrayTest accepts the arrays of one name.
type arrayTest struct {
	name string
	// present is the probe for the name, and marker has its arrayKey.
	present Probe
	marker  term
}

// Arrays returns the probes for an attribute of one of some names whose value is an array with one of some texts. accept
// is a further test of such a value, and must not retain its argument. The probes use the zones of the texts if these
// are read anyway.
func Arrays(names []string, texts Predicate, accept func(value string) bool) (probes Predicate) {
	common := Attributes(texts, func(value string) bool { return MayBeArray(value) && accept(value) })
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
	if !filtered {
		return true
	}
	hasText := func(text Probe) bool { return attributes.mayHave(f, &text) }
	return attributes.profile.probes(kindPair) != noArrays && slices.ContainsFunc(m.texts, hasText)
}
