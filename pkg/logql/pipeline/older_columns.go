package pipeline

import (
	"bytes"
	"slices"

	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
)

// Earlier releases have stored outlines and levels that are wrong for some lines. Nothing rebuilds them, since that
// would read every chunk. They are used unless the skip index suggests such lines in their block, whose lines are then
// read. A part of the skip index that is not loaded suggests everything.

// A doubt describes the blocks in which a column may be wrong: those that look suspect, and have one of some texts.
// Each text costs a zone of the filters. Without texts, the look suffices.
type doubt struct {
	looks func(*olderBlock) bool
	texts []skipindex.Predicate
	// words, unless it is nil, has the texts for vocabularies, which catch the false positives of filters.
	words *skipindex.WordTest
}

// olderBlock is a block with the values of its older columns.
type olderBlock struct {
	*skipindex.Block
	blockOutline
	levels []string
}

// withWord returns the doubt about suspect blocks with one of some words, in their case.
func withWord(looks func(*olderBlock) bool, words ...string) doubt {
	d := doubt{looks: looks, texts: make([]skipindex.Predicate, 1), words: new(skipindex.WordTest)}
	var needles []skipindex.Needle
	for _, word := range words {
		d.texts[0] = append(d.texts[0], skipindex.Text(" "+word+" ", false))
		needles = append(needles, skipindex.Needle{Text: word, Find: func(b []byte, from int) (start, end int) {
			if at := bytes.Index(b[from:], raw(word)); at >= 0 {
				return from + at, from + at + len(word)
			}
			return -1, -1
		}})
	}
	d.words.Require(needles, false)
	return d
}

// statusDoubts has the doubts about each older version of outlines.
var statusDoubts = map[string][]doubt{
	"3": append([]doubt{{looks: (*olderBlock).looksMisread, texts: misreadLines}}, missedStatuses...),
	"4": missedStatuses,
}

// misreadLines holds for nearly each block with lines of Squid or ASP.NET Core. Squid's rarer codes are left out.
var misreadLines = []skipindex.Predicate{{
	skipindex.Text("Request finished HTTP/", false),
	skipindex.Text(" HIER_DIRECT/", false),
	skipindex.Text(" HIER_NONE/", false),
	skipindex.Text(" TCP_MISS/", false),
}}

// looksMisread spares most blocks the reading of their filter. Squid's lines are text, of which few seemed to have a
// request, and the requests of ASP.NET Core stand among other lines. A few lines show neither.
func (b *olderBlock) looksMisread() bool {
	const few = 8
	return (b.text || b.requests) && (b.others || b.Entries < few)
}

// missedStatuses are those of Rails and Phoenix, of requests without a method among others, and of wrapped lines.
var missedStatuses = []doubt{
	withWord(func(b *olderBlock) bool { return b.others }, "Completed", "Sent"),
	withWord(func(b *olderBlock) bool { return b.others && b.requests }, "HTTP"),
	withField("_entry", "_msg", "short_message"),
	{
		looks: func(b *olderBlock) bool { return b.others && b.mayWrap() },
		texts: []skipindex.Predicate{{skipindex.Text("method", true), skipindex.Text(" HTTP/", false)}},
	},
}

// levelDoubts are about the column skipindex.OlderLineLevels.
var levelDoubts = []doubt{
	// A word made a debug line.
	withWord(func(b *olderBlock) bool { return b.hasLevel("debug", "trace") && (b.text || !b.statesLevels()) },
		"debug", "Debug", "trace", "Trace"),
	// PHP-FPM's prefixes and syslog's default priority hid a level.
	{looks: func(b *olderBlock) bool { return b.text && b.hasLevel("notice") }},
	withWord(func(b *olderBlock) bool { return b.text && b.hasLevel("warn") }, "said"),
	// A visitor's word gave a level to a request, unless a logger seems to give each line its level.
	{looks: func(b *olderBlock) bool {
		isOfLogger := b.hasLevel("info") && !b.hasLevel("unknown")
		return b.requests && !isOfLogger && !slices.Equal(b.levels, []string{"unknown"}) &&
			(b.text || !b.statesLevels())
	}},
	// Wrapped lines and the events of Windows had the level of a word.
	{looks: func(b *olderBlock) bool { return b.column == nil || b.mayWrap() }},
	withField("levelText", "eventRecordID", "ProviderName"),
}

