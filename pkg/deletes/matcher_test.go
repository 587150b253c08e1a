package deletes

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

func filterOfShop(t *testing.T, stages string) *Filter {
	return filterOf(t, `{app="shop"} `+stages, 0, 1000)
}

// TestManyFiltersAgainstPlain compares a matcher of many filters with each filter alone.
func TestManyFiltersAgainstPlain(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	pick := func(list []string) string { return list[r.IntN(len(list))] }
	values := []string{"7", "42", "042", "1042", "c-1042", "Ann@example.com", "a/b", "é", "münchen", "a b", "error",
		"4.2e1", "\u212Aioſk", "[42]", ""}
	forms := []string{
		`|= "%s"`, `|= "paid" or "%s"`, `|~ "(?i)%s"`, `!= "%s" |= "paid"`, `| c="%s"`, `| c=~".*%s.*"`,
		`| json | c="%s"`, `| json | c=~"%s|x"`, `| json | c="%s" or msg="lost"`, `| json | msg="paid" | c="%s"`,
		`| json | c!="%s" | msg="lost"`, `| json id="c" | id="%s"`, `| logfmt | c="%s"`, `| json | c_extracted="%s"`,
		`| json | label_format d=c | d="%s"`, `| json | line_format "{{.c}}" |= "%s"`, `| detected_level="%s" |= "c"`,
		`| pattern "msg=<_> c=<c>" | c="%s"`, `| decolorize |= "%s"`, `| unpack | c="%s"`,
		"| __search__=~`? c:\"%s\"`", "| __search__=~`? c_extracted:\"%s\" OR id:42`", "| __search__=~`? \"%s \"`",
		"| __search__=~`? c:\"%s\" OR ANN@example`", "| __search__=~`? -c:\"%s\" id:*`",
		"| __search__=~`? c>7 id:\"%s\"`",
		"| __search__=~`? detected_level:\"%s\"`", "| __search__=~`? kiosk OR c:*042 OR id:\"%s\"`",
	}
	spell := func(value string) string {
		var b strings.Builder
		for _, c := range value {
			switch r.IntN(12) {
			case 0:
				fmt.Fprintf(&b, `\u%04x`, c)
			case 1:
				b.WriteString(string(c) + pick([]string{"\xff", "\x1b[0m"}))
			default:
				b.WriteRune(c)
			}
		}
		return b.String()
	}
	lines := []string{`{"msg":"paid","c":"%s"}`, `{"c":"%s","_entry":"e"}`, `msg=paid c=%s`, `msg=lost c="%s"`}
	matches := 0
	for range 300 {
		stream := labels.FromStrings("app", "shop")
		if r.IntN(5) == 0 {
			stream = labels.FromStrings("app", "shop", "c", pick(values))
		}
		var filters []*Filter
		var alone []*Matcher
		for range minIndexedFilters {
			f := filterOfShop(t, fmt.Sprintf(pick(forms), pick(values[:len(values)-r.IntN(2)])))
			filters, alone = append(filters, f), append(alone, NewMatcher([]*Filter{f}, stream))
		}
		together := NewMatcher(filters, stream)
		for range 100 {
			line := fmt.Appendf(nil, pick(lines), spell(pick(values)))
			var metadata []model.Pair
			if r.IntN(3) == 0 {
				metadata = []model.Pair{{Name: pick([]string{"c", "id", "detected_level"}), Value: pick(values)}}
			}
			want := slices.ContainsFunc(alone, func(m *Matcher) bool { return m.Match(1, line, metadata) })
			require.Equal(t, want, together.Match(1, line, metadata), "%q %v %v", line, metadata, stream)
			if want {
				matches++
			}
		}
	}
	require.InDelta(t, 15000, matches, 10000, "both answers must be common")
}

func TestAnEntryMeetsFewOfManyFilters(t *testing.T) {
	forms := []string{`| json | c="%s"`, `|= "%s"`, `| c="%s"`, `|= "paid" | json | c="%s" | msg="paid"`,
		`| __search__=~"? msg:paid c:%s"`, `| __search__=~"? %s"`}
	for _, form := range forms {
		for _, id := range []string{"%d", "customer-%06d", "u%d@example.com"} {
			var filters []*Filter
			for i := range 200 {
				filters = append(filters, filterOfShop(t, fmt.Sprintf(form, fmt.Sprintf(id, 100+i))))
			}
			m := NewMatcher(filters, labels.FromStrings("app", "shop"))
			value := fmt.Sprintf(id, 987)
			line := fmt.Appendf(nil, `{"msg":"paid","c":%q}`, value)
			require.False(t, m.Match(1, line, []model.Pair{{Name: "c", Value: value}}))
			asked := slices.DeleteFunc(m.all, func(f *boundFilter) bool { return f.askedAt == 0 })
			require.Less(t, len(asked), 20, "%s %s", form, id)
		}
	}
}
