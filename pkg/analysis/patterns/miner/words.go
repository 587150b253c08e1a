package miner

import (
	"strings"
	"unicode/utf8"
)

// The classes of bytes. The zero class has the signs that may be a part of a name, such as the hyphen.
const (
	space = iota + 1
	mark
	letter
	digit
)

var classes = func() (table [256]byte) {
	for c := range table {
		switch {
		case c == ' ' || c == '\t' || c == '\n' || c == '\r':
			table[c] = space
		case c < ' ' || strings.IndexByte("=:,;{}[]()<>\"'`|!?&#*", byte(c)) >= 0:
			table[c] = mark
		case c >= '0' && c <= '9':
			table[c] = digit
		case c >= utf8.RuneSelf || c|0x20 >= 'a' && c|0x20 <= 'z':
			table[c] = letter
		}
	}
	return table
}()

func setOf(list string) map[string]bool {
	set := map[string]bool{}
	for _, name := range strings.Fields(list) {
		set[name] = true
	}
	return set
}

var (
	calendar = setOf(`Jan Feb Mar Apr May Jun Jul Aug Sep Sept Oct Nov Dec January February March April June July August
		September October November December Mon Tue Wed Thu Fri Sat Sun Monday Tuesday Wednesday Thursday Friday
		Saturday Sunday`)
	// units may follow a number. Time zones are among them.
	units = setOf(`ns us µs ms s sec secs second seconds min mins minute minutes hour hours day days B KB kB MB GB TB
		KiB MiB GiB TiB AM PM UTC GMT CET CEST EET EEST BST EST EDT CST CDT MST MDT PST PDT IST JST`)
	constants = setOf(`true false null nil True False None`)
	// outcomes tell what happened, so that lines which differ in one of them are different events. Participles are
	// recognized by their ending.
	outcomes = setOf(`not no cannot can't unable without never fail fails failure error errors err exception panic fatal
		warn warning timeout invalid unknown bad missing lost broken full slow ok success successful successfully done
		complete ready up down on off start stop begin end open close add remove create update delete insert select get
		put post patch head set read write send sent receive found hit miss enable disable reset new`)
	// nouns are followed by a name.
	nouns = setOf(`user username account customer tenant host hostname node pod namespace table database topic queue
		bucket named`)
)

// classify returns the kind of a name, which is followed by rest.
func classify(name, rest string) kind {
	var letters, digits, slashes, dots, capitals int
	for i := range len(name) {
		c := name[i]
		switch {
		case classes[c] == letter:
			if letters++; c <= 'Z' {
				capitals++
			}
		case classes[c] == digit:
			digits++
		case c == '/' || c == '\\':
			slashes++
		case c == '.' || c == '@':
			dots++
		}
	}
	switch {
	case digits == 1 && letters >= 6 && letters+digits == len(name) && classes[name[len(name)-1]] == letter &&
		classes[name[0]] == letter && !isHex(name):
		return value // an identifier, such as OAuth2Client
	case digits > 0 || letters >= 8 && isHex(name):
		return variable
	case letters == 0:
		return separator
	case strings.HasPrefix(rest, "="):
		return word
	case capitals == 1 && len(name) <= len("September") && calendar[name]:
		return variable
	case name[0] == '/' || slashes > 1 || dots > 0 && (capitals == 0 || slashes > 0):
		return value
	case len(name) <= len("false") && constants[name]:
		return value
	}
	return word
}

func isHex(s string) bool {
	for i := range len(s) {
		if c := s[i] | 0x20; classes[s[i]] != digit && (c < 'a' || c > 'f') {
			return false
		}
	}
	return true
}

func isUnit(name string) bool { return units[name] }

// isOutcome reports whether a word tells what happened.
func isOutcome(name string) bool {
	if isPhrase(name) {
		return tellsOutcome(name)
	}
	if len(name) > 5 && (strings.HasSuffix(name, "ed") || strings.HasSuffix(name, "ing")) {
		return true
	}
	return outcomes[strings.ToLower(name)] || strings.HasSuffix(name, "Exception") || strings.HasSuffix(name, "Error")
}

// TellsOutcome reports whether a word tells what happened, so that it is no name. Punctuation around it is ignored.
func TellsOutcome(word string) bool { return isOutcome(strings.Trim(word, `.,:;!?()[]"'`)) }

// isProse reports whether a text begins with two plain words, unlike a time or a user agent.
func isProse(s string) bool {
	spaces := 0
	for i := 0; i < len(s) && spaces < 2; i++ {
		if s[i] == ' ' {
			spaces++
		} else if classes[s[i]] != letter {
			return spaces > 0 && classes[s[i]] == digit
		}
	}
	return spaces > 0
}

// isRequest reports whether a text is the request line of an access log.
func isRequest(s string) bool { return strings.Contains(s, " HTTP/") }
