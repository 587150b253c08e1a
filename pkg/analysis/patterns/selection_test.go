package patterns

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

var users = strings.Fields("ann anne bob eve kim lee")

// described returns the patterns of a query with their selections and wildcards, by their level and message.
func (s *shop) described(t *testing.T, query string) map[string]*Pattern {
	t.Helper()
	expr, err := syntax.ParseLog(query)
	require.NoError(t, err)
	res, err := (&Finder{Config: DefaultConfig(), Querier: s}).Find(tenant.Inject(t.Context(), "acme"), Request{
		Query:     expr,
		Range:     model.Interval{Start: noon, End: noon + int64(time.Hour)},
		Select:    true,
		Wildcards: true,
	})
	require.NoError(t, err)
	out := map[string]*Pattern{}
	for i, p := range res.Patterns {
		out[p.Level+" "+p.Message] = &res.Patterns[i]
	}
	return out
}

// counts returns the lines of a query by the values of a label.
func (s *shop) counts(t *testing.T, query, by string) map[string]int64 {
	t.Helper()
	expr, err := syntax.ParseLog(query)
	require.NoError(t, err, query)
	res, err := s.Query(t.Context(), engine.LogRequest{
		Query: engine.Query{Expr: expr, Start: noon, End: noon + int64(time.Hour)},
	})
	require.NoError(t, err, query)
	out := map[string]int64{}
	for _, stream := range res.Value.(engine.Streams) {
		out[stream.Labels.Get(by)] += int64(len(stream.Entries))
	}
	return out
}

func TestSelectionsHaveTheLinesOfTheirPatterns(t *testing.T) {
	s := newShop()
	total := int64(0)
	write := func(service, level, format string, n int) {
		for i := range n {
			total++
			s.write(service, time.Duration(total), level, strings.NewReplacer(
				"USER", users[i%len(users)], "#", fmt.Sprint(i)).Replace(format))
		}
	}
	write("sshd", "info", "Failed password for USER from 192.0.2.# port # ssh2", 11)
	write("sshd", "info", "Failed password for invalid user USER from 192.0.2.# port # ssh2", 19)
	write("sshd", "info", "say \"hi\" to `x` <#> \\ (now)", 3)
	write("sshd", "warn", "say \"hi\" to `x` <#> \\ (now)", 2)
	write("sshd", "info", "", 2)
	for _, service := range []string{"web", "shop.v2"} {
		write(service, "info", `"GET /a/# HTTP/1.1" 200 5`, 4)
	}
	write("web", "info", `"GET /a/#/b HTTP/1.1" 200 5`, 5)
	write("web", "info", `"GET /a/#/b/c HTTP/1.1" 200 5`, 6)
	write("mail", "info", `"GET /a/c HTTP/1.1" 200 5`, 7)
	// Only a stack trace has the text of another pattern.
	write("mail", "error", "2026-03-14 12:00:00 ERROR queue # is full\n\tat send", 8)
	write("mail", "error", "2026-03-14 12:00:00 ERROR cannot deliver\n\tbecause queue # is full\n\tat send", 9)

	for _, query := range []string{everything, everything + ` | label_format service_name="one"`} {
		expr, err := syntax.ParseLog(query)
		require.NoError(t, err)
		for name, p := range s.described(t, query) {
			own, err := p.Query(expr)
			require.NoError(t, err)
			require.Equal(t, p.Lines(), s.counts(t, own.String(), "")[""], own.String())
			if p.Text != "<_>" {
				require.Equal(t, total-p.Lines(), s.counts(t, query+" "+p.Selection.Exclusion, "")[""], name)
				require.Empty(t, s.counts(t, query+" "+p.Selection.Exclusion+" !~ `(?s).*`", ""), "a later filter acts")
			}
		}
	}

	found := s.described(t, everything)
	const segment = `[^/?"\s]+`
	require.Equal(t, `| service_name=~"shop\\.v2|web" |~ `+"`.GET /a/"+segment+" .`",
		found["info GET /a/<_>"].Selection.Stages)
	const expr = "`.GET /a/" + segment + "/b/c .`"
	require.Equal(t, Selection{
		Service:   "web",
		Stages:    "|~ " + expr,
		Exclusion: "!~ " + expr,
		Rule:      "|~ " + expr + ` | detected_level="info"`,
		inStreams: true,
	}, found["info GET /a/<_>/b/c"].Selection)
	// A rule for several services also spares what only another service has written so far.
	require.Contains(t, found["info GET /a/<_>"].Selection.Rule, `!> "<_>GET /a/c <_>"`)
}

func TestErrorOfTheJournalHasItsOwnPattern(t *testing.T) {
	s := newShop()
	journal := labels.FromStrings(serviceName, "shop", "unit", "shop.service", "level", "info")
	for i, line := range []string{"INFO order 1 paid", "INFO order 2 paid", "ERROR booking 3 refused"} {
		s.lines.Add(journal, model.Entry{
			Timestamp: noon + int64(i),
			Line:      "2027-01-09 08:15:02 " + line,
			Metadata:  []model.Pair{{Name: levelLabel, Value: "info"}},
		})
	}
	found := s.described(t, everything)
	require.Contains(t, found, "info order <_> paid")
	require.Contains(t, found, "error booking 3 refused")
	selection := found["error booking 3 refused"].Selection
	for _, stages := range []string{selection.Stages, selection.Rule} {
		require.Equal(t, map[string]int64{"shop": 1}, s.counts(t, everything+" "+stages, serviceName), stages)
	}
}

