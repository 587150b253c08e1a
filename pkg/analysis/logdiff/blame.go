package logdiff

import (
	"math"
	"regexp"
	"slices"
	"strings"
)

// maxCallers limits the services whose errors are searched for the names of others.
const maxCallers = 50

var (
	// failedCalls matches errors that tell of a service that does not answer.
	failedCalls = regexp.MustCompile(`connection (refused|reset|error|closed|failed)|econn|unavailable|unreachable|` +
		`timed out|timeout\b[^=(]|deadline.?exceeded|no such host|unknownhost|no route to|bad gateway|upstream|` +
		`(not|to) (connect|resolve)|connect(ion)?(error|exception)|(?m:^|[" =])50[234][ ",]`)
	// timeoutSettings matches the length of a timeout, as in the source lines of a stack trace. It tells of no failure.
	timeoutSettings = regexp.MustCompile(`timeout ?= ?[\w.]+`)
	// exceptions matches errors that tell of a fault in a program.
	exceptions = regexp.MustCompile(`traceback|panic|[a-z](exception|error)\b`)
	// affixes matches the parts of a service's name that the errors of its callers may lack.
	affixes = regexp.MustCompile(`^.*/|[-_.]?(service|svc|server)$`)
	// endings may follow the name of a service in the same word.
	endings = []string{"", "s", "service", "svc", "server"}
)

// suspicion says which services may have caused the errors of another one.
type suspicion struct {
	causes []*suspect
	// weight is the part of the errors' surprise that these services gain.
	weight float64
}

// assignBlame finds out which services explain the errors of others. Those with most errors come first.
func (t *table) assignBlame(suspects []*suspect) {
	var callers, ailing []*suspect
	for _, s := range suspects {
		if s.errors > 0 && len(callers) < maxCallers {
			callers = append(callers, s)
		}
		if s.isAiling() {
			ailing = append(ailing, s)
		}
	}
	found := map[*suspect]suspicion{}
	for _, s := range callers {
		found[s] = t.suspicionOf(s, ailing)
		s.explained = found[s].weight == 1 || slices.ContainsFunc(callers, func(o *suspect) bool {
			return o.firstError < s.firstError && o.errors >= leastWeight*s.errors
		})
	}
	for _, s := range callers {
		// The blame goes to the end of a chain of calls.
		seen := map[*suspect]bool{s: true}
		for next := slices.Clone(found[s].causes); len(next) > 0; next = next[1:] {
			if o := next[0]; !seen[o] && found[o].weight == 1 {
				seen[o], next = true, append(next, found[o].causes...)
			} else if !seen[o] {
				o.blame = max(o.blame, found[s].weight*s.errors)
			}
		}
	}
}

// isAiling reports whether a service shows something that may make its callers fail.
func (s *suspect) isAiling() bool {
	return s.outage.surprise > 0 || slices.ContainsFunc(s.rows, func(r *Row) bool { return r.isTrouble() || r.notice })
}

// suspicionOf returns the ailing services that the errors of s name. If they name none, it returns the services that
// were down when the errors began: with the full weight if the errors tell of a failed call, and not at all if they are
// exceptions or mere warnings.
func (t *table) suspicionOf(s *suspect, ailing []*suspect) suspicion {
	text := t.errorText(s)
	var named, down []*suspect
	for _, o := range ailing {
		switch {
		case o == s || s.outage.isPlain() && !o.outage.isLikely():
		case mentions(text, o.name):
			named = append(named, o)
		case o.outage.isLikely() && !s.outage.isPlain() && o.outage.since-t.partLength() <= s.firstError:
			down = append(down, o)
		}
	}
	isPlain := func(o *suspect) bool { return o.outage.isPlain() }
	switch {
	case len(named) > 0:
		return suspicion{named, 1}
	case len(down) > 0 && failedCalls.MatchString(timeoutSettings.ReplaceAllString(text, "")):
		return suspicion{down, 1}
	case exceptions.MatchString(text) || s.firstError == math.MaxInt64:
		return suspicion{}
	case slices.ContainsFunc(down, isPlain):
		return suspicion{slices.DeleteFunc(down, func(o *suspect) bool { return !isPlain(o) }), 1}
	}
	return suspicion{down, lesserWeight}
}

// errorText returns examples of the additional errors of a service, in lower case.
func (t *table) errorText(s *suspect) string {
	const most = 64 << 10
	var text strings.Builder
	for _, r := range s.alarms {
		if r.weight() < 1 && r.strength() < lesserWeight*s.errors {
			continue
		}
		text.WriteString(r.Value + " " + strings.Join(r.With, " ") + "\n")
		for i := 0; r.pattern != nil && i < len(r.pattern.examples) && text.Len() < most; i++ {
			if e := &r.pattern.examples[i]; t.lines[e.last].now {
				text.WriteString(e.text + "\n")
			}
		}
	}
	return strings.ToLower(text.String())
}

// mentions reports whether a text in lower case has the name of a service as a word. For "cart-service" that may also
// be "cart", "carts" or "CartService".
func mentions(text, name string) bool {
	const shortest = 2
	stem := affixes.ReplaceAllString(strings.ToLower(name), "")
	if len(stem) < shortest {
		return false
	}
	inWord := func(c byte) bool { return isLetter(c) || isDigit(c) || c == '_' }
	for at := 0; ; {
		i := strings.Index(text[at:], stem)
		if i < 0 {
			return false
		}
		start := at + i
		at = start + len(stem)
		end := at
		for end < len(text) && inWord(text[end]) {
			end++
		}
		ending := strings.TrimPrefix(text[at:end], "_")
		if (start == 0 || !inWord(text[start-1])) && slices.Contains(endings, ending) {
			return true
		}
	}
}
