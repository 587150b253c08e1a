package refeval

import (
	"math"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"time"

	"logstore/pkg/logql/syntax"
)

// contains reports whether a line matches one alternative of a line filter, before the operator negates that.
func contains(line string, op syntax.LineFilterOp, m syntax.LineMatch) bool {
	switch {
	case m.IP:
		return hasAddress(line, m.Text)
	case op == syntax.LineContains || op == syntax.LineNotContains:
		return strings.Contains(line, m.Text)
	case op == syntax.LineMatches || op == syntax.LineNotMatches:
		return regexp.MustCompile("(?s:" + m.Text + ")").MatchString(line) // a dot matches line breaks, too
	case m.Text == "":
		return line == ""
	}
	// A pattern: <_> matches any text that is not empty. Other text may precede the match, but not follow it.
	return regexp.MustCompile("(?s)" + strings.ReplaceAll(regexp.QuoteMeta(m.Text), "<_>", ".+") + "$").MatchString(line)
}

// hasAddress reports whether a text has an address that the pattern matches: an address, a range or a network.
func hasAddress(s, pattern string) bool {
	first, last, isRange := strings.Cut(pattern, "-")
	network, err := netip.ParsePrefix(pattern)
	for _, word := range strings.FieldsFunc(s, func(r rune) bool { return !strings.ContainsRune("0123456789abcdefABCDEF.:", r) }) {
		addr, bad := netip.ParseAddr(word)
		if bad != nil {
			withPort, bad := netip.ParseAddrPort(word)
			if bad != nil {
				continue
			}
			addr = withPort.Addr()
		}
		switch {
		case err == nil:
			if network.Contains(addr) {
				return true
			}
		case isRange:
			if addr.Compare(netip.MustParseAddr(first)) >= 0 && addr.Compare(netip.MustParseAddr(last)) <= 0 {
				return true
			}
		case addr == netip.MustParseAddr(pattern):
			return true
		}
	}
	return false
}

// holds evaluates a label filter. A label that cannot be compared keeps the line and sets its error.
func (l *Line) holds(f syntax.LabelFilter) bool {
	switch f := f.(type) {
	case *syntax.AndFilter:
		return l.holds(f.Left) && l.holds(f.Right)
	case *syntax.OrFilter:
		return l.holds(f.Left) || l.holds(f.Right)
	case *syntax.StringFilter:
		if name := f.Matcher.Name; name == errorLabel || name == detailsLabel {
			l.handled = l.Labels[errorLabel] != ""
		}
		return f.Matcher.Matches(l.Labels[f.Matcher.Name])
	case *syntax.IPFilter:
		return l.Labels[f.Name] != "" && hasAddress(l.Labels[f.Name], f.Pattern) == (f.Op == syntax.CompareEqual)
	case *syntax.NumberFilter:
		read := map[string]func(string) (float64, error){"": number, "duration": seconds, "bytes": bytes}[f.Conversion]
		return l.compare(f.Name, f.Op, f.Value, read)
	}
	panic("BUG: unknown label filter " + f.String())
}

func (l *Line) compare(name string, op syntax.CompareOp, want float64, read func(string) (float64, error)) bool {
	text := l.Labels[name]
	if text == "" {
		return false // an empty label counts as missing
	}
	got, err := read(text)
	if err != nil {
		l.unread = append(l.unread, text)
		if l.Labels[errorLabel] == "" {
			l.fail("LabelFilterErr")
		}
		return true
	}
	switch op {
	case syntax.CompareEqual:
		return got == want
	case syntax.CompareNotEqual:
		return got != want
	case syntax.CompareGreater:
		return got > want
	case syntax.CompareGreaterOrEqual:
		return got >= want
	case syntax.CompareLess:
		return got < want
	}
	return got <= want
}

func number(s string) (float64, error) { return strconv.ParseFloat(s, 64) }

func seconds(s string) (float64, error) {
	d, err := time.ParseDuration(s)
	return d.Seconds(), err
}

var (
	size  = regexp.MustCompile(`^([0-9]+\.?[0-9]*|\.[0-9]+) ?([a-zA-Z]*)$`)
	units = map[string]float64{"": 1, "b": 1, "kb": 1e3, "mb": 1e6, "gb": 1e9, "kib": 1 << 10, "mib": 1 << 20, "gib": 1 << 30}
)

func bytes(s string) (float64, error) {
	m := size.FindStringSubmatch(s)
	if m == nil || units[strings.ToLower(m[2])] == 0 {
		return 0, strconv.ErrSyntax
	}
	n, err := number(m[1])
	return math.Floor(n * units[strings.ToLower(m[2])]), err
}
