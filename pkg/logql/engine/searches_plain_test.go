package engine_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// hiddenScene draws entries that have a word or a key although their lines lack its plain text, and the counts that
// the web page asks for.
type hiddenScene struct{ *rand.Rand }

func (s hiddenScene) of(list ...string) string { return list[s.IntN(len(list))] }

// lineKinds are the lines of a scene. Each stretch of entries has only a few kinds, so that many blocks lack a text.
var lineKinds = []string{
	"order stored in Nanjing",
	"order NANJING_east refused",
	"connection refused by shanghai",
	"refused the connection",
	"nanjin g",
	"Заказ принят",
	"ſtacK is full",
	`{"msg":"\u006eanjing"}`,
	`{"msg":"to\nanjing"}`,
	`{"msg":"connection\u0020refused"}`,
	`{"msg":"\u0417\u0430\u043a\u0430\u0437"}`,
	`{"msg":"\u017ftack"}`,
	"done caller=main.go",
	"done Caller=other.go",
	"done [caller:bracket.go]",
	"done \x1b[36mcaller\x1b[0m=colour.go",
	`done {"\u0063aller":"escaped.go"}`,
	`done {"http":{"route":"/nested"}}`,
	"done http.route=/dotted http-route=/dashed",
	"done клиент=анна",
	`done {"\u043a\u043b\u0438\u0435\u043d\u0442":"борис"}`,
	"done 2fa=yes",
	"done status=503 path=/pair",
	"the caller has no status",
	"Completed 200 OK in 1200ms",
	"done took=2s",
	`10.0.0.1 - - [01/Jan/2024:10:00:00 +0000] "GET /api HTTP/1.1" 502 5 "-" "curl/8.5"`,
	`10.0.0.2 - - [01/Jan/2024:10:00:00 +0000] "POST /pay HTTP/1.1" 200 5 "-" "curl/8.5" rt=1.500`,
	"caller=logfmt.go msg=nanjing",
	"method=GET url=/logfmt code=500",
	`{"caller":"json.go","http":{"route":"/json"}}`,
	`{"method":"GET","uri":"/json","response_code":504}`,
}

func (s hiddenScene) entries(count int) (entries []refeval.Entry) {
	var kinds []string
	var metadata []model.Pair
	for i := range count {
		if i%20 == 0 {
			kinds = []string{s.of(lineKinds...), s.of(lineKinds...), "idle"}[s.IntN(2):]
			name := s.of("", "", "", "", "caller", "city", "http_route", "status")
			metadata = []model.Pair{{Name: name, Value: s.of("Nanjing", "refused", "500")}}[:min(len(name), 1)]
		}
		e := refeval.Entry{Stream: labels.FromStrings("app", "a")}
		e.Timestamp, e.Line = sceneBegin+int64(i)*1e9, s.of(kinds...)
		e.Metadata = metadata[:s.IntN(len(metadata)+1)]
		entries = append(entries, e)
	}
	return entries
}

func (s hiddenScene) term() string {
	return s.of("", "", "", "-") + s.of(
		"nanjing", "NANJING", "anjin", "refused", `"connection refused"`, "conn*refused", "заказ", "stack", "idle",
		"caller:*", "caller:main.go", "http.route:*", "клиент:*", "2fa:yes", "status>=500", "status:*", "method:GET",
		"path:*", "duration>1s", "level>=error",
	)
}

func (s hiddenScene) query() string {
	lines := `{app="a"}`
	if s.IntN(4) > 0 {
		search := s.term()
		for s.IntN(2) == 0 {
			search += s.of(" ", " OR ") + s.term()
		}
		lines += fmt.Sprintf(" | __search__=~%q", "? "+search)
	}
	lines += s.of("", "", "", "", ` |= "order"`, ` != "done"`)
	if s.IntN(2) == 0 {
		key := s.of("caller", "Caller", "http.route", "клиент", "2fa", "status", "method", "duration", "route")
		call := s.of("field %q", "field %q", s.of("number %q", "unit %q", "values %q", "bucket %q 0 1 300"))
		lines += fmt.Sprintf(" | label_format x=`{{"+call+"}}`", key) + s.of("", ` | x!=""`, ` | x=""`)
	}
	return fmt.Sprintf(s.of("sum by (x) (count_over_time(%s [1m]))", "sum(bytes_over_time(%s [1m]))", "%s"), lines)
}

