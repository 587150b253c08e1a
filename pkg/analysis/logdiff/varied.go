package logdiff

import (
	"slices"
	"strings"

	"logstore/pkg/analysis/patterns/miner"
	"logstore/pkg/format/logline/meaning"
)

// uniteVaried unites the rare errors of one message and type if they differ in names. The miner cannot see that in a
// text that is little more than a name, as that of Python's KeyError is. As few parts as possible lose their text.
func (t *table) uniteVaried(patterns []*pattern) []*pattern {
	for _, parts := range [][]int{{detailPart}, {messagePart, rootPart}, {messagePart, rootPart, detailPart}} {
		groups := map[patternKey][]*pattern{}
		for _, p := range patterns {
			// Without a type, only its text identifies an error.
			if p.hasFailure() && (p.isException || parts[0] != messagePart) {
				key := p.patternKey
				key.failureKey = p.varying(parts...)
				groups[key] = append(groups[key], p)
			}
		}
		absorbed := map[*pattern]bool{}
		for key, group := range groups {
			rare := t.withNames(key, group)
			if len(rare) == 0 {
				continue
			}
			if key.varied[messagePart] {
				key.wording[messagePart] = commonBeginning(rare)
			}
			for _, p := range rare[1:] {
				p.wordings, absorbed[p] = nil, true
				rare[0].absorb(p)
			}
			rare[0].patternKey, rare[0].wordings = key, nil
		}
		patterns = slices.DeleteFunc(patterns, func(p *pattern) bool { return absorbed[p] })
	}
	return patterns
}

// withNames returns the patterns of a group that are taken to differ in names: the rare ones, if several have come and
// several have gone, if the group is new and has many, or if the miner had no room for all. Bursts of retries
// are among them in any case.
func (t *table) withNames(key patternKey, group []*pattern) []*pattern {
	if len(group) == 1 && group[0].patternKey != key {
		return nil
	}
	come, gone, lines, frequent, overflowed := 0, 0, 0, minLines, false
	for _, p := range group {
		slices.Sort(p.lines)
		lines += len(p.lines)
		overflowed = overflowed || p.patternKey == key
		if c := t.tally(p.lines); c.other == 0 {
			come++
		} else if c.now == 0 && len(p.lines) < 2*minLines {
			gone++
			frequent = max(frequent, 2*len(p.lines)+1) // Names repeat this often by chance.
		}
	}
	switch {
	case come == len(group) && come > maxWordings:
		frequent = max(frequent, lines/maxWordings)
	case min(come, gone) < 2 && !overflowed:
		frequent = 0
	}

	var variants []variant
	for _, p := range group {
		text := strings.Join([]string{p.text(messagePart), p.text(rootPart), p.text(detailPart)}, " ")
		variants = append(variants, variantOf(p.lines, meaning.WithoutVariables(text)))
	}
	var named []*pattern
	for i, isRetried := range t.retries(variants, differInOneName) {
		p := group[i]
		if isRetried {
			p.noteRetried(p.wording, p.lines)
		}
		if isRetried || len(p.lines) < frequent || p.patternKey == key {
			named = append(named, p)
		}
	}
	return named
}

// commonBeginning returns a pattern of the words with which all errors begin, or "".
func commonBeginning(patterns []*pattern) string {
	common := strings.Fields(patterns[0].text(messagePart))
	for _, p := range patterns {
		words, n := strings.Fields(p.text(messagePart)), 0
		for n < min(len(common), len(words)) && words[n] == common[n] && !strings.Contains(words[n], miner.Wildcard) {
			n++
		}
		if common = common[:n]; n == 0 {
			return ""
		}
	}
	return strings.Join(common, " ") + " " + miner.Wildcard
}

// varying returns the key with any text for some parts.
func (k *failureKey) varying(parts ...int) failureKey {
	out := *k
	for _, part := range parts {
		out.varied[part], out.templates[part], out.wording[part] = true, nil, ""
		if part != messagePart {
			out.fields[part] = fieldKey{}
		}
		if part == rootPart {
			out.link = ""
		}
	}
	return out
}

// anyMessage returns the pattern of all messages of the type. A type without a field of its own begins the message.
func (k *failureKey) anyMessage() string {
	if k.classField.name != "" {
		return miner.Wildcard
	}
	return k.class + miner.Wildcard
}
