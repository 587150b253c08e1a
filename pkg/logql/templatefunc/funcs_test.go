package templatefunc

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
)

// printOnce runs a template on an entry with an unused budget.
func printOnce(t *testing.T, template string, e Entry) (string, error) {
	t.Helper()
	out, err := newTestRunner(t, template).Append(nil, nil, e, &Budget{})
	return string(out), err
}

func TestTemplateFunctions(t *testing.T) {
	testshort.Skip(t)
	// The process reads TZ only once, perhaps in an earlier test.
	defer func(zone *time.Location) { time.Local = zone }(time.Local)
	time.Local = time.UTC
	entry := Entry{
		Line:      []byte("run=17 task=backup"),
		Timestamp: 1768435200123456789,
		Labels: map[string]string{
			"app": "x", "run": "17", "task": "backup", "took": "1m3.5s", "size": "1.5KB", "uni": "日本語", "js": `{"a":[1,2]}`,
		},
	}
	const failed = "an error"
	f := func(template, want string) {
		t.Helper()
		got, err := printOnce(t, template, entry)
		if err != nil {
			require.Empty(t, got, "a failing template prints nothing")
			got = failed
		}
		require.Equal(t, want, got, "%s: %v", template, err)
	}
	f("{{.run}} {{.missing}}|{{.task}}", "17 |backup")
	f("{{.run}}", "17")
	f("", "")
	f("{{ __line__ | trunc 6 }}", "run=17")
	f("{{ __timestamp__ }} {{ __timestamp__ | unixEpoch }} {{ __timestamp__ | unixEpochMillis }} {{ __timestamp__ | unixEpochNanos }}",
		"2026-01-15 00:00:00.123456789 +0000 UTC 1768435200 1768435200123 1768435200123456789")
	f(`{{ ToUpper .task }}{{ ToLower "AB" }}{{ upper "a" }}{{ lower "B" }}{{ title "c" }}`, "BACKUPabAbC")
	f(`{{ Replace "aaaa" "a" "b" 2 }} {{ replace "a" "b" "aa" }} {{ repeat 3 "x" }}`, "bbaa bb xxx")
	f(`{{ Trim "xax" "x" }}{{ TrimLeft "xax" "x" }}{{ TrimRight "xax" "x" }}{{ TrimPrefix "xa" "x" }}{{ TrimSuffix "ax" "x" }}{{ TrimSpace " a " }}`, "aaxxaaaa")
	f(`{{ trim " a " }}{{ trimAll "$" "$5$" }}{{ trimPrefix "b" "ba" }}{{ trimSuffix "b" "ab" }}`, "a5aa")
	f(`{{ trunc 3 "abcdef" }} {{ trunc -2 "abcdef" }} {{ substr 1 3 "abcdef" }} {{ substr -1 2 "abc" }}`, "abc ef bc ab")
	f(`{{ alignLeft 3 .uni }}|{{ alignLeft 5 .uni }}|{{ alignLeft 1 .uni }}|{{ alignLeft -1 "a" }}`, "日本語|日本語  |日|a")
	f(`{{ alignRight 3 .uni }}|{{ alignRight 5 .uni }}|{{ alignRight 1 .uni }}|{{ alignRight 0 "a" }}`, "日本語|  日本語|語|")
	f(`{{ contains "ack" .task }} {{ hasPrefix "b" .task }} {{ hasSuffix "x" .task }} {{ eq .run "17" }}`, "true true false true")
	f(`{{ indent 2 "a" }}{{ nindent 2 "b" }}`, "  a\n  b")
	f(`{{ add 1 2 3 }} {{ sub 5 2 }} {{ mul 2 3 }} {{ div 7 2 }} {{ mod 7 4 }} {{ max 1 .run }} {{ min 9 .run }}`, "6 3 6 3 3 17 9")
	f(`{{ addf 1.5 2 }} {{ subf 5 2.5 }} {{ mulf 1.5 2 }} {{ divf 1 4 }} {{ maxf 1 2.5 }} {{ minf 1.5 2 }}`, "3.5 2.5 3 0.25 2.5 1.5")
	f(`{{ ceil 1.2 }} {{ floor 1.8 }} {{ round 1.256 2 }} {{ int "3.9" }} {{ int "0x1F" }} {{ float64 "2.5" }}`, "2 1 1.26 3 31 2.5")
	f(`{{ div 1 0 }}`, failed)
	f(`{{ bytes .size }} {{ duration .took }} {{ duration_seconds "250ms" }}`, "1500 63.5 0.25")
	f(`{{ bytes "big" }}`, failed)
	f(`{{ duration "long" }}`, failed)
	f(`{{ count "[0-9]" .run }} {{ regexReplaceAll "(r)un" "run" "<$1>" }} {{ regexReplaceAllLiteral "r" "run" "$0" }}`, "2 <r> $0un")
	f(`{{ count "(" "x" }}`, failed)
	f(`{{ regexReplaceAll "(" "x" "y" }}`, failed)
	f(`{{ regexReplaceAllLiteral "(" "x" "y" }}`, failed)
	f(`{{ urlencode "a b&c/é" }} {{ urldecode "a%20b+c" }}`, "a+b%26c%2F%C3%A9 a b c")
	f(`{{ urldecode "%zz" }}`, failed)
	f(`{{ "hello" | b64enc }} {{ "aGVsbG8=" | b64dec }}`, "aGVsbG8= hello")
	f(`{{ .missing | default "-" }} {{ default "-" .run }} {{ 0 | default 1 }}`, "- 17 1")
	f(`{{ range (fromJson .js).a }}<{{.}}>{{ end }}{{ fromJson "nope" }}`, "<1><2>")
	f(`{{ date "2006-01-02" (unixToTime "1768435200") }} {{ unixToTime "20468" | date "2006-01-02" }}`, "2026-01-15 2026-01-15")
	f(`{{ unixToTime "1768435200123" | unixEpochMillis }} {{ unixToTime "1768435200123456" | unixEpochNanos }} {{ unixToTime "1768435200123456789" | unixEpochNanos }}`,
		"1768435200123 1768435200123456000 1768435200123456789")
	f(`{{ unixToTime "12" }}`, failed)
	f(`{{ unixToTime "0x123" }}`, failed)
	f(`{{ toDate "2006-01-02" "2021-11-02" | unixEpoch }}`, "1635811200")
	f(`{{ toDateInZone "2006-01-02" "America/New_York" "2021-11-02" | unixEpoch }}`, "1635825600")
	f(`{{ if gt (now | unixEpoch | int) 1700000000 }}later{{ end }}`, "later")
	f(`{{ printf "%s-%d" .task 5 }} {{ len .task }} {{ index . "run" }} {{ with .run }}w{{.}}{{ end }}`, "backup-5 6 17 w17")
	f(`{{ define "t" }}<{{.}}>{{ end }}{{ template "t" .run }}{{ $x := .run }}{{ $x }}`, "<17>17")
	f(`{{.}}`, `map[app:x js:{"a":[1,2]} run:17 size:1.5KB task:backup took:1m3.5s uni:日本語]`)
	f(`{{ index .run 99 }}`, failed)
	f(`{{ repeat 1000000000 "x" }}`, failed)
	f(`{{ nindent 1000000000 "x" }}`, failed)
	f(`{{ alignLeft 1000000000 "x" }}`, failed)
	f(`{{ range 1000000000 }}xxxxxxxx{{ end }}`, failed)
	f(`{{ gt .run 5 }}`, failed)
}