// TestHiddenWordsAndKeysAgainstPlain compares the answers of vocabularies and Bloom filters with the reference
// evaluator, where a word or a key is escaped, nested, spelled otherwise or only in metadata.
func TestHiddenWordsAndKeysAgainstPlain(t *testing.T) {
	const count = 240
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 40) {
		s := hiddenScene{rand.New(rand.NewPCG(seed, 0))}
		entries := s.entries(count)
		described := &skipindex.Options{BitsPerKey: 16, MaxBytes: 1 << 20, FieldBytes: 1 << 20, AttributeShare: 1}
		described.VocabularyBytes = []int{1 << 20, 1 << 20, 150, 0}[s.IntN(4)]
		src := enginetest.New(enginetest.Options{BlockEntries: 10, ChunkEntries: 120, Described: described})
		for _, e := range entries {
			src.Add(e.Stream, e.Entry)
		}

		asker := newColumnAsker()
		for range 25 {
			p := difftest.Params{Text: s.query(), Start: sceneBegin, End: sceneBegin + count*1e9, Step: time.Minute}
			var err error
			p.Expr, err = syntax.Parse(p.Text)
			require.NoError(t, err, p.Text)
			for range 1 + 2*s.IntN(2) { // The third query finds the missing columns in the cache.
				diff := difftest.Diff(entries, p, func(p difftest.Params) (engine.Value, error) {
					return asker.ask(t.Context(), src, p)
				})
				require.Empty(t, diff, "PLAIN_SEED=%d, asked %s", seed, p.Text)
			}
		}
	}
}

// TestFirstCountsOfThePageReadNoLines has plain text beside logfmt, as most stores do.
func TestFirstCountsOfThePageReadNoLines(t *testing.T) {
	described := &skipindex.Options{BitsPerKey: 16, MaxBytes: 1 << 20, FieldBytes: 1 << 20, VocabularyBytes: 1 << 20}
	src := enginetest.New(enginetest.Options{BlockEntries: 20, Described: described})
	var entries []refeval.Entry
	for i := range 120 {
		e := refeval.Entry{Stream: labels.FromStrings("format", []string{"text", "logfmt"}[i%2])}
		e.Timestamp = sceneBegin + 1 + int64(i)*4e8
		e.Line = "order stored in " + []string{"Nanjing", "Shanghai", "Suzhou"}[i%3]
		if i%2 == 1 {
			e.Line = fmt.Sprintf("caller=main%d.go status=%d msg=%q", i%5, 200+100*(i%4), e.Line)
		}
		entries = append(entries, e)
		src.Add(e.Stream, e.Entry)
	}

	for _, stages := range []string{
		`| __search__=~"? nanjing"`,
		`| __search__=~"? nanjing OR suzhou"`,
		`| __search__=~"? order -nanjing"`,
		`| __search__=~"? status>=500"`,
		"| label_format x=`{{field \"caller\"}}`",
		"| __search__=~\"? nanjing\" | label_format x=`{{field \"caller\"}}` | x!=\"\"",
	} {
		text := `sum by (x) (count_over_time({format=~".+"} ` + stages + " [1m]))"
		asker := newColumnAsker()
		diff := difftest.Diff(entries, rangeParams(t, text, sceneBegin, time.Minute),
			func(p difftest.Params) (engine.Value, error) { return asker.ask(t.Context(), src, p) })
		require.Empty(t, diff, text)
		require.Zero(t, asker.last.BlocksDecompressed, text)
	}
}
