package search

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/model"
)

// mess draws the lines that columns, Bloom filters and the scans of blocks may get wrong.
type mess struct{ *rand.Rand }

var (
	messyNames  = []string{"user", "req_id", "status", "path", "duration", "took_ms", "level"}
	messyValues = []string{
		"ann", "anna", "Müller", "a/b", "10", "10.0", "1e1", "1234567890", "1.23456789e9", "502", "200", "0.5s",
		"500ms", "10.1.2.3", "4bf92f3577b34da6", "/cart", "error",
	}
	// In a form, K is a name and V a value. The first forms are those of which whole blocks have columns.
	messyForms = []string{
		`{"K":"V","x":1}`, `{"req":{"id":"V"},"user":"V"}`, `K=V K="V"`,
		`{"method":"GET","url":"/cart","code":502,"K":"V"}`,
		`10.0.0.1 - - [x] "GET /cart HTTP/1.1" 502 7 "-" "V" 0.500`, `method=GET uri=/cart code=200 K=V`,
		`{"K":"V","K":"V"}`, `{"K":["V","V"]}`, `{"req":[{"id":"V"}]}`, `{"K":{"a":"V"}}`, `{"K":"V`,
		`{"K":"V" "K":"V"}`,
		`{"user":"\u0061nn","\u0070ath":"\/cart"}`, `{"user":"M\u00fcller"}`, "{\"user\":\"an\xffn\"}",
		`{"m":"a K=V b"}`,
		`saw K=V, then [K=V] at K:V.`, `x {"K":"V"}`, `{main} K=V`, `GET /cart 200 500ms K=V`, `a=1 "b K=V"c K=V`, `V`,
		`{"msg":"GET /cart 502 10ms","K":"V"}`,
		`K=V, K=V;`, `K="V",K=V`, `a=1 K='V' K=V,K=V`, `method=GET, uri=/cart, code=502, K=V`, `"a K=V" K=V`,
		"K=\x1b[1mV\x1b[0m", "INF \x1b[36mK=\x1b[0mV",
		`K=V，K=V。`, `a=1 K=V；K=V`, `好，K：V（K=V）`, `好：K=V，K=V。`,
	}
	placeholder = regexp.MustCompile(`[KV]`)
)

func (m mess) pick(of ...string) string { return of[m.IntN(len(of))] }

func (m mess) fill(form string, values []string) string {
	return placeholder.ReplaceAllStringFunc(form, func(letter string) string {
		return choose(letter == "K", m.pick(messyNames...), m.pick(values...))
	})
}

type messyEntry struct {
	stream   labels.Labels
	metadata []string
	line     string
}

// entries draws streams with few forms and values each, so that their blocks differ.
func (m mess) entries() (out []messyEntry) {
	for i := range 60 {
		forms := []string{m.pick(messyForms[:6]...), m.pick(messyForms...)}
		forms = [][]string{forms[:1], forms[1:], forms}[i%3]
		values := []string{m.pick(messyValues...), m.pick(messyValues...)}
		stream := serviceStream(fmt.Sprint("s", i))
		if i%7 == 0 {
			stream = labels.FromStrings("job", fmt.Sprint(i), m.pick(messyNames...), m.pick(messyValues...))
		}

		for range 12 {
			level := []string{detectedLevel, m.pick("info", "unknown")}
			e := messyEntry{stream, level, m.fill(m.pick(forms...), values)}
			if i%5 == 0 && m.IntN(2) == 0 {
				e.metadata = append(e.metadata, m.pick(messyNames...), m.pick(messyValues...))
			}
			out = append(out, e)
		}
	}
	return out
}

func (m mess) search(depth int) string {
	if depth == 0 {
		return m.fill(m.pick(`K:V`, `K:V`, `K:"V"`, `K:V*`, `K:*`, `K>10`, `K<=0.5s`, `K:5xx`, `V`, `K:(V OR V)`),
			messyValues)
	}
	form := m.pick("(%s %s)", "(%s OR %s)", "(%s NOT %s)", "NOT (%s OR %s)")
	return fmt.Sprintf(form, m.search(m.IntN(depth)), m.search(m.IntN(depth)))
}

