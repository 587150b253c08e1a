package searchexpr

import (
	"net/netip"
	"regexp"
)

var mailAddress = regexp.MustCompile(`^[\pL\d][\pL\pM\d_.+'-]*@(?:[\pL\pM\d-]+\.)+\pL{2,}$`)

// isAddress reports whether a word or phrase, as it was typed, is a complete mail or IPv4 address.
func isAddress(text string) bool {
	ip, _ := netip.ParseAddr(text) // The zero value is no IPv4 address.
	return ip.Is4() || mailAddress.MatchString(text)
}
