package deletes

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// wordScene draws lines of a few words that are parts of each other, and line filters for them.
type wordScene struct{ *rand.Rand }

var sceneWords = strings.Fields(
	"timeout Timeouts TIMEOUT retry retrying stack ſtacK WARN added GET Заказ заказан 连接池已耗尽 连接 Größe 0af3 42")

func (s wordScene) of(list ...string) string { return list[s.IntN(len(list))] }

func (s wordScene) line() string {
	line := "state=" + s.of("open", "shut") + " "
	for range s.IntN(4) {
		line += s.of(sceneWords...)
		// Rare tokens may hold a part of a frequent word.
		if s.IntN(5) == 0 {
			line += s.of(" ", " ", "", " meout", " WARN") + fmt.Sprintf("q%cz%cx", 'a'+s.IntN(26), 'a'+s.IntN(26))
		}
		line += s.of(" ", " ", " ", "_", "7", "，", "")
	}
	return line
}

// text returns a word, a part of one, or a phrase.
func (s wordScene) text() string {
	word := []rune(s.of(sceneWords...))
	switch s.IntN(8) {
	case 0:
		return string(word) + s.of(" ", "_", "") + s.of(sceneWords...)
	case 1:
		return string(word[:len(word)-1])
	case 2:
		return string(word[len(word)/3:])
	}
	return string(word)
}

func (s wordScene) filter() string {
	switch s.IntN(6) {
	case 0:
		return fmt.Sprintf(` %s %q or %q`, s.of("|=", "|=", "!="), s.text(), s.text())
	case 1:
		return fmt.Sprintf(` %s "(?i)%s"`, s.of("|~", "|~", "!~"), s.text())
	case 2:
		return fmt.Sprintf(` %s "%s%s%s"`, s.of("|~", "!~"), s.text(), s.of("|", ".*", "s?", "$|"), s.text())
	}
	return fmt.Sprintf(` %s %q`, s.of("|=", "|=", "!="), s.text())
}

func (s wordScene) query() string {
	stages := `{app="a"}` + s.filter()
	for s.IntN(3) == 0 {
		stages += s.filter()
	}
	return fmt.Sprintf(s.of(
		"%s",
		"sum(count_over_time(%s [1m]))",
		"count_over_time(%s [10s])",
		"sum(bytes_over_time(%s [1m]))",
		"sum by (state) (count_over_time(%s | logfmt [1m]))",
		`sum by (pod) (count_over_time(%s | pod!="p0" [1m]))`,
	), stages)
}

func (s wordScene) entries(count int, begin int64) (entries []refeval.Entry) {
	withMetadata := s.IntN(2) == 0
	for i := range count {
		e := refeval.Entry{Stream: labels.FromStrings("app", "a")}
		e.Timestamp, e.Line = begin+int64(i)*int64(time.Second), s.line()
		if withMetadata {
			e.Metadata = []model.Pair{{Name: "pod", Value: s.of("p0", "p1", "p2")}}
		}
		entries = append(entries, e)
	}
	return entries
}

// TestWordsAgainstPlain compares the answers of vocabularies with the reference evaluator, while a delete request hides
// lines of some blocks. Half of the chunks have too little room for their rare words.
func TestWordsAgainstPlain(t *testing.T) {
	const begin, count = int64(1_700_000_000e9), 180
	var total engine.Stats
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 40) {
		s := wordScene{rand.New(rand.NewPCG(seed, 0))}
		entries := s.entries(count, begin)
		described := &skipindex.Options{BitsPerKey: 2, MaxBytes: 1 << 20, FieldBytes: 1 << 20}
		described.VocabularyBytes = []int{1 << 20, 1500}[s.IntN(2)]
		src := enginetest.New(enginetest.Options{
			BlockEntries: 5 + s.IntN(25),
			ChunkEntries: 90,
			Replicas:     1 + s.IntN(5)/4,
			Described:    described,
		})
		for i := range entries {
			src.Add(entries[i].Stream, entries[i].Entry)
		}

		start := begin/1e6 + s.Int64N(count*500)
		deleted := `{app="a"}` + s.of("", s.filter())
		end := start + s.Int64N(count*300)
		f, err := NewFilter(Part{Tenant: "acme", ID: "1", Query: deleted, Start: start, End: end})
		require.NoError(t, err, deleted)
		left, sure := remaining(t, entries, []*Filter{f})
		require.True(t, sure)
		hidden := QueryFilter(src, func(string) Filters { return hiding(f) })

		for range 25 {
			p := difftest.Params{Text: s.query(), Start: begin, Step: time.Minute}
			p.End = begin + count*int64(time.Second)
			p.Expr, err = syntax.Parse(p.Text)
			require.NoError(t, err, p.Text)
			diff := difftest.Diff(left, p, func(p difftest.Params) (engine.Value, error) {
				e := engine.Engine{Columns: columns.New(columns.Config{MemoryBytes: 1 << 20, QueueBytes: 1 << 20}, nil)}
				res, err := e.Run(tenant.Inject(t.Context(), "acme"), hidden, p.Request(), engine.Limits{})
				total.Add(res.Stats)
				return res.Value, err
			})
			require.Empty(t, diff, "PLAIN_SEED=%d, deleted %s, asked %s", seed, deleted, p.Text)
		}
	}

	if testing.Short() {
		return // A few rounds need not reach what is counted.
	}
	besideMasks := int64(0)
	for _, part := range total.Parts {
		if part.Reasons[blockplan.Masked] > 0 {
			besideMasks += part.ByVocabulary
		}
	}
	require.Positive(t, besideMasks, "no vocabulary has answered a query with masked blocks")
}
