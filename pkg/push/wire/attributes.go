package wire

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"unicode/utf8"

	"logstore/pkg/model"
)

// attribute is a value on its way to become a label or structured metadata.
type attribute struct {
	// name is the clean form of the key.
	name  string
	value string
	// key is the name that the client wrote. It is empty for a field of OTLP itself, such as the trace ID of a record.
	key  string
	rank rank
	// respelled is set if separate has dropped another spelling of the attribute.
	respelled bool
	// ref refers to the key of an OTLP attribute.
	ref nameRef
}

// rank says which of several attributes with the same clean name keeps that name: the one with the highest rank.
type rank uint8

const (
	resourceAttribute rank = iota
	scopeAttribute
	scopeField
	recordAttribute
	recordField
)

// separate sorts attributes by name, in place, and makes their names unique. It also returns the size of new names.
//
// Of attributes with the same key the last one counts. Attributes with different keys keep their values, even if their
// clean names are equal. One of them keeps the name, and each other one gets a suffix that is a hash of its key.
// Neither depends on the order of the attributes, so a line that is sent again in another order makes no second entry.
func separate(attrs []attribute) (_ []attribute, allocated int) {
	slices.SortStableFunc(attrs, func(a, b attribute) int {
		if order := compareNames(a, b); order != 0 {
			return order
		}
		return strings.Compare(a.key, b.key)
	})
	kept, collide := attrs[:0], false
	for i := range attrs {
		if i+1 < len(attrs) && attrs[i+1].name == attrs[i].name {
			if attrs[i+1].key == attrs[i].key {
				continue
			}
			collide = true
		}
		kept = append(kept, attrs[i])
	}
	if collide {
		return rename(kept)
	}
	return kept, 0
}

func compareNames(a, b attribute) int { return strings.Compare(a.name, b.name) }

// attributeMerger does the work of separate for the usual attributes, whose names all differ. It sorts only those that
// are not sorted yet, and moves none.
type attributeMerger struct{ order []int32 }

// merge fills out with the pairs of both lists, sorted by name. It reports false, having cleared out, if two of them
// have the same name. It also fills refs, unless that is nil.
func (m *attributeMerger) merge(out []model.Pair, refs []nameRef, sorted, others []attribute) bool {
	m.order = m.order[:0]
	for i := range others {
		m.order = append(m.order, int32(i))
	}
	slices.SortFunc(m.order, func(a, b int32) int { return strings.Compare(others[a].name, others[b].name) })

	order := m.order
	for i := range out {
		var next *attribute
		if len(order) == 0 || (len(sorted) > 0 && sorted[0].name < others[order[0]].name) {
			next, sorted = &sorted[0], sorted[1:]
		} else {
			next, order = &others[order[0]], order[1:]
		}
		if i > 0 && out[i-1].Name == next.name {
			clear(out)
			return false
		}
		out[i] = model.Pair{Name: next.name, Value: next.value}
		if refs != nil {
			refs[i] = next.ref
		}
	}
	return true
}

// rename gives attributes with different keys different names, and sorts them by these names.
func rename(attrs []attribute) (_ []attribute, allocated int) {
	slices.SortFunc(attrs, func(a, b attribute) int {
		return cmp.Or(compareNames(a, b), cmp.Compare(b.rank, a.rank), cmp.Compare(a.order(), b.order()))
	})
	taken := make(map[string]bool, len(attrs))
	for i := range attrs {
		taken[attrs[i].name] = true
	}
	kept := attrs[:0]
	holder := &attribute{}
	for _, a := range attrs {
		switch {
		case a.name != holder.name:
			holder = &attrs[len(kept)] // The attribute is appended there.
		case a.value == holder.value && isASCII(a.key):
			holder.respelled = true
			continue // It is another spelling of the same attribute, as trace.id is of trace_id.
		default:
			sum := sha256.Sum256([]byte(a.key))
			for taken[a.name] {
				a.name = strings.TrimSuffix(a.name, "_") + "_" + hex.EncodeToString(sum[:4])
			}
			taken[a.name] = true
			allocated += len(a.name)
		}
		kept = append(kept, a)
	}
	slices.SortFunc(kept, compareNames)
	return kept, allocated
}

// order decides between attributes of one rank: a key that needed no cleaning comes first.
func (a *attribute) order() string {
	if a.key == a.name {
		return ""
	}
	return a.key
}

func isASCII(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r >= utf8.RuneSelf })
}

// MetadataCleaner brings structured metadata into the form in which it is stored. The zero value is ready to use.
type MetadataCleaner struct {
	attrs  []attribute
	merger attributeMerger
	// names is the arena of the names that had to be cleaned.
	names []byte
	// known are the names of the last metadata that needed no cleaning. The next entry mostly has the same.
	known []string
}

// Reset ends the use of all metadata that Clean has returned.
func (c *MetadataCleaner) Reset() {
	clear(c.attrs[:cap(c.attrs)])
	clear(c.known[:cap(c.known)])
	c.names, c.known = c.names[:0], c.known[:0]
}

// Clean returns metadata with clean, unique and ascending names. It works in place, and removes pairs without a name or
// a value. Of pairs with the same name the last one counts. Different names stay different.
func (c *MetadataCleaner) Clean(meta []model.Pair) []model.Pair {
	if c.isClean(meta) {
		return meta
	}
	c.attrs = c.attrs[:0]
	for _, p := range meta {
		if p.Name != "" && p.Value != "" {
			c.attrs = append(c.attrs, attribute{name: cleanName(&c.names, p.Name), value: p.Value, key: p.Name})
		}
	}
	if len(c.attrs) == 0 {
		return nil
	}
	if out := meta[:len(c.attrs)]; c.merger.merge(out, nil, nil, c.attrs) {
		return out
	}
	attrs, _ := separate(c.attrs)
	return appendPairs(meta[:0], attrs)
}

// isClean reports whether the names are clean and ascending and no value is empty.
func (c *MetadataCleaner) isClean(meta []model.Pair) bool {
	same := 0
	for same < min(len(meta), len(c.known)) && meta[same].Name == c.known[same] && meta[same].Value != "" {
		same++
	}
	c.known = c.known[:same]
	for i := same; i < len(meta); i++ {
		if meta[i].Value == "" || !IsCleanName(meta[i].Name) || i > 0 && meta[i-1].Name >= meta[i].Name {
			return false
		}
		c.known = append(c.known, meta[i].Name)
	}
	return true
}

func appendPairs(meta []model.Pair, attrs []attribute) []model.Pair {
	for i := range attrs {
		meta = append(meta, model.Pair{Name: attrs[i].name, Value: attrs[i].value})
	}
	return meta
}
