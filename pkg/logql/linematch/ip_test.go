package linematch

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestIPMatcher(t *testing.T) {
	f := func(pattern, line string, want bool) {
		t.Helper()
		m, err := NewIPMatcher(pattern)
		require.NoError(t, err)
		require.Equal(t, want, m.MatchLine([]byte(line)), "%s in %q", pattern, line)
		if lit := m.literal(); want && lit != "" {
			require.Contains(t, line, lit)
		}
	}
	f("10.0.0.7", "10.0.0.7", true)
	f("10.0.0.7", "ip:10.0.0.7,", true)
	f("10.0.0.7", "10.0.0.77", false)
	f("10.0.0.7", "10.0.0.7.1", false)
	f("10.0.0.1-10.0.0.9", "range 10.0.0.1-10.0.0.9", true)
	f("10.0.0.1-10.0.0.9", "10.0.0.10", false)
	f("10.0.1.0-10.1.0.0", "10.0.255.1", true)
	f("203.0.113.9/24", "203.0.113.200:80", true)
	f("172.16.0.0/12", "172.31.255.255", true)
	f("172.16.0.0/12", "172.32.0.0", false)
	f("0.0.0.0/0", "version 300.1.2.3 at 12:34:56", false)
	f("::1", "[::1]:443", true)
	f("2001:db8::/32", "src=2001:db8:0:23::5 ok", true)
	f("2001:db8:0:1::-2001:db8:0:ff::", "2001:db8:0:c7::5", true)
	f("10.0.0.0/8", "::ffff:10.0.0.1", false)
	f("::ffff:10.0.0.0/104", "::ffff:10.0.0.1", true)
	f("::ffff:10.0.0.0/104", "10.0.0.1", false)
	for _, bad := range []string{"", "x", "10.0.0.0/33", "10.0.0.9-10.0.0.1", "10.0.0.1-::1", "10.0.0"} {
		_, err := NewIPMatcher(bad)
		require.Error(t, err, bad)
	}
}
