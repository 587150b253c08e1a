package linematch

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/publicsuffix"

	"logstore/internal/cpupool"
	"logstore/internal/escapes"
)

// neighbourBytes is how much text beside an address is decoded. It has room for an escaped colour.
const neighbourBytes = 64

// addressMatcher finds one mail or IPv4 address, unless it is a part of a longer one.
type addressMatcher struct {
	*searcher
	hasDomain bool
	isInURL   bool
}

// endsInCode matches the codes whose last character is no part of an address that follows: those of a terminal, however
// they were printed, a tab or line break as syslogd prints it, and the signs < and = in a mail's body.
var endsInCode = regexp.MustCompile(
	`(?:(?:\x1b|\^\[|\\(?:e|033|u\{1b\}|(?:x|u00)1[bB]))\[[\d;?]*[A-Za-z]|\^[IJM]|=3[CD])$`)

// ContainsAddress returns the filter for lines with a mail or IPv4 address, in any case. The addresses in whole do not
// match inside longer ones, and those in anywhere do.
func ContainsAddress(whole, anywhere []string) *Filter {
	var plans []matchPlan
	for i, address := range slices.Concat(whole, anywhere) {
		lits := []Literal{{Text: address, Fold: true}}
		scan := NewScan(lits)
		plan := matchPlan{matcher: scanMatcher{scan}, lits: lits}
		if i < len(whole) {
			plan.matcher = addressMatcher{
				searcher:  scan.items[0],
				hasDomain: strings.ContainsAny(address, "@%"),
				isInURL:   strings.Contains(address, "%40"),
			}
		}
		plans = append(plans, plan)
	}
	f := &Filter{}
	f.combine(plans)
	return f
}

func (m addressMatcher) match(cpu *cpupool.Slot, line []byte) bool {
	var dec escapes.Decoder
	start, end := m.find(line, 0)
	for ; start >= 0 && cpu.Work(2*neighbourBytes); start, end = m.find(line, start+1) {
		after, _ := dec.Decode(line[end:min(len(line), end+neighbourBytes)])
		next, _ := utf8.DecodeRune(after)
		isZone := !m.hasDomain && bytes.HasPrefix(line[end:], []byte("%")) // as in 10.0.0.1%30:80
		if lengthens(next) && !isZone || m.hasDomain && continuesDomain(after) {
			continue
		}
		sent := line[max(0, start-neighbourBytes):start]
		before, _ := dec.Decode(sent)
		// A URL has the address as a value of its own, so mary.ann%40 is not ann's. A plus sign there is a space.
		if m.isInURL && !bytes.HasSuffix(sent, []byte("+")) {
			before = bytes.TrimRight(before, "._-+'")
		}
		if previous, _ := utf8.DecodeLastRune(before); !lengthens(previous) || endsInCode.Match(sent) {
			return true
		}
	}
	return false
}

var (
	// commonDomains end domains, those of private networks too. The other long top-level domains are words such as pub,
	// name and zip, which after an address rather end the name of a file or a key.
	commonDomains = []string{
		"com", "net", "org", "edu", "gov",
		"local", "internal", "lan", "corp", "localdomain", "example", "test", "invalid",
	}
	// fileEndings are the domains of countries for which the same holds.
	fileEndings = []string{"id", "md", "py", "sh"}
)

// continuesDomain reports whether a text begins with more of a domain, as ".uk" does. ".csv" does not: files and keys
// are named after addresses, and an erasure must take their lines.
func continuesDomain(text []byte) bool {
	if next, _ := utf8.DecodeRune(text[min(1, len(text)):]); !lengthens(next) || text[0] != '.' {
		return false
	}
	if end := bytes.IndexFunc(text, func(c rune) bool { return c != '.' && c != '-' && !lengthens(c) }); end >= 0 {
		text = text[:end]
	}
	_, label, _ := bytes.CutLast(bytes.TrimRight(text, ".-"), []byte("."))
	last := strings.ToLower(string(label))
	_, isPublic := publicsuffix.PublicSuffix("a.com." + last)
	return isPublic && len(last) == 2 && !slices.Contains(fileEndings, last) || slices.Contains(commonDomains, last)
}

// lengthens reports whether a character is a digit or a letter of an address. Scripts that put no spaces between words
// are left out, since their sentences touch an address.
func lengthens(c rune) bool {
	return '0' <= c && c <= '9' || unicode.In(c, unicode.Latin, unicode.Greek, unicode.Cyrillic)
}
