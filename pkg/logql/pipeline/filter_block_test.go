package pipeline

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/logql/linematch"
	"logstore/pkg/logql/syntax"
)

// block returns a batch of lines with bytes between them, as in a block.
func block(rng *rand.Rand, lines []string) *chunk.Batch {
	b := &chunk.Batch{}
	for i, l := range lines {
		for range 1 + rng.IntN(3) {
			b.Buf = append(b.Buf, "ae\xff1"[rng.IntN(4)])
		}
		b.Start = append(b.Start, uint32(len(b.Buf)))
		b.Buf = append(b.Buf, l...)
		b.End = append(b.End, uint32(len(b.Buf)))
		b.Ts = append(b.Ts, int64(i))
	}
	b.Buf = append(b.Buf, "error"...)
	return b
}

// TestSelectAgreesWithEachLine compares the search through a block with a plain test of each line.
func TestSelectAgreesWithEachLine(t *testing.T) {
	const seed = 7
	rng := rand.New(rand.NewPCG(seed, seed))
	words := []string{"a", "e", "error", "Error", "erro", "ea", "1", "warn", "ae1", "x=1", "", "10.1.2.3", "\n", "kſK", "grüße", "GRÜSSE"}
	text := func(n int) string {
		var sb strings.Builder
		for range rng.IntN(n) {
			sb.WriteString(words[rng.IntN(len(words))])
			sb.WriteString([]string{" ", ""}[rng.IntN(2)])
		}
		return sb.String()
	}
	filters := []string{
		"|= `error`", "!= `error`", "|= `a`", "!= `e`", "|= `ae1` or `warn`", "!= `ae1` or `warn`", "|~ `(?i)error`", "!~ `(?i)error|warn`",
		"|~ `err.r`", "|~ `e+r`", "!~ `[0-9]+`", "|~ `^error`", "|~ `error $`", "|~ `x=\\d`", "|> `<_>error<_>`", "!> `<_>a`", "|= ip(`10.0.0.0/8`)",
		"|~ `(?i)ksk`", "|~ `(?i)grüße`", "|= ``", "|~ `.+`", "!~ `^$`", "|~ `a|e|1|w|x|y|z|q|p|o|n|m|l|k|j|i|h`", "|~ `(a|error) ?1`",
	}
	for round := range 400 {
		lines := make([]string, rng.IntN(40))
		for i := range lines {
			lines[i] = text(6)
		}
		b := block(rng, lines)
		query := ""
		for range 1 + rng.IntN(3) {
			query += filters[rng.IntN(len(filters))] + " "
		}
		q, err := syntax.ParseLog("{a=`b`} " + query)
		require.NoError(t, err)
		p, err := Build(q.Stages)
		require.NoError(t, err)
		from := rng.IntN(len(lines) + 1)
		to := from + rng.IntN(len(lines)-from+1)
		var want []Selected
		for i := from; i < to; i++ {
			if plainly(t, q.Stages, lines[i]) {
				want = append(want, Selected(i))
				require.True(t, p.MatchLine(nil, []byte(lines[i])), "%s on %q", query, lines[i])
			}
		}
		require.Equal(t, append([]Selected{-1}, want...), p.Select(nil, b, from, to, []Selected{-1}), "round %d of seed %d: %s on %q", round, seed, query, lines)
		if len(want) > 0 {
			require.True(t, p.MayMatch(nil, b), query)
		}
		// Entries that arrived out of order are elsewhere in the buffer.
		slices.Reverse(b.Start)
		slices.Reverse(b.End)
		slices.Reverse(lines)
		want = []Selected{-1}
		for i := range lines {
			if plainly(t, q.Stages, lines[i]) {
				want = append(want, Selected(i))
			}
		}
		require.Equal(t, want, p.Select(nil, b, 0, len(lines), []Selected{-1}), query)
	}
}

// plainly tests a line with strings and regexp only.
func plainly(t *testing.T, stages []syntax.Stage, line string) bool {
	for _, st := range stages {
		f := st.(*syntax.LineFilter)
		hit := false
		for _, alt := range f.Alternatives {
			switch f.Op {
			case syntax.LineContains, syntax.LineNotContains:
				if alt.IP {
					m, err := linematch.NewIPMatcher(alt.Text)
					require.NoError(t, err)
					hit = hit || m.MatchLine([]byte(line))
					continue
				}
				hit = hit || strings.Contains(line, alt.Text)
			case syntax.LineMatches, syntax.LineNotMatches:
				hit = hit || regexp.MustCompile("(?s)"+alt.Text).MatchString(line)
			default:
				p, err := linematch.NewFilter(&syntax.LineFilter{Op: syntax.LinePattern, Alternatives: []syntax.LineMatch{alt}})
				require.NoError(t, err)
				hit = hit || p.Keeps(nil, []byte(line))
			}
		}
		negated := f.Op == syntax.LineNotContains || f.Op == syntax.LineNotMatches || f.Op == syntax.LineNotPattern
		if hit == negated {
			return false
		}
	}
	return true
}

func BenchmarkSelect(b *testing.B) {
	rng := rand.New(rand.NewPCG(3, 4))
	lines := make([]string, 2000)
	for i := range lines {
		lines[i] = `{"time":"2026-01-15T10:00:00.123Z","level":"info","msg":"request completed","method":"GET","path":"/api/v1/orders/17/items","duration_ms":12.7}`
		if i%50 == 0 {
			lines[i] = `{"time":"2026-01-15T10:00:00.123Z","level":"error","msg":"Connection timeout","upstream":"10.1.2.3","error":"connection reset by peer","id":` + strings.Repeat("7", 1+i%7) + `}`
		}
	}
	blk := block(rng, lines)
	for name, q := range map[string]string{
		"contains": "|= `timeout`", "dense": "|= `level`", "negated": "!= `completed`", "fold": "|~ `(?i)TIMEOUT`", "absent": "|= `quetzalcoatlus`",
		"alternation": "|~ `refused|reset by peer|broken pipe`", "regexp": "|~ `id\":7{5}`", "chain": "|= `error` |= `reset` != `retry`",
		"address": "|~ `\\d+(\\.\\d+){3}`", "id": "|~ `[0-9a-f]{32}`", "fold beyond ASCII": "|~ `(?i)ошибка`",
		"pattern": "|> `<_>timeout<_>`", "ip": "|= ip(`10.0.0.0/8`)",
	} {
		p := build(b, q)
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(blk.Buf)))
			b.ReportAllocs()
			var dst []Selected
			for b.Loop() {
				if p.MayMatch(nil, blk) {
					dst = p.Select(nil, blk, 0, len(lines), dst[:0])
				}
			}
		})
	}
}