func TestSelectionHasNoExclusionThatAnotherCovers(t *testing.T) {
	all := []Pattern{{Text: "sent <_> now"}, {Text: "sent <_> to <_> now"}, {Text: "sent <_> to <_> again now"}}
	require.NoError(t, selectAll(t.Context(), all, false, nil))
	selection := all[0].Selection
	require.Equal(t, `|> "sent <_> now" !> "sent <_> to <_> now"`, selection.Stages)
	require.Equal(t, selection.Stages+` !> "sent <_> to <_> again now"`, selection.Rule)
}

func TestWildcardsExtractTheirValues(t *testing.T) {
	const header = "Mar 14 12:00:00 gate sshd[7]: "
	for _, c := range []struct {
		// format is a line. The value is its USER, or else its #. fromEnd counts the wildcards behind the value.
		format   string
		fromEnd  int
		name     string
		isNumber bool
	}{
		{header + "Invalid user USER from 192.0.2.#", 1, "user", false},
		{header + "Invalid user PADUSER from 192.0.2.#", 1, "user", false},
		{header + "queued, id=<#>, done", 0, "id_2", false},
		{header + "# rows were copied", 0, "rows", true},
		{header + "gave up after # tries", 0, "tries", true},
		{header + "child has exit code #", 0, "code", false},
		{header + "queued, size=#, done", 0, "size_2", true},
		{header + "sent # bytes to \"a\" and `b` <c", 0, "sent_bytes", true},
		{"LOG:  duration: # ms  statement: COMMIT", 0, "duration_ms", true},
		{header + "gave up after # seconds", 0, "value_seconds", true},
		{header + "the lock took # µs, took_us=x", 0, "took_2_us", true},
		{header + "heap has grown by # MiB.", 0, "value_MiB", true},
		{header + "disk usage # % now", 0, "usage_percent", true},
		{header + "closed # sessions", 0, "closed", true},
		{header + "copied at speed # MB/s", 0, "speed", true},
		{header + "sent to USER ms", 0, "sent_to", false},
		{"2026-03-14 12:00:00 ERROR lost packets: #\n\tat send", 0, "packets", true},
		{`{"user":"root","msg":"say \"hi\" to user USER now","n":#}`, 0, "user_2", false},
		{`"GET /orders/# HTTP/1.1" 200 5`, 0, "orders", false},
		{`::1 - - [04/Jan/2027:14:34:00 +0000] "GET /# HTTP/1.1" 200 5`, 0, "value", false},
		{`[GIN] 2027/01/04 - 14:34:00 | 200 | 1ms | ::1 | GET      "/#"`, 0, "value", false},
		{`{"method":"GET","uri":"/7?USER","status":200,"took":#}`, 0, "value", false},
		{`time=2027/01/04 method=GET path=/7?USER status=200 took=#`, 0, "value", false},
		{`[GIN] 2027/01/04 - 14:34:00 | 200 | #ms | ::1 | GET      "/7?USER"`, 0, "value", false},
		{`"GET /orders/#/items HTTP/1.1" 200 5`, 0, "orders", false},
		{`"GET /find?USER HTTP/1.1" 200 #`, 0, "find", false},
	} {
		s := newShop()
		want := map[string]int64{}
		for i, value := range users {
			line := strings.NewReplacer("USER", value, "#", fmt.Sprint(i), "PAD", " "[:i%2]).Replace(c.format)
			if !strings.Contains(c.format, "USER") {
				value = fmt.Sprint(i)
			}
			want[value]++
			s.write("web", time.Duration(i), "info", line)
		}
		found := s.described(t, everything)
		require.Len(t, found, 1, c.format)
		for _, p := range found {
			require.Len(t, p.Wildcards, strings.Count(p.Message, "<_>"), p.Message)
			w := p.Wildcards[len(p.Wildcards)-1-c.fromEnd]
			require.Equal(t, Wildcard{Name: c.name, Stage: w.Stage, Number: c.isNumber}, w, c.format)
			require.Equal(t, want, s.counts(t, everything+" "+w.Stage, w.Name), w.Stage)
		}
	}
}

func TestHostsOfAForwardProxyAreNoRoutes(t *testing.T) {
	s := newShop()
	for i := range 200 {
		const line = "1.1 4 ::1 TCP_MISS/200 5000 GET http://%s.example/ - HIER_DIRECT/::1 text/html"
		s.write("web", time.Duration(i), "info", fmt.Sprintf(line, users[i%len(users)]))
	}
	for _, p := range s.described(t, everything) {
		require.Empty(t, p.Path, p.Text)
	}
}

func TestWildcardHidesNoLabel(t *testing.T) {
	s := newShop()
	for i, user := range users {
		s.write("web", time.Duration(i), "info", "Invalid user "+user+" from 192.0.2.1")
	}
	for _, p := range s.described(t, everything+` | label_format user="root"`) {
		require.Equal(t, Wildcard{Name: "user_2", Stage: `| pattern "Invalid user <user_2> from <_>"`}, p.Wildcards[0])
	}
}

// The web page recognizes the stages of an exclusion by their text. ui/test/droprule.mjs gives it the same examples.
func TestExclusionsAreThoseThatThePageReads(t *testing.T) {
	text, err := os.ReadFile("testdata/exclusions.json")
	require.NoError(t, err)
	var examples []struct{ Pattern, Spared, Level, Exclusion string }
	require.NoError(t, json.Unmarshal(text, &examples))
	require.NotEmpty(t, examples)

	for _, e := range examples {
		s := selector{all: []Pattern{{Text: e.Pattern}, {Text: e.Spared}}}
		var level *labels.Matcher
		if e.Level != "" {
			level = oneOf(levelLabel, e.Level)
		}
		require.Equal(t, e.Exclusion, s.exclusion([]int{1}, level))
	}
}
