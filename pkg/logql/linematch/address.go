package linematch

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"logstore/internal/cpupool"
	"logstore/internal/escapes"
)

// neighbourBytes is how much text beside an address is decoded. It has room for an escaped colour.
const neighbourBytes = 64

// addressMatcher finds one mail or IPv4 address, unless it is a part of a longer one.
type addressMatcher struct {
	*searcher
	hasDomain bool
}

// ContainsAddress returns the filter for lines with a mail or IPv4 address, in any case. The addresses in whole do not
// match inside longer ones, and those in anywhere do.
func ContainsAddress(whole, anywhere []string) *Filter {
	var plans []matchPlan
	for i, address := range slices.Concat(whole, anywhere) {
		lits := []Literal{{Text: address, Fold: true}}
		scan := NewScan(lits)
		plan := matchPlan{matcher: scanMatcher{scan}, lits: lits}
		if i < len(whole) {
			plan.matcher = addressMatcher{scan.items[0], strings.ContainsAny(address, "@%")}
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
		if m.hasDomain {
			after = bytes.TrimPrefix(after, []byte("."))
		}
		if next, _ := utf8.DecodeRune(after); lengthens(next) {
			continue
		}
		before, _ := dec.Decode(line[max(0, start-neighbourBytes):start])
		if previous, _ := utf8.DecodeLastRune(before); !lengthens(previous) {
			return true
		}
	}
	return false
}

// lengthens reports whether a character is a digit or a letter of an address. Scripts that put no spaces between words
// are left out, since their sentences touch an address.
func lengthens(c rune) bool {
	return '0' <= c && c <= '9' || unicode.In(c, unicode.Latin, unicode.Greek, unicode.Cyrillic)
}