// matches is the plain evaluator. It reads each entry whole, for each term.
func (e *messyEntry) matches(n *searchexpr.Node) bool {
	found := slices.ContainsFunc(n.Children, func(c *searchexpr.Node) bool { return e.matches(c) == n.Or }) == n.Or
	if n.Words != nil {
		texts := []string{e.line, string(logline.AppendDecoded(nil, []byte(e.line)))}
		all := strings.ToLower(strings.Join(append(texts, e.metadata[min(3, len(e.metadata)):]...), "\n"))
		found = slices.ContainsFunc(n.Words, func(w searchexpr.Word) bool {
			return strings.Contains(all, strings.ToLower(w[0]))
		})
	}
	if t := n.Term; t != nil {
		found = slices.ContainsFunc(t.Tests, func(test searchexpr.Test) bool {
			return slices.ContainsFunc(e.values(t.Label, test), func(v string) bool { return passes(test, v) })
		})
	}
	return found != n.Not
}

func (e *messyEntry) values(name string, test searchexpr.Test) (out []string) {
	var reader logline.Reader
	line := []byte(e.line)
	if name == "level" {
		request, _ := reader.Request(line, logline.Status)
		out = []string{choose(request.Status == 502, "error", ""), choose(e.metadata[1] == "info", "info", "")}
	}
	var pairs []model.Pair
	for pair := range slices.Chunk(e.metadata, 2) {
		pairs = append(pairs, model.Pair{Name: pair[0], Value: pair[1]})
	}
	if l := reader.Latency(e.stream, pairs, line); name == "duration" && !l.Compound {
		if l.HasLength() && test.Bounds != nil && test.Bounds[0].Unit == searchexpr.Duration {
			return []string{fmt.Sprintf("%.0fns", l.In(1))}
		}
		return []string{string(l.AppendText(nil))}
	}
	if v := cmp.Or(e.stream.Get(name), labels.FromStrings(e.metadata...).Get(name)); v != "" {
		return append(out, v)
	}
	if name == "level" && test.Text == "error" && logline.FormatOf(line) == logline.Text {
		return out
	}

	reader.Lookup(line, name, func(f *logline.Field) bool {
		out = append(out, choose(f.Object, "{}", string(f.Value)))
		return true
	})
	return out
}

func passes(test searchexpr.Test, value string) bool {
	q, isQuantity := searchexpr.ParseQuantity(value)
	switch {
	case test.Any || value == "":
		return value != ""
	case test.Text == "5xx":
		return len(value) == 3 && value[0] == '5'
	case test.Pattern != "":
		return strings.HasPrefix(value, strings.TrimSuffix(test.Text, "*"))
	case test.Bounds != nil:
		return isQuantity && test.Bounds[0].Holds(q, searchexpr.Scale{})
	case test.Number != nil:
		typed, _ := searchexpr.ParseQuantity(test.Text)
		return isQuantity && q == typed
	}
	return value == test.Text
}

// TestMessyLines compares the engine with the plain evaluator. The searches are translated before there is a line.
func TestMessyLines(t *testing.T) {
	testshort.Skip(t)
	m := mess{rand.New(rand.NewPCG(seed(), 64))}
	translations := make([]*Query, 150)
	for i := range translations {
		var err error
		translations[i], err = Parse(m.search(m.IntN(3)))
		require.NoError(t, err)
	}

	entries := m.entries()
	groups := map[string]string{}
	for name, opts := range storages {
		s := newStore(t, opts)
		for _, e := range entries {
			s.add(e.stream, e.line, e.metadata...)
		}

		for _, tr := range translations {
			var want []int
			for i := range entries {
				if entries[i].matches(&searchexpr.Node{Children: tr.search.Nodes}) {
					want = append(want, i)
				}
			}
			require.Equal(t, want, s.find(tr.LogQL()), "%s: %s", name, tr.LogQL())
			require.Equal(t, want, s.find(tr.LogQL()), "%s, with cached columns: %s", name, tr.LogQL())
		}

		for _, field := range slices.Repeat(messyNames, 3) {
			got := s.groups(field)
			groups[field] = cmp.Or(groups[field], got)
			require.Equal(t, groups[field], got, "%s: by %s", name, field)
		}
	}
}
