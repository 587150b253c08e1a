package logdiff

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"logstore/pkg/analysis/patterns/miner"
	"logstore/pkg/format/logline/meaning"
)

// A client that retries repeats one error, with its own name in it. Such a burst is one occurrence, and so it is no
// evidence of a new error. A short outage looks much the same, so three things must hold: the error differs from a
// known one only in a name, the burst has ended, and its size is plausible by the bursts of the known errors.
//
// Even then it may be another bug, as a KeyError with another key is. So the burst has a row after all others, which
// calls it similar to a known error and counts against no service.
const (
	// burstPause is the longest pause within a burst. A burst of this length needs no longer precedent.
	burstPause = int64(2 * time.Minute)
	// usualTries is the number of lines of a burst that needs no larger precedent.
	usualTries = 20
	// triesFactor is the factor by which a burst may have more lines than its precedents.
	triesFactor = 4
	// maxTriesFactor is that factor where several clients are known to retry.
	maxTriesFactor = 20
)

// variant has the lines of one text of an error.
type variant struct {
	words []string
	lines []int32
}

// variantOf returns the variant whose text has some parts.
func variantOf(lines []int32, parts ...string) variant {
	return variant{words: strings.Fields(strings.Join(parts, " ")), lines: lines}
}

// bursts describes the times of some lines.
type bursts struct {
	count int
	// longest is the length of the longest burst, and last is the time of the last line.
	longest int64
	last    int64
	// lines counts the lines with their weights, and isKnown is set if the other time range has any of them.
	lines   int64
	isKnown bool
}

func (t *table) burstsOf(lines []int32) bursts {
	c, times := t.tally(lines), make([]int64, len(lines))
	for i, index := range lines {
		times[i] = t.lines[index].at
	}
	slices.Sort(times)
	b, start := bursts{lines: c.now + c.other, isKnown: c.other > 0}, int64(0)
	for i, at := range times {
		if i == 0 || at-b.last > burstPause {
			b.count, start = b.count+1, at
		}
		b.longest, b.last = max(b.longest, at-start), at
	}
	return b
}

// areFew reports whether the lines are a few occurrences, and neither scattered nor lasting.
func (b *bursts) areFew() bool {
	isScattered := b.count > 1 && b.lines < 2*int64(b.count)
	return b.count < minLines && !isScattered && b.longest <= minLines*burstPause
}

// retries marks the new variants that are bursts of retries, and their precedents. A precedent is a known variant that
// is alike and had few occurrences, too. A new variant needs a precedent that was retried, or two others.
func (t *table) retries(variants []variant, alike func(a, b []string) bool) []bool {
	marked, all := make([]bool, len(variants)), make([]bursts, len(variants))
	for i, v := range variants {
		all[i] = t.burstsOf(v.lines)
	}
	end := min(t.req.Now.End, t.present.UnixNano())
	for i, b := range all {
		mayGoOn := end-b.last <= min(b.longest, burstPause)
		if b.isKnown || b.lines < minLines || !b.areFew() || mayGoOn {
			continue
		}
		var precedents []int
		retried, length, lines := 0, burstPause, int64(0)
		for k, other := range all {
			if other.isKnown && other.areFew() && alike(variants[i].words, variants[k].words) {
				precedents, retried = append(precedents, k), retried+rank(other.lines > 2)
				length, lines = max(length, 2*other.longest), max(lines, other.lines)
			}
		}
		isPlausible := b.count == 1 && b.longest <= length && b.lines <= max(usualTries, triesFactor*lines)
		if retried > 1 {
			// Clients are known to retry here, and some do so far more often than others.
			isPlausible = b.longest <= max(length, 2*burstPause) && b.lines <= maxTriesFactor*lines
		}
		hasPrecedent := retried > 0 || len(precedents) > 1
		if hasPrecedent && isPlausible {
			for _, k := range append(precedents, i) {
				marked[k] = true
			}
		}
	}
	return marked
}

// differInNames reports whether two errors without variables differ neither in a code nor in an outcome such as
// "refused".
func differInNames(a, b []string) bool {
	saysMore := func(words, others []string) bool {
		return slices.ContainsFunc(words, func(word string) bool {
			isCode := strings.ContainsAny(word, "0123456789")
			return !slices.Contains(others, word) && (isCode || miner.TellsOutcome(word))
		})
	}
	return !saysMore(a, b) && !saysMore(b, a)
}

// differInOneName is differInNames for errors that may differ in only one word.
func differInOneName(a, b []string) bool {
	differing := 0
	for i := range min(len(a), len(b)) {
		differing += rank(a[i] != b[i])
	}
	return len(a) == len(b) && differing <= 1 && differInNames(a, b)
}

// explainRetries keeps the bursts of retries from coming back as the new values of the field that has their error.
func (t *table) explainRetries(s *service, f *field) {
	if !meaning.NamesError(f.name) {
		return
	}
	variants := make([]variant, len(f.values))
	for i, v := range f.values {
		variants[i] = variantOf(v.lines, meaning.WithoutVariables(v.value))
	}
	for i, isRetried := range t.retries(variants, differInOneName) {
		if r := (&Row{found: variants[i].lines}); isRetried {
			if !t.lines[r.found[0]].explained {
				s.retriedValues = append(s.retriedValues, f.values[i])
			}
			t.explain(r)
		}
	}
}

// noteRetried keeps some lines of the pattern under their present error, which uniting the pattern would lose.
func (p *pattern) noteRetried(w wording, lines []int32) {
	part := &pattern{patternKey: p.patternKey, lines: slices.Clone(lines), fits: p.fits}
	part.wording = w
	p.retried = append(p.retried, part)
}

// retryRows returns the rows of the bursts that have a new name, one row for each error. These rows are made after the
// ranking, and have no score.
func (t *table) retryRows(s *service) (out []*Row) {
	var list []*Row
	origins := map[*Row]*pattern{}
	for _, p := range s.patterns {
		if len(p.retried) == 0 || slices.ContainsFunc(s.alarms, func(r *Row) bool { return r.pattern == p }) {
			continue // An alarm reports all lines of its pattern.
		}
		for _, part := range p.retried {
			c := t.tally(part.lines)
			r := t.patternRow(s, part, &c)
			list, origins[r] = append(list, r), p
		}
	}
	for _, v := range s.retriedValues {
		if !slices.ContainsFunc(list, func(r *Row) bool { return slices.Contains(r.found, v.lines[0]) }) {
			c := t.tally(v.lines)
			list = append(list, t.valueRow(s, v, &c))
		}
	}

	list = slices.DeleteFunc(list, func(r *Row) bool { return r.OtherLines > 0 }) // These are the precedents.
	slices.SortFunc(list, func(a, b *Row) int {
		return cmp.Or(cmp.Compare(b.Lines, a.Lines), cmp.Compare(a.since, b.since), cmp.Compare(a.LogQL, b.LogQL))
	})
	words := func(r *Row) []string { return strings.Fields(meaning.WithoutVariables(r.Value)) }
	for _, r := range list {
		r.Change, r.routine = changeSimilar, true
		isLead := func(lead *Row) bool {
			return origins[lead] == origins[r] && lead.Name == r.Name && differInOneName(words(lead), words(r))
		}
		if i := slices.IndexFunc(out, isLead); i >= 0 {
			out[i].fold(r)
		} else {
			out = append(out, r)
		}
	}
	return out
}
