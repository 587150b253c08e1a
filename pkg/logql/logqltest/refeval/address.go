package refeval

import (
	"net/url"
	"regexp"
	"strconv"
	"strings"
)

// This file has the rule for a word that is a complete mail or IPv4 address, and draws such words and their lines.

var (
	codedByte = regexp.MustCompile(`(?:%|\\x|\\u00)[[:xdigit:]]{2}`)
	separator = regexp.MustCompile(`\x1b\[[\d;]*m|\\[nrtbf]`)
	// Only these letters occur in random lines.
	endsInLetter     = regexp.MustCompile(`[\d\p{Latin}]$`)
	beginsWithLetter = regexp.MustCompile(`^[\d\p{Latin}]`)
)

// furtherLabels matches what may be more of a domain, and endsInDomain the top-level domains that random lines have.
var (
	furtherLabels = regexp.MustCompile(`^(\.[\p{Latin}\d][\p{Latin}\d-]*)+`)
	endsInDomain  = regexp.MustCompile(`(?i)\.(uk|org|com|local)$`)
)

// hasWholeAddress reports whether a text has an address that no letter, digit or further part of a domain lengthens.
func hasWholeAddress(text, address string) bool {
	spellings := []string{address, strings.Replace(address, "@", "%40", 1), url.QueryEscape(address)}
	for at := range len(text) {
		for _, spelling := range spellings {
			end := at + len(spelling)
			if end > len(text) || !strings.EqualFold(text[at:end], spelling) {
				continue
			}
			after := asShown(text[end:])
			if strings.Contains(address, "@") {
				if more := furtherLabels.FindString(after); more != "" && endsInDomain.MatchString(more) {
					continue
				}
			}
			before := asShown(text[:at])
			if spelling != address && !strings.HasSuffix(text[:at], "+") {
				before = strings.TrimRight(before, "._-+'")
			}
			if !endsInLetter.MatchString(before) && !beginsWithLetter.MatchString(after) {
				return true
			}
		}
	}
	return false
}

// asShown replaces codes by their characters, and colours and the escapes of control characters by spaces.
func asShown(text string) string {
	decoded := codedByte.ReplaceAllStringFunc(text, func(code string) string {
		c, _ := strconv.ParseUint(code[len(code)-2:], 16, 8) // The expression has checked the digits.
		if strings.HasPrefix(code, `\u`) {
			return string(rune(c))
		}
		return string([]byte{byte(c)})
	})
	if decoded != text {
		return asShown(decoded)
	}
	return separator.ReplaceAllString(text, " ")
}

// addressWord returns an address or a part of one, as a word of a search.
func (r Random) addressWord() string {
	return r.of("10.0.0.1", "ann@example.org", `"Ann@Example.org"`, "(ann@example.org OR 10.0.0.1 OR zzz)",
		"10.0.0.1*", "@example.org")
}

// addressText returns an address among characters that may lengthen it.
func (r Random) addressText() string {
	return r.of("", "", "1", "jo", "user_", "ö", "%20", "%C3%B6", "<", "\n", "\x1b[1m", "用户") +
		r.of("10.0.0.1", "ann@example.org", "ANN@example.org", "ann%40example.org") +
		r.of("", "", "7", ".443", ".uk", ".csv", ".corp.local", ".", "%20", ">", "\n", "\x1b[0m")
}
