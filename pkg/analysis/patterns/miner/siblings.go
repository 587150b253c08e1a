package miner

import (
	"math/bits"
	"slices"
)

const (
	// maxRun is the number of adjacent words that one wildcard may replace.
	maxRun = 4
	// maxSiblings bounds the templates whose words are compared with those of a new template.
	maxSiblings = 48
	// maxNamesakes bounds the templates whose letters are compared with those of a new template.
	maxNamesakes = 200
)

// difference says where the words of a new template differ from those of an older one, its sibling.
type difference struct {
	sibling *Template
	// dropped has a bit for each word of the new template that the sibling lacks.
	dropped uint64
	// doubtful has a bit for the first word of each place where nothing but the difference suggests a variable.
	doubtful uint64
	// longest is the greatest number of words in such a place.
	longest int
}

// compare returns how two templates differ, or false if they must stay apart.
func compare(t, sibling *Template) (difference, bool) {
	d := difference{sibling: sibling}
	sameSite := t.site != 0 && t.site == sibling.site
	common, differing := 0, 0
	for i, j := 0, 0; i < len(t.words) || j < len(sibling.words); {
		n, m, ok := resume(&t.shape, &sibling.shape, i, j)
		if !ok {
			return d, false
		}
		if n+m == 0 {
			i, j, common = i+1, j+1, common+1
			continue
		}
		own, other := t.between(i-1, i+n), sibling.between(j-1, j+m)
		replaced := n == 0 && slots(own) > slots(other) || m == 0 && slots(other) > slots(own)
		keys := t.keysAmong(i, n) + sibling.keysAmong(j, m)
		short := max(t.widest(i, n), sibling.widest(j, m)) <= 1
		switch {
		case len(own) == 0 || len(other) == 0:
			return d, false
		case sameSite && keys == n+m: // optional fields of one statement
		case keys > 0 || t.hasOutcome(i, n) || sibling.hasOutcome(j, m) || n*m == 0 && !replaced:
			return d, false // another outcome or an additional word makes another message
		case sameSite, short && replaced && n+m == 1, short && n == 1 && m == 1 && t.namesAt(i) && sibling.namesAt(j):
		case t.hasPhrase(i, n) || sibling.hasPhrase(j, m):
			return d, false // A phrase may be a whole message, so its letters are compared.
		default:
			d.doubtful |= 1 << i
			d.longest = max(d.longest, n, m)
		}
		d.dropped |= (1<<n - 1) << i
		i, j, differing = i+n, j+m, differing+max(n, m)
	}
	return d, common > 0 && (differing <= 1 || common >= 2*differing || sameSite && common >= differing)
}

// resume returns the fewest words to skip, from the words i and j on, after which two shapes agree again or both end.
func resume(a, b *shape, i, j int) (n, m int, ok bool) {
	for sum := range 2*maxRun + 1 {
		for n := max(0, sum-maxRun); n <= min(sum, maxRun); n++ {
			x, y := i+n, j+sum-n
			ended := x == len(a.words) && y == len(b.words)
			if ended || x < len(a.words) && y < len(b.words) && a.word(x) == b.word(y) {
				return n, sum - n, true
			}
		}
	}
	return 0, 0, false
}

// hasOutcome reports whether one of the n words from the word i on tells an outcome.
func (s *shape) hasOutcome(i, n int) bool {
	for ; n > 0; i, n = i+1, n-1 {
		if isOutcome(s.word(i)) {
			return true
		}
	}
	return false
}

// hasPhrase reports whether one of the n words from the word i on is a phrase.
func (s *shape) hasPhrase(i, n int) bool {
	return slices.ContainsFunc(s.words[i:i+n], func(at uint16) bool { return isPhrase(s.tokens[at].text) })
}

// keysAmong counts the words that an equals sign follows, among the n words from the word i on.
func (s *shape) keysAmong(i, n int) (keys int) {
	for ; n > 0; i, n = i+1, n-1 {
		if behind := s.between(i, i+1); len(behind) > 0 && narrow(behind[0].text) == "=" {
			keys++
		}
	}
	return keys
}

