package pipeline

import (
	"net/url"
	"slices"
	"strings"

	"logstore/pkg/logql/linematch"
	"logstore/pkg/logql/searchexpr"
)

// newAddressFilter is newWordFilter for words that are addresses. An address is also found as a word, so the probes of
// its spellings hold.
func newAddressFilter(words []searchexpr.Word) (*entryFilter, error) {
	addresses := slices.Concat(words...)
	spellings := slices.Concat(addresses, inURLs(addresses))
	f, err := newWordFilter(slices.Collect(slices.Chunk(spellings, 1)), false)
	f.name = "addresses " + f.name // A column of the same words with a wildcard has other lines.
	f.addresses, f.text = addresses, linematch.ContainsAddress(spellings, nil)
	// No encoder escapes the percent sign of a URL. So a required text need not end there, and stays rare.
	required := f.clue.required[:len(addresses)]
	f.clue.required = slices.Concat(required, inURLs(required))
	f.verbatim = !slices.ContainsFunc(raw(strings.Join(addresses, "")), mayBeEscapedByte)
	return f, err
}

// inURLs returns the other spellings that mail addresses have in URLs.
func inURLs(addresses []string) (spellings []string) {
	for _, address := range addresses {
		if strings.Contains(address, "@") {
			spellings = append(spellings, strings.Replace(address, "@", "%40", 1), url.QueryEscape(address))
		}
	}
	return slices.Compact(spellings)
}

// readAddressesInRule makes an address of an ingest rule also count as a plain word. Where the two readings differ, the
// filter finds the entry if favoursMatch is set, and otherwise does not.
func (f *entryFilter) readAddressesInRule(favoursMatch bool) {
	switch {
	case f.addresses == nil:
	case favoursMatch:
		f.text = linematch.ContainsAddress(inURLs(f.addresses), f.addresses)
	default:
		f.text = linematch.ContainsAddress(f.addresses, nil)
	}
}
