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
	"logstore/pkg/logql/logqltest/fieldgen"
	"logstore/pkg/model"
)

// TestFiltersBehindFormatsSkipBlocks lists the filters that rule out a block without their text, and those that cannot.
func TestFiltersBehindFormatsSkipBlocks(t *testing.T) {
	f := func(skips bool, list ...string) {
		t.Helper()
		for _, stages := range list {
			stream, meta := labels.FromStrings("pod", "toucan"), []model.Pair{{Name: "trace", Value: "1"}}
			_, _, block := guardVerdicts(t, stages, `{"msg":"many_requests"}`, stream, meta)
			require.Equal(t, skips, !block, stages)
		}
	}
	f(true,
		`| json | line_format "{{.msg}}" |= "quetzal"`,
		`| json | line_format "{{.msg}}" |~ "(?i)deadlock|quetzal"`,
		`| logfmt | line_format "[{{.pod}}] {{.level}}: {{.msg}}" |= "green quetzal"`,
		`| json | label_format a=b | line_format "{{.msg}} {{__line__}}" |= "quetzal"`,
		`| json | line_format "{{ .msg | upper }}" | user="quetzal"`,
		`| json | line_format "{{.log}}" | pattern "<user> <_>" | user="quetzal"`,
		`| json | line_format "{{.log}}" | json | user="quetzal"`,
		`| unpack |= "quetzal"`)
	f(false,
		`| json | line_format "{{.msg}}" != "quetzal"`,
		`| json | line_format "{{.a}}{{.b}}" |= "quetzal"`,
		`| json | line_format "quetzal {{.msg}}" |= "quetzal"`,
		`| json | line_format "{{.a}}etz{{.b}}" |= "quetzal"`,
		`| json | line_format "{{ .msg | lower }}" |= "quetzal"`,
		`| json | line_format "{{.pod}} {{.msg}}" |= "toucan"`,
		`| json | line_format "{{.trace}} {{.msg}}" |= "quetzal"`,
		`| json | line_format "{{.__error__}}" |= "JSONParserErr"`,
		`| json | line_format "{{.detected_level}}" |= "unknown"`,
		`| json | label_format a="quetzal" | line_format "{{.a}}" |= "quetzal"`,
		`| decolorize |= "quetzal"`)
}

// TestFormatGuardsAgainstPlain searches for a part of what some stages print, with guards and without them. The part
// may span values and the text of a template. Values are escaped, or come from the stream or from metadata.
func TestFormatGuardsAgainstPlain(t *testing.T) {
	seed := testseed.Of(t)
	r := fieldgen.Random{Rand: rand.New(rand.NewPCG(seed, 4))}
	value := func() (v string) {
		for range 1 + r.IntN(2) {
			v += r.Of("quetzal", "Bird", "54321", "b553efe73d6a6827", "10.1.22.133", "dar\u212aer", "mi\u017fty",
				"re\x1b[0md", r.Of("", "é", "/", "\n", `"`, `\`, " ", "-", `\u00`, "61bc"))
		}
		return v
	}
	object := func(x string) string { return `{"x":"` + spelled(r, x) + `","y":"` + spelled(r, value()) + `"}` }
	template := func() (text string) {
		for range 1 + r.IntN(3) {
			text += r.Of("", " ", " ", ": ", "BIRD", "al", "z=", value()) +
				r.Of("{{.x}}", "{{.x}}", "{{.y}}", "{{.z}}", r.Of("{{__line__}}", "{{.x_extracted}}", "{{.__error__}}"))
		}
		return fmt.Sprintf("%q", r.Of("{{.x}}", text, text+r.Of("ms", "quet"), r.Of(text, `z="\u00{{.x}}"`)))
	}

	guarded := 0
	for range testshort.Rounds(8000) {
		x := r.Of(value(), value(), `{"z":"`+r.Of(spelled(r, value()), `que\u0074zal`)+`"}`)
		stream, meta := labels.FromStrings("app", "a"), []model.Pair(nil)
		switch r.IntN(6) {
		case 0:
			stream, x = labels.FromStrings("app", "a", "x", x).WithoutEmpty(), value()
		case 1:
			meta, x = []model.Pair{{Name: "x", Value: x}}, value()
		}
		form := [][2]string{
			{`| json`, object(x)},
			{`| json`, object(x)[:r.IntN(15)]},
			{`| logfmt`, `x="` + spelled(r, x) + `" y=` + value()},
			{`| pattern "id<x>end<y>"`, "id" + x + "end" + value()},
			{`| unpack`, strings.Replace(object(x), `"x"`, `"_entry"`, 1)},
		}[r.IntN(5)]
		stages, line := form[0], form[1]
		stages += r.Of("", "", "", ` | line_format "{{.x}}" | json`)
		for range r.IntN(3) {
			stages += r.Of("", "", "", r.Of(" | label_format z="+template(), " | label_format y=x", " | drop x"))
			stages += " | line_format " + template()
			stages += r.Of("", "", " | json", r.Of(" | logfmt", " | decolorize", " | regexp `(?P<z>.{3,12})`"))
		}

		out, result, _ := build(t, stages).ForStream(stream).Process(0, []byte(line), meta)
		printed := []rune(string(out))
		printed = printed[r.IntN(len(printed)+1):]
		part, name := string(printed[:min(len(printed), 3+r.IntN(20))]), r.Of("y", "z", "z")
		folded := "(?i)" + regexp.QuoteMeta(strings.ToLower(strings.ToUpper(part)))
		stages += r.Of(fmt.Sprintf(" |= %q", part), fmt.Sprintf(" |= `toucan` or %q", part),
			fmt.Sprintf(" |~ %q", folded), fmt.Sprintf(" | %s=%q", name, result.Labels.Get(name)))

		plain, kept, block := guardVerdicts(t, stages, line, stream, meta)
		if plain != kept || (plain && !block) {
			t.Fatalf("a guard loses the line, seed %d: %s on %q of %s with %q", seed, stages, line, stream, meta)
		}
		if plain && len(build(t, stages).guards) > 0 {
			guarded++
		}
	}
	if !testing.Short() {
		require.Greater(t, guarded, 1000)
	}
}