// TestTemplateReadsDatesAndNumbers runs the functions on texts that are a date or a number, and on others.
func TestTemplateReadsDatesAndNumbers(t *testing.T) {
	entry := Entry{Labels: map[string]string{
		"s": "1618492542", "ms": "1618492542349", "us": "1618492542349123", "ns": "1618492542349123456",
		"frac": "1618492542.349", "at": "2021-04-15T15:15:42+02:00", "word": "soon", "short": "17",
		"big": "9223372036854775807", "dec": "010", "exp": "1.5e3", "neg": "-7",
	}}
	f := func(template, want string) {
		t.Helper()
		out, err := printOnce(t, template, entry)
		require.Equal(t, want == "", err != nil, "%s gave %s, %v", template, out, err)
		require.Equal(t, want, out, template)
	}
	for _, label := range []string{".s", ".ms", ".us", ".ns", ".frac", ".at", "(int .s)", "(int .ms)", "(int .ns)", "(float64 .frac)"} {
		f(`{{ unixEpoch `+label+` }}`, "1618492542")
		f(`{{ date "2006" `+label+` }}`, "2021")
	}
	for _, label := range []string{".s", ".ms", ".us", ".ns", ".frac"} {
		f(`{{ unixToTime `+label+` | unixEpoch }}`, "1618492542")
		f(`{{ toDate "2006-01-02" `+label+` | unixEpoch }} {{ toDateInZone "2006-01-02" "Asia/Tokyo" `+label+` | unixEpoch }}`, "1618492542 1618492542")
	}
	f(`{{ unixEpochMillis .ms }} {{ unixEpochMillis .frac }} {{ unixEpochNanos .ns }} {{ unixEpochNanos .us }}`, "1618492542349 1618492542349 1618492542349123456 1618492542349123000")
	for _, text := range []string{".word", ".short", ".missing", `""`, "nil", "true", `"12345678"`, `"1.2.3"`, `"99999999999999999999"`} {
		for _, call := range []string{`date "2006" %`, "unixEpoch %", "unixEpochMillis %", "unixEpochNanos %", `toDate "2006-01-02" %`, `toDateInZone "2006-01-02" "UTC" %`, "unixToTime %"} {
			f("{{ "+strings.ReplaceAll(call, "%", text)+" }}", "")
		}
	}
	f(`{{ toDateInZone "2006-01-02" "No/Where" "2021-07-02" }}`, "")
	f(`{{ toDate "2006-01-02" "0001-01-01" | unixEpochNanos }}`, "")

	f(`{{ int .big }} {{ int .dec }} {{ int .exp }} {{ int .neg }} {{ add .dec 1 }} {{ mulf .exp 2 }} {{ addf 0.1 0.2 }}`, "9223372036854775807 10 1500 -7 11 3000 0.3")
	for _, text := range []string{".word", ".at", `" "`, `"NaN"`, `"Inf"`, `"99%"`, "now"} {
		for _, call := range []string{"int %", "float64 %", "add 1 %", "add %", "sub % 1", "mul 2 %", "div 2 %", "mod % 2", "max 1 %", "min % 1",
			"addf 1 %", "subf % 1", "mulf 2 %", "divf 2 %", "maxf 1 %", "minf % 1", "ceil %", "floor %", "round % 1", "bytes %", "duration %", "duration_seconds %"} {
			f("{{ "+strings.ReplaceAll(call, "%", text)+" }}", "")
		}
	}
	// Missing and empty values count as 0.
	for _, text := range []string{".missing", `""`, "nil", `(fromJson "{}").missing`} {
		f(strings.ReplaceAll(`{{ int % }} {{ float64 % }} {{ add 1 % }} {{ sub % 1 }} {{ mul 2 % }} {{ mod % 2 }} {{ max 1 % }} {{ min % 1 }}`, "%", text), "0 0 1 -1 0 0 1 0")
		f(strings.ReplaceAll(`{{ addf 1.5 % }} {{ subf % 1 }} {{ mulf 2 % }} {{ divf % 2 }} {{ maxf 1 % }} {{ minf % 1 }} {{ ceil % }} {{ floor % }} {{ round % 1 }}`, "%", text), "1.5 -1 0 0 1 0 0 0 0")
		f("{{ div 2 "+text+" }}", "")
	}
	f("{{ bytes .missing }}", "")
	f("{{ duration .missing }}", "")
	for _, call := range []string{"add .big 1", "sub -2 .big", "mul .big 2", "mul -9223372036854775808 -1", `int "1e19"`, "div 1 0", "mod 1 0", "divf 1 0", `b64dec "!!!"`} {
		f("{{ "+call+" }}", "")
	}
	f(`{{ sub -1 .big }} {{ mul 3 -4 }} {{ mul 0 .big }} {{ add -5 .big }} {{ add }}`, "-9223372036854775808 -12 0 9223372036854775802 0")
	f(`{{ trunc 2 "日本語" }} {{ trunc -2 "日本語" }} {{ substr 1 2 "日本語" }} {{ substr 1 -1 "日本語" }} [{{ substr 5 9 "日本語" }}{{ substr 2 1 "日本語" }}] {{ trunc -9 "ab" }}`,
		"日本 本語 本 本語 [] ab")
}

