package pipeline

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/internal/testshort"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/logqltest/fieldgen"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// guardVerdicts returns whether an entry passes the stages without guards, with them, and whether its block does.
func guardVerdicts(
	t *testing.T, stages, line string, stream labels.Labels, meta []model.Pair,
) (plain, guarded, block bool) {
	t.Helper()
	expr, err := syntax.Parse(`{app="a"} ` + stages)
	require.NoError(t, err, stages)
	p, err := Build(expr.(*syntax.LogQuery).Stages)
	require.NoError(t, err, stages)
	unguarded := *p
	unguarded.guards = nil
	_, _, plain = unguarded.ForStream(stream).Process(0, []byte(line), meta)
	_, _, guarded = p.ForStream(stream).Process(0, []byte(line), meta)
	in := skipindex.Input{Buf: []byte(line), Ts: []int64{0}, Start: []uint32{0}, End: []uint32{uint32(len(line))}}
	in.Metadata = func(_ int, dst []model.Pair) []model.Pair { return append(dst, meta...) }
	b := skipindex.Build(in, skipindex.Options{BitsPerKey: 64, MaxBytes: 1 << 20})
	return plain, guarded, b.MayContain(p.Predicates(stream))
}

// TestFieldFiltersSkipBlocks lists the filters that rule out a block without their value, and those that cannot.
func TestFieldFiltersSkipBlocks(t *testing.T) {
	const id = "3a8b4529-3275-46a5-ad70-8526b22fdfc0"
	for stages, skips := range map[string]bool{
		`| json | session="` + id + `"`:                      true,
		`| json s="a.session" | s="` + id + `"`:              true,
		`| logfmt | drop x | a > 1 and level=~"fatal|panic"`: true,
		`| json | path="/api/checkout" or user="quetzal"`:    true,
		`| json | path=~".*checkout.*"`:                      true,
		`| pattern "<_> <verb> <_>" | verb="OPTIONS"`:        true,
		"| regexp `(?P<verb>[A-Z]+)` | verb=`OPTIONS`":       true,
		`| json | msg="requests"`:                            true,
		`| json | app="quetzal"`:                             false, // The stream has the label.
		`| json | app_extracted="quetzal"`:                   false,
		`| json | status=54321`:                              false, // It may be written as 5.4321e4.
		`| json | user="quetzal" or a > 1`:                   false,
		`| json | user=~"quetzal|"`:                          false,
		`| json | user=~"(?i)quetzals.+"`:                    false,
		`| json | user!="quetzal"`:                           false,
		`| json | label_format user=msg | user="quetzal"`:    false,
		`| line_format "{{.a}}" | json | user="quetzal"`:     true,
		`| line_format "{{.level}}" | json | user="quetzal"`: false,
		`| unpack | user="quetzal"`:                          true,
	} {
		meta := []model.Pair{{Name: "level", Value: "info"}}
		_, _, block := guardVerdicts(t, stages, `{"msg":"many_requests"}`, labels.FromStrings("app", "a"), meta)
		require.Equal(t, skips, !block, stages)
	}
}

// spelled returns a value as some encoder may write it between quotes.
func spelled(r fieldgen.Random, value string) string {
	var b strings.Builder
	for _, c := range value {
		short := map[rune]string{'"': `\"`, '\\': `\\`, '\n': `\n`, '/': r.Of(`/`, `\/`), '\'': r.Of(`'`, `\'`)}[c]
		rare := r.IntN(40) == 0
		switch {
		case rare && r.IntN(2) == 0:
			b.WriteString("\xff" + spelled(r, string(c)))
		case rare || !skipindex.IsVerbatimByte(byte(min(c, 0xff))) && r.IntN(2) == 0:
			fmt.Fprintf(&b, r.Of(`\u%04x`, `\u%04X`), c)
		case short != "":
			b.WriteString(short)
		default:
			b.WriteRune(c)
		}
	}
	return b.String()
}

// TestGuardsLoseNoLine compares filters on fields with and without guards, for values in all their spellings.
func TestGuardsLoseNoLine(t *testing.T) {
	testshort.Skip(t)
	seed := testseed.Of(t)
	r := fieldgen.Random{Rand: rand.New(rand.NewPCG(seed, 3))}
	value := func() (v string) {
		for range 1 + r.IntN(4) {
			v += r.Of("quetzal", "Bird", "54321", "1674981729559", "b553efe73d6a6827", "10.1.22.133",
				"é", "/", "\n", `"`, `\`, "'", " ", "-", "<")
		}
		return v
	}
	passed, skipped := 0, 0
	for range 10000 {
		v, stream, meta := value(), labels.FromStrings("app", "a"), []model.Pair(nil)
		inLine := r.Of(v, v, value())
		switch r.IntN(8) {
		case 0:
			stream = labels.FromStrings("app", "a", "x", r.Of(v, value()))
		case 1:
			meta = []model.Pair{{Name: "x", Value: r.Of(v, value())}}
		}
		forms := [][2]string{
			{`| json`, `{"a":1,"x":"` + spelled(r, inLine) + `"}`},
			{`| json`, `{"x":` + inLine + `}`},
			{`| json x="a[0]"`, `{"a":["` + spelled(r, inLine) + `"]}`},
			{`| logfmt`, `a=1 x="` + spelled(r, inLine) + r.Of(`"`, "")},
			{`| logfmt | json`, `x=` + inLine},
			{`| pattern "id<x>end"`, "id" + inLine + "end"},
			{"| regexp `(?s)id(?P<x>.*)end` | drop y", "id" + inLine + "end"},
		}
		form, quoted := forms[r.IntN(len(forms))], regexp.QuoteMeta(v)
		filter := r.Of(fmt.Sprintf("x=%q", v), fmt.Sprintf("y=%q or x=%q", value(), v),
			fmt.Sprintf("x=~%q", r.Of(quoted+"|other", ".*"+quoted, quoted+".*", "(?i)"+quoted)),
			fmt.Sprintf("x=~%q", ".*"+regexp.QuoteMeta(string([]rune(v)[1:]))))
		stages := form[0] + " | " + filter
		plain, guarded, block := guardVerdicts(t, stages, form[1], stream, meta)
		require.Equal(t, plain, guarded, "seed %d: %s on %q", seed, stages, form[1])
		require.True(t, block || !plain, "seed %d: %s on the block of %q", seed, stages, form[1])
		if plain {
			passed++
		} else if !block {
			skipped++
		}
	}
	require.Greater(t, passed, 3000)
	require.Greater(t, skipped, 500)
}
