package search

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAddressesAreFoundWhole(t *testing.T) {
	for word, c := range map[string]struct{ found, spared []string }{
		"ann@example.org": {
			found: []string{
				"ann@example.org", "to <ANN@example.org>.", "ann@example.org. Next", "user_ann@example.org",
				"?to=ann%40example.org&x", "%20ann%40example.org%20", "%2520ann@example.org", "用户ann@example.org登录",
				`{"a":"to\nann@example.org\n"}`, `{"a":"\u003cann\u0040example.org\u003e"}`,
				"\x1b[1mann@example.org\x1b[0m", `{"log":"\u001b[1mann@example.org"}`,
				"joann@example.org ann@example.org", "?q=mail+to+ann%40example.org",
				"/exports/ann@example.org.csv.gz", "ann@example.org.pub", "ann@example.org.md",
				"user.ann@example.org.profile",
				"\x1b[1Gann@example.org", "^[[32mann@example.org", `\e[32mann@example.org`, "email=3Dann@example.org",
				"to^Iann@example.org", `\u{1b}[32mann@example.org`, "=3Cann@example.org=3E",
			},
			spared: []string{
				"joann@example.org", "ann@example.org.uk", "ann@example.organic", "joann%40example.org",
				"1ann@example.org", "?to=mary.ann%40example.org", "jo-ann%40example.org", "ann@example.org.mail.com.",
				"ann@example.org.local", "mary%2Bann%40example.org",
				"jöann@example.org", `{"a":"j\u00f6ann@example.org"}`, "j%C3%B6ann%40example.org", "[mann@example.org]",
			},
		},
		`"ann+x@example.org"`: {found: []string{"ann%2Bx%40example.org"}, spared: []string{"joann+x@example.org"}},
		"10.0.0.1": {
			found: []string{
				"10.0.0.1", "10.0.0.1:80", "10.0.0.1.443", "for%3D10.0.0.1%2C", "10.0.0.1%30:80", "\x1b[32m10.0.0.1",
			},
			spared: []string{"10.0.0.17", "110.0.0.1", "%20110.0.0.1"},
		},
		"10.0.0.1 OR pass": {found: []string{"10.0.0.1", "passed"}, spared: []string{"10.0.0.17"}},
		"-10.0.0.1":        {found: []string{"10.0.0.17"}, spared: []string{"10.0.0.1"}},
		"10.0.0.":          {found: []string{"110.0.0.17"}},
		"@example.org":     {found: []string{"joann@example.org.uk"}, spared: []string{"ann%40example.org"}},
		"*ann@example.org": {found: []string{"joann@example.org.uk"}},
		// The two words must not share a column.
		"10.0.0.1* -10.0.0.1": {found: []string{"10.0.0.17"}, spared: []string{"10.0.0.1"}},
	} {
		for name, storage := range storages {
			// Each line has a stream, and so a block, of its own. A skip index must not rule that block out.
			s := newStore(t, storage)
			var want []int
			for i, line := range append(c.found, c.spared...) {
				s.add(serviceStream(fmt.Sprint(i)), line)
				if i < len(c.found) {
					want = append(want, i)
				}
			}
			require.Equal(t, want, s.find(s.translate(word).LogQL), "%s in %s", word, name)
		}
	}
}

func TestAddressesInMetadataAndInLogQL(t *testing.T) {
	for name, storage := range storages {
		s := newStore(t, storage)
		s.add(serviceStream("a"), "login", "url", "/?to=ann%40example.org")
		s.add(serviceStream("b"), "login", "user", "joann@example.org")
		s.add(serviceStream("c"), "joann@example.org")
		require.Equal(t, []int{0}, s.find(s.translate("ann@example.org").LogQL), name)
		require.Equal(t, []int{2}, s.find(`{service_name=~".+"} |= "ann@example.org"`), name)
	}
}
