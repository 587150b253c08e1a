package pipeline

import (
	"context"
	"runtime"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/cpupool"
	"logstore/internal/testshort"
	"logstore/pkg/logql/templatefunc"
)

// The limits of package templatefunc for one text, and for all texts of a line.
const (
	maxTemplateOutput = 4 << 20
	maxTemplateText   = 16 << 20
)

func TestLineFormat(t *testing.T) {
	const line = "run=17 task=backup"
	f := func(template, want, wantError string) {
		t.Helper()
		s := build(t, "| logfmt | line_format `"+template+"`").ForStream(labels.FromStrings("app", "x"))
		out, r, ok := s.Process(1768435200123456789, []byte(line), nil)
		require.True(t, ok)
		require.Equal(t, want, string(out), template)
		require.Equal(t, wantError, r.Labels.Get(errorLabel), template)
		require.Equal(t, wantError != "", r.Labels.Has(errorDetailsLabel), template)
	}
	f("{{.run}} {{.missing}}|{{.task}}", "17 |backup", "")
	f("{{.run}}", "17", "")
	f("", "", "")
	f("{{ __line__ | trunc 6 }} {{ __timestamp__ | unixEpochNanos }}", "run=17 1768435200123456789", "")
	f("{{.}}", "map[app:x run:17 task:backup]", "")
	f(`{{ index . "run" }} {{ with .run }}w{{.}}{{ end }}`, "17 w17", "")
	f(`{{ define "t" }}<{{.}}>{{ end }}{{ template "t" .run }}{{ $x := .run }}{{ $x }}`, "<17>17", "")
	f("x{{ div 1 0 }}", line, errTemplate)
}

func TestStreamsShareTheRegexpsOfTemplates(t *testing.T) {
	p := build(t, "| line_format `{{ count __line__ .app }}`")
	p.ForStream(labels.FromStrings("app", "x")).mustProcess(t, "a")
	require.NotEqual(t, &templatefunc.RegexpCache{}, p.regexps)
}

// TestStagesTakeBoundedMemory runs stages that expand small data together: a result that would be too long is an
// error, and is not built.
func TestStagesTakeBoundedMemory(t *testing.T) {
	testshort.SkipMeasurement(t)
	run := func(stages string, failed bool) {
		t.Helper()
		p := build(t, stages)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		out, r, ok := p.ForStream(labels.FromStrings("app", "x")).Process(1, []byte("n=7 hello"), nil)
		runtime.ReadMemStats(&after)
		require.True(t, ok)
		require.LessOrEqual(t, len(out), maxTemplateOutput)
		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(150<<20), stages)
		if failed {
			require.Equal(t, errTemplate, r.Labels.Get(errorLabel), stages)
			require.Regexp(t, "too much text|too many steps", r.Labels.Get(errorDetailsLabel))
		}
	}
	run(strings.Repeat("| line_format `{{__line__}}{{__line__}}`", 30), true)
	run(strings.Repeat("| label_format a=`{{.a}}{{.a}}{{__line__}}`", 30), true)
	run(strings.Repeat("| line_format `{{ __line__ | printf \"%s%s\" __line__ }}`", 30), true)
	run("| label_format a=`{{ repeat 400000 __line__ }}` "+strings.Repeat("| label_format b=`{{.a}}`", 30), true)
	run("| line_format `{{ repeat 400000 __line__ }}`", false)
	run(strings.Repeat("| line_format `{{ range 150000 }}{{ end }}`", 2), true) // Each has enough steps by itself.
}

// TestManyTemplatesTakeBoundedTime runs hundreds of stages that are refused for the work that each does: the limit
// applies to all of them together.
func TestManyTemplatesTakeBoundedTime(t *testing.T) {
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency that the short tests lack")
	}
	for _, template := range []string{
		"{{__line__}}{{__line__}}",
		`{{ range 300000 }}{{ end }}`,
		`{{ repeat 400000 "0123456789" }}{{ repeat 400000 "0123456789" }}`,
		`{{ $a := repeat 15000000 "x" }}`,
		`{{ range 1000000 }}{{ __line__ }}{{ end }}`,
	} {
		s := build(t, strings.Repeat("| line_format `"+template+"`", 300)).ForStream(labels.EmptyLabels())
		_, r, ok := s.Process(1, []byte("0123456789"), nil)
		require.True(t, ok)
		require.Equal(t, errTemplate, r.Labels.Get(errorLabel))
		require.LessOrEqual(t, s.templates.Made(), 2*maxTemplateText, template)
	}
}

// TestNobodyWaits checks that a line ends early once its query is canceled, also in the middle of a template.
func TestNobodyWaits(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	p := build(t, "| line_format `{{ range 250000 }}{{ end }}x`")
	s := p.ForStream(labels.EmptyLabels()).WithSlot(cpupool.NewSlot(ctx))
	out, _, ok := s.Process(1, []byte("line"), nil)
	require.True(t, ok)
	require.Equal(t, "x", string(out))
	cancel()
	out, _, _ = s.Process(1, []byte("line"), nil)
	require.NotEqual(t, "x", string(out), "the template has run to its end")
	_, _, ok = s.Process(1, []byte("line"), nil)
	require.False(t, ok)
}