// TestTemplatesTakeBoundedMemory runs templates that expand small data: a result that would be too long is an error,
// and is not built.
func TestTemplatesTakeBoundedMemory(t *testing.T) {
	testshort.SkipMeasurement(t)
	run := func(template string) {
		t.Helper()
		r := newTestRunner(t, template)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		out, err := r.Append(nil, nil, Entry{Line: []byte("n=7 hello")}, &Budget{})
		runtime.ReadMemStats(&after)
		require.Empty(t, out)
		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(150<<20), template)
		require.Error(t, err, template)
		require.Regexp(t, "too much text|too many steps", err.Error())
	}
	const big = "{{ $a := repeat 100000 __line__ }}"
	for _, template := range []string{
		big + `{{ Replace $a "" $a -1 }}`, big + `{{ replace "" $a $a }}`, big + `{{ regexReplaceAll "" $a $a }}`, big + `{{ regexReplaceAll "(.*)" $a "$1$1$1$1$1$1$1$1$1$1$1$1$1$1$1$1$1$1$1$1$1$1" }}`,
		big + `{{ regexReplaceAllLiteral "" $a $a }}`, big + `{{ indent 1000000 $a }}{{ nindent 1000 (replace "l" "\n" $a) }}`, `{{ printf "%1000000000d" 1 }}{{ printf "%1000000d" 1 }}{{ printf "%1000000d" 1 }}{{ printf "%1000000d" 1 }}{{ printf "%1000000d%1000000d" 1 1 }}`,
		`{{ printf "%*d%*d%*d%*d%*d%*d%*d%*d%*d%*d%*d%*d%*d%*d%*d%*d%*d%*d" 1000000 1 }}`, `{{ printf "%1000000v" (fromJson (print "[" (repeat 100000 "1,") "1]")) }}`,
		big + `{{ printf "%[1]s%[1]s%[1]s%[1]s%[1]s%[1]s%[1]s%[1]s%[1]s%[1]s%[1]s%[1]s%[1]s%[1]s%[1]s%[1]s%[1]s%[1]s%[1]s%[1]s%[1]s%[1]s" $a }}`,
		big + `{{ print $a $a $a $a $a $a }}`, big + `{{ html (js (urlquery (urlencode (b64enc (upper $a))))) $a $a }}{{ $b := title $a }}{{ $b := title $a }}{{ $b := title $a }}{{ $b := title $a }}{{ $b := title $a }}{{ $b := title $a }}{{ $b := title $a }}{{ $b := title $a }}{{ $b := title $a }}{{ $b := title $a }}{{ $b := title $a }}{{ $b := title $a }}{{ $b := title $a }}{{ $b := title $a }}{{ $b := title $a }}{{ $b := title $a }}{{ $b := title $a }}`,
		`{{ alignRight 100000000 "x" }}`, `{{ $l := repeat 500000 "Monday " }}{{ range 100 }}{{ $b := __timestamp__.Format $l }}{{ end }}`, `{{ $l := repeat 500000 "Monday " }}{{ range 100 }}{{ $b := date $l __timestamp__ }}{{ end }}`,
		`{{ $l := repeat 100000 "Monday " }}{{ range 100 }}{{ len (__timestamp__.Format $l) }}{{ end }}`, `{{ $j := print "[" (repeat 200000 "[],") "1]" }}{{ range 100 }}{{ $b := fromJson $j }}{{ end }}`,
		`{{ range 1000000000 }}{{ end }}`, `{{ define "t" }}{{ template "t" }}{{ end }}{{ template "t" }}`, `{{ define "a" }}{{ range 1000 }}{{ end }}{{ end }}{{ range 1000 }}{{ template "a" }}{{ end }}`,
		`{{ range 10000000 }}{{ __line__ }}{{ end }}`,
	} {
		run(template)
	}
}