// slots counts the variables and values among tokens.
func slots(tokens []token) int {
	n := 0
	for _, one := range tokens {
		if one.kind == variable || one.kind == value {
			n++
		}
	}
	return n
}

// namesAt reports whether the word i is a name by its place: it follows a noun such as "user", or it stands alone
// behind a key and a colon.
func (s *shape) namesAt(i int) bool {
	if i == 0 {
		return false
	}
	before, behind := s.between(i-1, i), s.between(i, i+1)
	if len(before) == 0 || slots(before) > 0 {
		return false
	}
	if nouns[s.word(i-1)] {
		return true
	}
	alone := i == len(s.words)-1 || len(behind) > 0 && behind[0].text != " "
	return narrow(before[0].text) == ":" && len(before) <= 2 && alone && i >= 3 && !isOutcome(s.word(i-1))
}

// needed returns how many templates must differ in the doubtful places alone for these places to be variables. The
// fewer words the templates share, the more likely they are different messages.
func (d *difference) needed(words int) int {
	n := 3
	if common := words - bits.OnesCount64(d.dropped); common < 3 {
		n += 3 - common
	}
	if d.doubtful&1 != 0 || d.longest > 1 {
		n++
	}
	return n
}

// siblings returns the templates that differ from the new template t only in variables, and the words of t that are
// such variables.
func (m *Miner) siblings(t *Template) (list []*Template, dropped uint64) {
	var found []difference
	compared := 0
	for _, other := range slices.Backward(m.templates) {
		shared := bits.OnesCount64(t.signature & other.signature)
		if shared == 0 || bits.OnesCount64(t.signature^other.signature) > 2*shared || !sitesAgree(t.site, other.site) {
			continue
		}
		if d, ok := compare(t, other); ok {
			if d.doubtful == 0 {
				return []*Template{other}, d.dropped
			}
			found = append(found, d)
		}
		if compared++; compared == maxSiblings {
			break
		}
	}
	for _, d := range found {
		list, dropped = list[:0], 0
		needed := 0
		for _, other := range found {
			if other.doubtful == d.doubtful {
				list, dropped = append(list, other.sibling), dropped|other.dropped
				needed = max(needed, other.needed(len(t.words)))
			}
		}
		if len(list)+1 >= needed && bits.OnesCount64(dropped) < len(t.words) {
			return list, dropped
		}
	}
	return nil, 0
}

// sitesAgree reports whether lines with two call sites may come from the same statement.
func sitesAgree(a, b uint64) bool { return a == b || a == 0 || b == 0 }

// drop replaces words by wildcards that stand for words. dropped has a bit for each of them.
func (t *Template) drop(dropped uint64) {
	tokens, old := slices.Clone(t.tokens), t.skips
	skips := []int{int(old[0])}
	for i, at := range t.words {
		if dropped&(1<<i) == 0 {
			skips = append(skips, int(old[i+1]))
			continue
		}
		tokens[at] = token{kind: variable}
		skips[len(skips)-1] += 1 + int(old[i+1])
		t.longNames = t.longNames || t.widest(i, 1) > 1
	}
	t.setTokens(tokens)
	t.skips, t.open = make([]uint8, len(skips)), 0
	for i, n := range skips {
		t.allow(i, n)
	}
}

// absorb generalizes t so that it matches the lines of another template, if that template has the words of t.
func (t *Template) absorb(other *Template) bool {
	var a alignment
	other = t.fit(other)
	if !t.align(&other.shape, &a) || !t.join(&other.shape, &a) {
		return false
	}
	for i := range t.skips {
		left, right := t.gap(&other.shape, &a, i)
		n := right - left - 1
		t.longNames = t.longNames || other.longNames || other.widest(left+1, n) > 1
		for _, more := range other.skips[left+1 : right+1] {
			n += int(more)
		}
		t.allow(i, min(n, maxRun))
	}
	return true
}
