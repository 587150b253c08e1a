package pipeline

import (
	"slices"
	"strings"

	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/model"
)

// OTLP stores an array attribute as JSON text. A search reads that text as it reads an array in a line: `tags:gift`
// finds an element of the attribute tags, and `items.sku:TEA-1` a field of an element of the attribute items.

// mayHold reports whether metadata may have values of a searched name in a block. nil stands for any block.
func mayHold(b *skipindex.Block, metadata string, name *searchexpr.Name) bool {
	if metadata == name.Label || metadata == name.Key {
		return true
	}
	return isParent(metadata, name.Key) && (b == nil || b.MayHaveArray(metadata))
}

// isParent reports whether a key continues a name, as items_sku continues items.
func isParent(name, key string) bool {
	return len(name) < len(key) && key[len(name)] == '_' && strings.HasPrefix(key, name)
}

// elements calls yield with the values that an array in metadata has under a key. The key is the name of the pair, or
// continues it.
func (e *entryReader) elements(p model.Pair, key string, yield func(fieldValue) bool) {
	if !skipindex.IsArray(p.Value) || !skipindex.IsAttribute(p.Name) {
		return
	}
	e.scratch = e.scratch[:0]
	for _, piece := range [...]string{`{"`, p.Name, `":`, p.Value, "}"} {
		e.scratch = append(e.scratch, piece...)
	}
	e.reader.Values(e.scratch, key, func(f *logline.Field) bool {
		return yield(fieldValue{text: text(f.Value), object: f.Object, inArray: true})
	})
}

// metadataValues is entryReader.values for the metadata. The whole text of an array is its first value.
func (e *entryReader) metadataValues(name *searchexpr.Name, yield func(fieldValue) bool) (found bool) {
	own := model.Pair{Name: name.Label, Value: metadataValue(e.s.meta, name.Label)}
	if own.Value == "" && name.Key != name.Label && name.IsHiddenIn(e.s.stream) {
		own = model.Pair{Name: name.Key, Value: metadataValue(e.s.meta, name.Key)}
	}
	if own.Value != "" {
		if yield(fieldValue{text: own.Value, inArray: own.Value[0] == '['}) {
			e.elements(own, own.Name, yield)
		}
		return true
	}

	// All parents count, so that the order of the pairs does not matter to a search.
	more := true
	for i := 0; i < len(e.s.meta) && more; i++ {
		if p := e.s.meta[i]; isParent(p.Name, name.Key) {
			e.elements(p, name.Key, func(v fieldValue) bool {
				found, more = true, yield(v)
				return more
			})
		}
	}
	return found
}

// metadataNames returns the names that mayHold accepts.
func (t *term) metadataNames() []string {
	names := slices.Compact([]string{t.Label, t.Key})
	for i := 1; i < len(t.Key); i++ {
		if t.Key[i] == '_' {
			names = append(names, t.Key[:i])
		}
	}
	return names
}

// arrayProbes returns the probes for the arrays in metadata that may have one of the alternatives of the term's value.
func (t *term) arrayProbes(alternatives guard) skipindex.Predicate {
	texts := make(skipindex.Predicate, len(alternatives))
	longestRuns := make([]string, len(alternatives))
	for i, a := range alternatives {
		for k, r := range a.runs(true) {
			texts[i] = texts[i].And(skipindex.Text(r.bounded(), false))
			if k == 0 {
				longestRuns[i] = r.text
			}
		}
	}
	hasText := func(array string) bool {
		return slices.ContainsFunc(longestRuns, func(run string) bool { return strings.Contains(array, run) })
	}
	return skipindex.Arrays(t.metadataNames(), texts, hasText)
}
