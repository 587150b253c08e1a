package skipindex

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"

	"logstore/internal/decbuf"
	"logstore/pkg/format/logline"
)

// The words of a search are also found in the values of attributes. The column of an attribute answers that exactly.
// For the attributes without a column, such as trace IDs, the filter of the block has the keys of the values' text.
//
// These keys share the bits of the filter with the keys of the lines, and nothing else. They are salted, have a profile
// of their own, and bring their own room. So a search in the lines has the same false positives with and without them,
// and a release that does not know them reads the filter as before. The salt keeps the zone of a key, so a word needs
// the same zones for lines and attributes.
const attributeSalt = 0x8ebc6af09c88c6e3 &^ zoneBits

// IsAttribute reports whether metadata says something about what happened. Words are searched for only in attributes.
// Stored filters lack the keys of other metadata, so no name may be removed from this list.
func IsAttribute(name string) bool {
	switch name {
	case logline.DetectedLevel, "observed_timestamp", "severity_text", "severity_number", "flags",
		"dropped_attributes_count":
		return false
	}
	return !strings.HasPrefix(name, "__")
}

// attributeProfile says how the keys of attributes in a filter are to be read.
type attributeProfile struct {
	profile profile
	// longestOtherID is the length of the longest ID that has more than hex digits. Most attributes without a column
	// are long hex IDs, and they must not hide that the block lacks a short ID of another kind.
	longestOtherID byte
}

// attributeProfileSize is the length of an encoded attributeProfile. Its first byte is 0, which no column has.
const attributeProfileSize = 1 + 8 + 1

func (a attributeProfile) append(dst []byte) []byte {
	return append(binary.BigEndian.AppendUint64(append(dst, 0), uint64(a.profile)), a.longestOtherID)
}

func isAttributeProfile(section []byte) bool { return len(section) > 0 && section[0] == 0 }

// attributeProfile returns false if the filter lacks the keys of attributes, or if the columns were not read.
func (b *Block) attributeProfile() (attributeProfile, bool) {
	rest, _ := b.nameSection()
	_, n := binary.Uvarint(rest)
	_, rest, _ = decbuf.CutSection(rest[max(n, 0):])
	section, _, _ := decbuf.CutSection(rest)
	if n <= 0 || !isAttributeProfile(section) || len(section) != attributeProfileSize {
		return attributeProfile{}, false
	}
	return attributeProfile{profile(binary.BigEndian.Uint64(section[1:])), section[9]}, true
}

// attributeKeys has the keys of a block's attributes without a column. Its buffers are reused.
type attributeKeys struct {
	attributeProfile
	tokenizer tokenizer
	plan      filterPlan
	// name is the name of the first of these attributes, and text has their distinct values, one on each line.
	name string
	text []byte
}

// collect gathers the keys and plans their probes. It reports false if all attributes have columns.
func (a *attributeKeys) collect(names *nameTable, opts Options) bool {
	a.text = a.text[:0]
	arrays := noArrays
	for _, v := range names.names {
		if v.stored() || !IsAttribute(v.name) {
			continue
		}
		if len(a.text) == 0 {
			a.name = v.name
		}
		if hasArray(&v.column) {
			arrays = markedArrays
		}
		for number := 1; number <= v.column.Values(); number++ {
			a.text = append(append(a.text, v.column.Value(number)...), '\n')
		}
	}
	if len(a.text) == 0 {
		return false
	}

	t := &a.tokenizer
	t.reset(len(a.text))
	t.text(a.text, []uint32{0}, []uint32{uint32(len(a.text))})
	a.plan = planFilter(t, opts.BitsPerKey, int64(len(a.text)))
	a.plan.probes[kindWord] = omitted // These keys depend on the case, which searches ignore.
	a.plan.shrink(int(max(leastShare, opts.AttributeShare*float64(len(a.text)))))

	// Values are searched as they are stored, so escapes do not matter.
	base := newProfile(t.longestID, t.longestNumber, foldsBeyondASCII(a.text)) | flagVerbatim
	a.attributeProfile = attributeProfile{profile: a.plan.profile(base)}
	a.profile = (a.profile &^ profile(0).withProbes(kindPair, absent)).withProbes(kindPair, arrays)
	for id := range bytes.SplitSeq(t.ids, []byte{' '}) {
		if !isHex(id) {
			a.longestOtherID = max(a.longestOtherID, byte(min(len(id), maxLength)))
		}
	}
	return true
}

func isHex(id []byte) bool {
	return !slices.ContainsFunc(id, func(c byte) bool { return !isDigit(c) && (c|0x20)-'a' > 'f'-'a' })
}

// appendNames appends the names of a block with the profile as their first entry. names is the encoding without the
// profile. If it is nil, the list breaks off after the profile, and so says that it is incomplete.
//
// The entry repeats the name of an attribute without a column. A release that does not know the entry therefore finds
// no new name, and still finds that this one has no column.
func (a *attributeKeys) appendNames(dst []byte, count int, names []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(count+1))
	dst = appendSection(appendSection(dst, []byte(a.name)), a.append(nil))
	_, n := binary.Uvarint(names)
	return append(dst, names[n:]...)
}

// Attributes returns the probe for an attribute whose value has one of some texts. accept is the exact test of a value,
// and must not retain its argument. The probe needs the part Columns, and the zones of the texts.
func Attributes(texts Predicate, accept func(value string) bool) Probe {
	m := &metadataTest{name: IsAttribute, value: accept, unsalted: texts}
	for _, n := range texts {
		m.texts = append(m.texts, n.salted())
	}
	return Probe{metadata: m}
}

// salted returns the probe for the same text in the values of attributes.
func (n Probe) salted() Probe {
	salt := func(terms []term) []term {
		terms = slices.Clone(terms)
		for i := range terms {
			terms[i].key ^= attributeSalt
		}
		return terms
	}

	out := Probe{terms: salt(n.terms), folded: n.folded}
	for _, g := range n.fragments {
		g.own.key ^= attributeSalt
		g.sample = salt(g.sample)
		g.phases = slices.Clone(g.phases)
		for i, hashes := range g.phases {
			g.phases[i] = nil
			for _, hash := range hashes {
				g.phases[i] = append(g.phases[i], hash^attributeSalt)
			}
		}
		out.fragments = append(out.fragments, g)
	}
	return out
}

// MayHaveAttribute reports whether the block may have what a probe of Attributes looks for.
func (b *Block) MayHaveAttribute(n *Probe) bool {
	return n.metadata.mayBeIn(&b.filter, b)
}

// mayHave reports whether the filter of a block may have the keys of a salted probe.
func (a attributeProfile) mayHave(block *filter, n *Probe) bool {
	f := *block
	f.profile, f.chunk = a.profile, nil
	if n.folded && f.profile&flagFolds != 0 {
		return true
	}
	if !f.hasAll(n.terms) {
		return false
	}

	for i := range n.fragments {
		g := &n.fragments[i]
		mayBePart := g.hex || exceeds(int(a.longestOtherID), g.length)
		if !f.hasTerm(g.own) && (!mayBePart || !f.hasLonger(g)) {
			return false
		}
	}
	return true
}
