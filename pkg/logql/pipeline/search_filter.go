package pipeline

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"sync"

	"logstore/internal/cpupool"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/linematch"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// entryFilter finds text in a line, as it is written or with its escapes resolved, or else in structured metadata.
// Like a line filter it can run over a whole block.
type entryFilter struct {
	// name identifies the words of a search.
	name string
	text *linematch.Filter
	// verbatim is set if the text has only bytes that encoders do not escape.
	verbatim bool
	// names accepts the metadata that counts. If anyValue is set, its value need not have the text.
	names    func(name string) bool
	anyValue bool
	// readsCarriers is set if the metadata of isFromCarrier counts after all (search_rule.go).
	readsCarriers bool
	// addresses are the words, if these are addresses (search_addresses.go).
	addresses []string
	// clue is set for the words of a search. inAttributes is its probe for metadata.
	clue         *clue
	inAttributes skipindex.Probe
}

func newWordFilter(words []searchexpr.Word, areIDs bool) (*entryFilter, error) {
	f := &entryFilter{verbatim: true, names: skipindex.IsAttribute, clue: &clue{}}
	stage := &syntax.LineFilter{Op: syntax.LineMatches}
	for _, word := range words {
		stage.Alternatives = append(stage.Alternatives, syntax.LineMatch{Text: "(?i)" + word.Regexp()})

		var probe skipindex.Probe
		var longest string
		for _, piece := range word {
			for _, r := range (alternative{value: piece}).runs(false) {
				probe = probe.And(skipindex.VerbatimFolded(r.bounded()))
				for text := range strings.FieldsFuncSeq(r.text, foldsBeyondASCII) {
					if len(text) > len(longest) {
						longest = text
					}
				}
			}
			f.verbatim = f.verbatim && !slices.ContainsFunc(raw(piece), mayBeEscapedByte)
		}
		f.clue.probes = append(f.clue.probes, probe)
		f.clue.required = append(f.clue.required, longest)
	}
	f.inAttributes = skipindex.Attributes(f.clue.probes, f.inValue)
	f.clue.probes = append(f.clue.probes, f.inAttributes)

	var err error
	f.name = stage.String()
	if areIDs { // An ID is also found as a word, so the probes hold.
		f.name = fmt.Sprintf("IDs %x", sha256.Sum256(raw(f.name))) // The name is compared for each entry.
		f.text = linematch.ContainsID(slices.Concat(words...))
		return f, nil
	}
	f.text, err = linematch.NewFilter(stage)
	return f, err
}

func mayBeEscapedByte(c byte) bool { return !skipindex.IsVerbatimByte(c) }

// foldsBeyondASCII is true for k and s, which also match the Kelvin sign and the long s.
func foldsBeyondASCII(letter rune) bool { return strings.ContainsRune("kKsS", letter) }

// finds reports whether an entry has the text.
func (f *entryFilter) finds(cpu *cpupool.Slot, line []byte, meta []model.Pair) bool {
	return f.text.Keeps(cpu, line) || f.inDecoded(cpu, line) || f.inMetadata(cpu, meta)
}

func (f *entryFilter) inValue(value string) bool { return f.text.Keeps(nil, raw(value)) }

var decodedLines = sync.Pool{New: func() any { return new([]byte) }}

func (f *entryFilter) inDecoded(cpu *cpupool.Slot, line []byte) bool {
	if !f.mayBeEscaped(line) {
		return false
	}
	decoded := decodedLines.Get().(*[]byte)
	defer decodedLines.Put(decoded)

	*decoded = logline.AppendDecoded((*decoded)[:0], line)
	return f.text.Keeps(cpu, *decoded)
}

// mayBeEscaped reports whether a line or a block has an escape that may stand for a part of the text.
func (f *entryFilter) mayBeEscaped(b []byte) bool {
	at := bytes.IndexByte(b, '\\')
	return at >= 0 && (!f.verbatim || skipindex.EscapesVerbatim(b[at:]))
}

func (f *entryFilter) inMetadata(cpu *cpupool.Slot, meta []model.Pair) bool {
	for _, p := range meta {
		isRead := f.readsCarriers || !isFromCarrier(p)
		if f.names(p.Name) && (f.anyValue || isRead && f.text.Keeps(cpu, raw(p.Value))) {
			return true
		}
	}
	return false
}

// isFromCarrier reports whether syslog or a container runtime gives such metadata to every line. Words skip it, or err
// would match all lines of stderr. Skip indexes still have it, so they only rule out fewer blocks.
func isFromCarrier(p model.Pair) bool {
	switch p.Name {
	case "stream", "log_iostream", "log.iostream": // Ingest rules see the name as it was sent.
		return p.Value == "stdout" || p.Value == "stderr"
	}
	return p.Name == "syslog_facility"
}

// mayBeInMetadata reports whether the metadata of some entry of a block may have the text.
func (f *entryFilter) mayBeInMetadata(cpu *cpupool.Slot, b *chunk.Batch) bool {
	if f.anyValue {
		return b.Symbols.MayHave(f.names)
	}
	return b.Symbols.MayHave(func(symbol string) bool { return f.text.Keeps(cpu, raw(symbol)) })
}

// leadingFilter is an entryFilter that runs before all stages.
type leadingFilter struct {
	*entryFilter
	not bool
}

// mayMatch reports whether the filter may keep some entry of a block that is not decoded yet.
func (f leadingFilter) mayMatch(cpu *cpupool.Slot, b *chunk.Batch) bool {
	required := f.text.Required()
	if f.not || required == nil {
		return true
	}
	return cpu.Work(len(b.Buf)) && (required.In(b.Buf) || f.mayBeEscaped(b.Buf) || f.mayBeInMetadata(cpu, b))
}

// narrow removes the entries that the filter drops from a selection of a block, which is not empty.
func (f leadingFilter) narrow(cpu *cpupool.Slot, b *chunk.Batch, selected []Selected) []Selected {
	from := int(selected[0])
	to := int(selected[len(selected)-1]) + 1
	metadata := f.mayBeInMetadata(cpu, b)

	if !metadata && len(selected) == to-from && linematch.CanSearch(f.text, b, from, to) &&
		!f.mayBeEscaped(b.Buf[b.Start[from]:b.End[to-1]]) {
		plain := f.text
		if f.not {
			plain = plain.Inverse()
		}
		return linematch.Search(cpu, plain, b, from, to, selected[:0])
	}

	var meta []model.Pair
	return slices.DeleteFunc(selected, func(i Selected) bool {
		if metadata {
			meta = b.Metadata(int(i), meta[:0])
		}
		return f.finds(cpu, b.Line(int(i)), meta) == f.not
	})
}
