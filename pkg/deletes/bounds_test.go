package deletes

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
	"logstore/pkg/logql"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/fieldgen"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model/tenant"
)

// numberScene has the same entries with and without skip indexes.
type numberScene struct {
	*fieldgen.Numbers
	entries   []refeval.Entry
	described *enginetest.Queryable
	bare      *enginetest.Queryable
}

const numbersBegin, numberEntries = int64(1_700_000_000e9), 240

func newNumberScene(seed uint64) *numberScene {
	s := &numberScene{Numbers: fieldgen.NewNumbers(seed), bare: enginetest.New(enginetest.Options{})}
	// Without Bloom filters, only bounds rule out blocks. With little room, some fields have bounds but no column.
	s.described = enginetest.New(enginetest.Options{
		BlockEntries: 12 + 18*s.IntN(2),
		ChunkEntries: 60,
		Fresh:        s.IntN(3) == 0,
		Replicas:     1 + s.IntN(8)/7,
		Described:    &skipindex.Options{MaxBytes: 1 << 20, FieldBytes: []int{60, 1 << 20, 1 << 20}[s.IntN(3)]},
	})
	streams := s.Streams()
	for i := range numberEntries {
		e := refeval.Entry{Stream: streams[s.IntN(len(streams))], Entry: s.Entry(i, numbersBegin+int64(i)*1e9)}
		s.entries = append(s.entries, e)
		s.described.Add(e.Stream, e.Entry)
		s.bare.Add(e.Stream, e.Entry)
	}
	return s
}

func (s *numberScene) params(t *testing.T) difftest.Params {
	p := difftest.Params{Text: s.Query(), Start: numbersBegin, End: numbersBegin + numberEntries*1e9}
	var err error
	p.Expr, err = syntax.Parse(p.Text)
	require.NoError(t, err, p.Text)
	if _, logs := p.Expr.(*syntax.LogQuery); !logs {
		p.Step, p.Instant = time.Minute<<s.IntN(3), s.IntN(2) == 0
	}
	return p
}

// hasDecimals reports whether the field n has a column of decimals in the first block.
func (s *numberScene) hasDecimals(t *testing.T) bool {
	selection := logql.Selection{}
	selection.Interval.Start, selection.Interval.End = numbersBegin, numbersBegin+1
	streams, err := s.described.Select(t.Context(), selection)
	require.NoError(t, err)
	index, err := streams[0].Chunks[0].BlockIndex(t.Context(), nil, skipindex.Whole)
	require.NoError(t, err)
	f, _ := index.Blocks()[0].Field(skipindex.JSON, "n")
	return column.IsDecimals(f.Column)
}

// TestBoundsAgainstPlain compares the answers of bounds and of decimals with the reference evaluator, with and without
// a pending delete request. It also compares them with the answers of lines, which shows the errors that the reference
// evaluator leaves open. COLUMN_SEED repeats a round.
func TestBoundsAgainstPlain(t *testing.T) {
	queries, reached := 0, map[string]int{}
	for seed := range difftest.Seeds(t, "COLUMN_SEED", 40) {
		s := newNumberScene(seed)
		query := `{app="a"}` + s.Of("", ` |= "red"`, ` | json | n > 10`, ` | logfmt | n <= 10`)
		start := numbersBegin/1e6 + s.Int64N(numberEntries*1000)
		f, err := NewFilter(Part{Tenant: "acme", ID: "1", Query: query, Start: start, End: start + s.Int64N(90_000)})
		require.NoError(t, err)
		left, sure := remaining(t, s.entries, []*Filter{f})
		hide := func(string) Filters { return hiding(f) }
		cached := engine.Engine{Columns: columns.New(columns.Config{MemoryBytes: 8 << 20, QueueBytes: 64 << 20}, nil)}
		ctx, decimals := tenant.Inject(t.Context(), "acme"), s.hasDecimals(t)

		for range 24 {
			p, deleted := s.params(t), s.IntN(2) == 0
			described, bare, want := logql.Queryable(s.described), logql.Queryable(s.bare), s.entries
			if deleted {
				described, bare, want = QueryFilter(described, hide), QueryFilter(bare, hide), left
			}
			counted := logql.WithFetchStats(ctx, &logql.FetchStats{})
			got, err := cached.Run(counted, described, p.Request(), engine.Limits{})
			cached.Columns.Wait()
			round := fmt.Sprintf("COLUMN_SEED=%d, deleted (%t) %s, asked %s", seed, deleted, query, p.Text)

			lines, linesErr := new(engine.Engine).Run(ctx, bare, p.Request(), engine.Limits{})
			const differs = "the answer differs from the lines: %s"
			require.Equal(t, linesErr != nil, err != nil, differs, round)
			require.Equal(t, fmt.Sprint(lines.Value), fmt.Sprint(got.Value), differs, round)
			if !s.Malformed && (sure || !deleted) {
				answer := func(difftest.Params) (engine.Value, error) { return got.Value, err }
				require.Empty(t, difftest.Diff(want, p, answer), round)
			}

			queries++
			var parsed engine.PartStats // The parser of a query that needs no field does not run.
			if len(got.Stats.Parts) > 0 && strings.Contains(p.Text, "unwrap") {
				parsed = got.Stats.Parts[0]
			}
			for shortcut, used := range map[string]bool{
				"ruled out":   got.Stats.BlocksSkipped > 0,
				"summarized":  parsed.Described > 0,
				"whole chunk": parsed.Counted > 0,
				"decimals":    got.Stats.BlocksColumnar > 0 && decimals,
			} {
				reached[fmt.Sprintf("%s, deleted %t", shortcut, deleted)] += map[bool]int{true: 1}[used]
			}
		}
	}
	t.Log(queries, "queries:", reached)
	if queries > 900 {
		for shortcut, count := range reached {
			require.Greater(t, count, queries/200, shortcut)
		}
	}
}