// TestStreamsKeepLittle runs a large text through many Streams, and checks that they do not retain it: the engine may
// keep them for later lines.
func TestStreamsKeepLittle(t *testing.T) {
	testshort.SkipMeasurement(t)
	p := build(t, "| line_format `{{ repeat 100000 __line__ }}` | line_format `{{__line__}}{{__line__}}` "+
		"| label_format a=`{{__line__}}`, b=`{{ __line__ | upper }}`")
	heap := func() uint64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // Pools keep their contents for one more cycle.
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	before := heap()
	streams := make([]*Stream, 12)
	for i := range streams {
		streams[i] = p.ForStream(labels.FromStrings("app", "x"))
		out, r, ok := streams[i].Process(1, []byte("hello"), nil)
		require.True(t, ok)
		require.Len(t, out, 1000000)
		require.Len(t, r.Labels.Get("b"), 1000000)
	}
	require.Less(t, heap(), before+6<<20)
	runtime.KeepAlive(streams)
}

func TestLineFormatSeesErrors(t *testing.T) {
	f := func(template, want string) {
		t.Helper()
		s := build(t, "| json | line_format `"+template+"`").ForStream(labels.EmptyLabels())
		out, _, _ := s.Process(1, []byte("x"), nil)
		require.Equal(t, want, string(out))
	}
	f("{{.__error__}}", "JSONParserErr")
	f("{{.__error__}}!", "JSONParserErr!")
	f("{{ print .__error__ }}", "JSONParserErr")
}

func TestLabelFormat(t *testing.T) {
	f := func(ops, line, want string, md ...string) {
		t.Helper()
		require.Equal(t, want, through(t, "| logfmt | label_format "+ops, line, md...), ops)
	}
	f("b=a", "a=1", "b=1")
	f("b=missing", "a=1", "a=1")
	f("a=a", "a=1", "a=1")
	f("b=`{{.a}}!`", "a=1", "a=1 b=1!")
	f("b=`{{.missing}}`", "a=1", "a=1 b=")
	f("b=m", "a=1", "a=1 b=v", "m", "v")
	f("a=`x`, b=`[{{.a}}]`", "z=1", "a=x b=[] z=1")
	f("b=a, c=`[{{.a}}{{.b}}]`", "a=1", "b=1 c=[1]")
	f("c=`[{{.a}}]`, b=a", "a=1", "b=1 c=[1]")
	f("swap=a, a=b", "a=1 b=2", "a=2 swap=1")
	f("b=`{{ div .a 0 }}`, c=`ok`", "a=1", "__error__=TemplateFormatErr a=1 c=ok")
	f("b=`{{ .a | upper }}`, c=`{{ printf \"%s\" .b }}`", "a=x", "a=x b=X c=")
	f("b=`{{ __line__ }}`", "a=1", "a=1 b=a=1")
	r := build(t, "| label_format app=`y`, m=k").ForStream(labels.FromStrings("app", "x", "k", "v")).mustProcess(t, "")
	require.Equal(t, []string{"", "", "app=y m=v"}, []string{show(r.Stream), show(r.Metadata), show(r.Parsed)})
}

func FuzzTemplate(f *testing.F) {
	f.Add("{{.a}} {{ __line__ | upper }}", "a=1")
	f.Add("{{ if .a }}{{ regexReplaceAll \"x\" .b \"y\" }}{{ end }}", "b=x")
	f.Fuzz(func(t *testing.T, template, line string) {
		l, err := templatefunc.Parse("t", template)
		if err != nil || len(template) > 64 || strings.Contains(template, "range") {
			return
		}
		_, err = templateNeeds("t", template)
		require.NoError(t, err)
		s := build(t, "| logfmt").ForStream(labels.FromStrings("app", "x"))
		s.mustProcess(t, line)
		b := bindTemplate(s, l)
		data := map[string]string{}
		s.labelMap(data)
		got, err := b.append(nil, []byte(line), data)
		if err != nil {
			return
		}
		// A simple template prints what text/template prints.
		b.runner = templatefunc.NewRunner(l, s.p.regexps)
		want, err := b.append(nil, []byte(line), data)
		require.NoError(t, err)
		require.Equal(t, string(want), string(got))
	})
}

func BenchmarkTemplate(b *testing.B) {
	for name, st := range map[string]string{
		"fields":    "{{.level}} {{.msg}} {{.n}}",
		"functions": "{{ .level | upper }} {{ .msg | trunc 5 }}",
	} {
		b.Run(name, func(b *testing.B) {
			s := build(b, "| logfmt | line_format `"+st+"`").ForStream(labels.EmptyLabels())
			line := []byte(`level=info msg="order processed" n=17`)
			b.ReportAllocs()
			for b.Loop() {
				s.Process(1, line, nil)
			}
		})
	}
}