// levelFields are the usual fields with a line's own level, as parsers name them.
var levelFields = []string{"level", "severity", "lvl", "log_level", "levelname", "LogLevel", "_level", "_t"}

func (b *olderBlock) hasLevel(levels ...string) bool {
	return slices.ContainsFunc(levels, func(level string) bool { return slices.Contains(b.levels, level) })
}

// hasField reports whether a line in JSON or logfmt may have a field with one of some names.
func (b *olderBlock) hasField(names ...string) (found bool) {
	if !b.json && !b.logfmt {
		return false
	}
	isRead := b.EachField(func(f *skipindex.Field) { found = found || slices.Contains(names, f.Name) })
	return found || !isRead || b.json && !b.Coverage(skipindex.JSON).ListsAll() ||
		b.logfmt && !b.Coverage(skipindex.Logfmt).ListsAll()
}

// withField returns the doubt about blocks with a field of one of some names. The filter helps if not all fields are
// listed.
func withField(names ...string) doubt {
	d := withWord(func(b *olderBlock) bool { return b.hasField(names...) }, names...)
	d.words = nil // Vocabularies have no underscores.
	return d
}

func (b *olderBlock) mayWrap() bool { return b.hasField(logline.MessageNames...) && !b.statesLevels() }

// statesLevels reports whether all lines in JSON and logfmt are known to have a level field.
func (b *olderBlock) statesLevels() bool {
	var c column.Column
	counts, ok := c.Tally(b.column, b.Entries, nil)
	var missing int
	for i := 0; ok && i < len(c.Values); i++ {
		if !outline(c.Values[i]).is(logline.Text) {
			missing += int(counts[i+1])
		}
	}

	parser := skipindex.JSON
	if !b.json {
		parser = skipindex.Logfmt
	}
	for i := 0; ok && missing > 0 && i < len(levelFields); i++ {
		if f, _ := b.Field(parser, levelFields[i]); f.Column != nil {
			if counts, ok = c.Tally(f.Column, b.Entries, counts); ok && b.Entries-int(counts[0]) >= missing {
				return true
			}
		}
	}
	return ok && missing == 0
}

func (b *olderBlock) raises(doubts []doubt) bool {
	return slices.ContainsFunc(doubts, func(d doubt) bool {
		if !b.MayContain(d.texts) || !d.looks(b) {
			return false
		}
		if d.words == nil {
			return true
		}
		answer, _ := new(skipindex.WordReader).Answer(d.words, b.Block, false)
		return answer != skipindex.NonePasses
	})
}

// partsAgainst returns the parts of the skip index that may dispel some doubts.
func (b *olderBlock) partsAgainst(doubts []doubt) (parts skipindex.Parts) {
	switch {
	case !b.raises(doubts):
		return 0
	case b.column == nil:
		return skipindex.FieldCatalogue // It has the outlines.
	}
	for _, name := range levelFields {
		if b.hasField(name) {
			parts |= skipindex.FieldParts(name)
		}
	}
	for _, d := range doubts {
		if d.looks(b) {
			parts |= skipindex.Wanted(d.texts)
			if d.words != nil && b.HasVocabulary() && b.MayContain(d.texts) {
				parts |= skipindex.Vocabulary
			}
		}
	}
	return parts
}

// withOlderLevels returns nil unless a block has the column skipindex.OlderLineLevels.
func withOlderLevels(b *skipindex.Block) *olderBlock {
	levels, ok := b.Levels(skipindex.OlderLineLevels)
	if !ok {
		return nil
	}
	return &olderBlock{Block: b, blockOutline: formatsOf(b), levels: levels}
}

// lineLevelsOf returns the name of the column from which the levels of a block's lines may be taken.
func (p *Pipeline) lineLevelsOf(b *skipindex.Block) string {
	isExact := p.levels != nil && p.levels.Exact
	if older := withOlderLevels(b); older != nil && !isExact && !older.raises(levelDoubts) {
		return skipindex.OlderLineLevels
	}
	return skipindex.LineLevels
}

// LevelParts returns the parts of a skip index that may show the older levels of some blocks to be right. p may be nil.
func (p *Pipeline) LevelParts(blocks []skipindex.Block) (parts skipindex.Parts) {
	for i := 0; p != nil && p.detects && !p.levelsFromLines && i < len(blocks); i++ {
		if older := withOlderLevels(&blocks[i]); older != nil {
			parts |= older.partsAgainst(levelDoubts)
		}
	}
	return parts
}
