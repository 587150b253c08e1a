package refeval

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/logqltest/rangegen"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Random generates lines and queries that have much in common: few names, few values, and names that collide between
// streams, metadata and lines.
type Random struct {
	*rand.Rand
	// names are the names of fields in lines, and hot the few that the current query uses: faults hide where several
	// stages and the lines use the same label.
	names, hot []string
	// form is the format of most lines, or with pure of all.
	form string
	pure bool
	// searches is set by WithSearches.
	searches bool
}

var allNames = []string{
	"app", "env", "level", "status", "n", "took", "size", "ip", "user", "msg", "trace", "log", "req_path", "level_extracted", "env_extracted", "a_b",
}

// NewRandom returns a Random that generates the same for the same seed.
func NewRandom(seed uint64) Random {
	r := Random{Rand: rand.New(rand.NewPCG(seed, 1)), names: allNames}
	if r.IntN(4) > 0 {
		r.names = append([]string{"level", "n"}, r.pick(allNames, 2+r.IntN(4))...)
	}
	r.form, r.pure = r.of("any", "logfmt", "logfmt", "json", "json", "unpack"), r.IntN(2) == 0
	return r
}

// pick returns n of the texts.
func (r Random) pick(list []string, n int) (out []string) {
	for _, i := range r.Perm(len(list))[:n] {
		out = append(out, list[i])
	}
	return out
}

// about returns a Random for a single query.
func (r Random) about() Random {
	r.hot = r.pick(r.names, 2)
	return r
}

func (r Random) of(list ...string) string { return list[r.IntN(len(list))] }

// some returns the text once in n times, otherwise nothing.
func (r Random) some(n int, a string) string {
	if r.IntN(n) > 0 {
		return ""
	}
	return a
}

func (r Random) name() string {
	if len(r.hot) > 0 && r.IntN(3) > 0 {
		return r.of(r.hot...)
	}
	return r.of(r.names...)
}

func (r Random) value(name string) string {
	switch name {
	case "app":
		return r.of("a", "b", "api-1")
	case "env":
		return r.of("prod", "nonprod", "prod-eu", "test")
	case "detected_level":
		return r.of("error", "warn", "info", "unknown")
	case "level", "level_extracted":
		return r.of("error", "warn", "info", "WARN", "err")
	case "status":
		return r.of("200", "404", "500", "50", "5001")
	case "n":
		return r.of("1", "2", "7", "12", "70", "-4", "3.5", "x", "0.7", "0.7", "0.1", "1000000", "72059002787201137", "")
	case "took":
		return r.of("12ms", "1.5s", "2m3s", "300us", "250", "long")
	case "size":
		return r.of("5KB", "1.5MiB", "300B", "20", "big")
	case "ip":
		return r.of("10.0.0.1", "10.1.2.3", "192.168.0.9", "::1", "2001:db8::5", "10.0.0.1:80", "none")
	case "trace":
		return r.of("t1", "t2", "0af7651916cd43dd", "")
	}
	if r.searches && r.IntN(4) == 0 {
		return r.addressText()
	}
	return r.of("timeout", "three", "disk full", "ok", `say "hi"`, "a=b", "10.0.0.1 level=error", "grün", "gr\ufffdn")
}

// Entries returns lines of a few streams, sorted by time, with unique timestamps.
func (r Random) Entries(n int, begin int64, span time.Duration) []Entry {
	streams := make([]labels.Labels, 2+r.IntN(5))
	for i := range streams {
		m := map[string]string{"app": r.of("a", "b"), "i": fmt.Sprint(i)}
		for _, name := range []string{"env", "level", "status"} {
			if r.IntN(3) == 0 {
				m[name] = r.value(name)
			}
		}
		if r.searches && m["level"] != "" && i%2 == 1 {
			m["level"] = copiedLevels[m["level"]]
		}
		if r.searches && i%4 == 2 {
			m["unit"], m["level"] = "shop.service", "info"
		}
		if r.searches && r.isTimed() && i%3 == 1 {
			m["duration_unit"] = "s"
			if i > 1 {
				m["duration_field"] = "n"
			}
		}
		streams[i] = labels.FromMap(m)
	}
	out := make([]Entry, n)
	plain := r.IntN(3) == 0 // no line has metadata
	for i := range out {
		gap := int64(span) / int64(n)
		out[i] = Entry{Stream: streams[r.IntN(len(streams))], Entry: model.Entry{Timestamp: begin + int64(i)*gap + r.Int64N(gap), Line: r.line()}}
		for _, name := range []string{"level", "trace", "user"} {
			if v := r.value(name); r.IntN(5) == 0 && v != "" && !plain {
				out[i].Metadata = append(out[i].Metadata, model.Pair{Name: name, Value: v})
			}
		}
		if r.searches && i%11 == 1 && r.isTimed() {
			r.addDuration(&out[i], plain)
		}
		// Some sets have one wrapper for each stream, and some have a few wrappers among other lines.
		if number, _ := strconv.Atoi(out[i].Stream.Get("i")); r.searches && len(streams) == 6 {
			out[i].Line = wrap(out[i].Line, number)
		} else if r.searches && len(streams) == 3 && i%7 == 0 {
			out[i].Line = wrap(out[i].Line, i)
		}
		if r.searches && i%3 == 0 {
			out[i].Metadata = asArrays(out[i].Metadata)
		}
	}
	return out
}

func (r Random) line() string {
	kind := r.IntN(12)
	if r.form != "any" && (r.pure || r.IntN(10) > 0) {
		kind = map[string]int{"logfmt": 0, "json": 4, "unpack": 10}[r.form]
	}
	switch kind {
	case 0, 1, 2, 3:
		return r.logfmt()
	case 4, 5, 6, 7:
		return r.json(2)
	case 8:
		return fmt.Sprintf(`%s - - "%s /%s HTTP/1.1" %s %d`, r.value("ip"), r.of("GET", "POST"), r.of("api", "health", ""), r.value("status"), r.IntN(900))
	case 9:
		return "\x1b[31m" + r.logfmt() + "\x1b[0m \x1b]8;;file:///n=7\x1b\\" + r.value("msg") + "\x1b]8;;\a"
	case 10:
		return r.packed()
	}
	return r.of("", "{", "plain words\nof two lines", "from "+r.value("ip")+" accepted", `{"level":"error","n":`, "level=warn bad=pair=x n=7 q\"uo=t fin=1", r.value("msg"))
}

// packed returns a line in the format of promtail's pack stage.
func (r Random) packed() string {
	packed, _ := json.Marshal(map[string]string{"_entry": r.logfmt(), "level": r.value("level"), r.name(): "packed"})
	if r.IntN(8) == 0 {
		return fmt.Sprintf(`{"_entry":%s,%q:%s}`, r.oddString(), r.name(), r.oddString())
	}
	return string(packed)
}

func (r Random) logfmt() string {
	var parts []string
	for range r.IntN(6) {
		name := r.name()
		v := r.value(name)
		if r.IntN(12) == 0 {
			v = ""
		}
		if v == "" || strings.ContainsAny(v, " \"=") || r.IntN(6) == 0 {
			quoted, _ := json.Marshal(v)
			v = string(quoted)
		}
		if r.IntN(16) == 0 {
			v = r.of("/a?x=1", "YQ==", `5"`, r.oddString())
		}
		parts = append(parts, name+"="+v)
	}
	return strings.Join(append(parts, r.of("", "alone", "x-y=1", "9z=1", "", `msg="cut n=7`)), " ")
}

// oddString returns a quoted string with escapes that JSON does not have, or with half a surrogate pair.
func (r Random) oddString() string {
	return r.of(`"can\'t \"go\""`, `"C:\temp\dir"`, `"\"\x1b\\"`, `"a\\'b\'"`, `"\ud83d!"`)
}

func (r Random) json(depth int) string {
	var parts []string
	for range r.IntN(6) {
		name := r.name()
		quoted, _ := json.Marshal(r.value(name))
		v := string(quoted)
		switch r.IntN(8) {
		case 0:
			v = r.of("7", "12.5", "true", "null", "[1,{\"n\":2}]", "-0.5e3", "0.7", "12.50", "1000000", "72059002787201137")
		case 1:
			if depth > 0 {
				name, v = r.of("req", "a", "a.b", "log"), r.json(depth-1)
			}
		case 3:
			v = r.of(`""`, `""`, r.oddString())
		case 2:
			logfmt, _ := json.Marshal(r.logfmt())
			name, v = "log", string(logfmt)
		}
		parts = append(parts, fmt.Sprintf("%q:%s", name, v))
	}
	return "{" + strings.Join(parts, r.of(",", ", ")) + "}"
}

// Selector returns a stream selector. See also WithSearches.
func (r Random) Selector() string {
	selector := r.of("{app=`a`}", "{app=~`.+`}", "{app=`b`, env!=`prod`}", "{app=~`a|b`, level=~`err.*|`}", "{i=~`[0-3]`}", "{app=~`.+`}")
	if r.searches && r.IntN(2) == 0 {
		return selector + " " + r.Search()
	}
	return selector
}

// Stages returns up to n stages.
func (r Random) Stages(n int) string {
	var out, last string
	for range r.IntN(n + 1) {
		next := r.stage()
		end := last[max(0, strings.LastIndex(last, "| ")):]
		if strings.HasPrefix(next, "!") && (strings.HasPrefix(end, "| keep") || strings.HasPrefix(end, "| drop")) {
			continue // it would be parsed as a condition of the last label
		}
		out, last = out+" "+next, next
	}
	return out
}

// parser returns a stage that extracts all labels from lines, more often one that fits their format.
func (r Random) parser() string {
	form := r.of("logfmt", "json", r.form, r.form, r.form)
	if form == "logfmt" {
		form += r.some(5, " --strict") + r.some(5, " --keep-empty")
	}
	return "| " + strings.Replace(form, "any", "json", 1)
}

func (r Random) stage() string {
	switch r.IntN(25) {
	case 22, 23, 24: // common queries, and some that an optimization may get wrong
		// If all lines are objects, there are no errors, so parsers may stop early.
		return r.some(2, "|~ `^[{].*[}]$` ") + r.of("| json | label_format level=`{{ .level | upper }}` | level=`WARN`", "| logfmt | label_format level=`{{ .level | upper }}` | level=~`ERR.*`",
			"| json | drop level | line_format `{{.log}}` | logfmt | level=`error`", "| json log, level | drop level | line_format `{{.log}}` | logfmt",
			"| logfmt | label_format lvl=level | lvl!=`` | json", "| json | keep log, n | line_format `{{.log}}` | logfmt | n > 1", "| decolorize |= `n=7`",
			"| unpack | logfmt", "| logfmt | label_format n=`7` | n > 5", "| json | drop n | logfmt | n > 5",
			"| json | label_format x=msg | keep x, app", "| line_format `{{.app}}` |= `a`", "| line_format `{{.level}} {{.app}}` !~ `error`", "| json | label_format x=msg")
	case 0, 1, 2, 3, 4, 5:
		return r.parser()
	case 6:
		return r.of("| json n=`n`, x=`req.path`", "| json first=`a[0]`, level", "| json log", "| json y=`a.b`, z=`[\"a.b\"].n`",
			"| logfmt level, lvl=`level`", "| logfmt n", "| logfmt --strict x=`msg`")
	case 21:
		return "| unpack" + r.some(2, " "+r.lineFilter())
	case 7:
		return r.of("| pattern `<ip> - - \"<method> <_>\" <status> <n>`", "| pattern `<_>level=<level> <_>`", "| regexp `(?P<status>[0-9]{3})`",
			"| regexp `(?P<level>err|warn)(?P<rest>.*)`", "| unpack")
	case 8:
		return "| decolorize"
	case 9, 10, 11, 12:
		return r.lineFilter()
	case 13, 14, 15, 16:
		return "| " + r.labelFilter(2)
	case 17:
		return r.of("| line_format `"+r.calculation(r.name())+"`", "| line_format `{{ (fromJson __line__).n }} {{.n}}`", "| line_format `{{."+r.name()+"}}`", "| line_format `level={{.level}} n={{.n}} {{__line__}}`", "| line_format `{{ __line__ | upper }}`", "| line_format `{{ .took | duration }}`",
			"| line_format `{\"n\":\"{{.n}}\",\"level\":\"{{.env}}\"}`") + r.some(3, " "+r.lineFilter())
	case 18:
		name := r.name()
		return r.of("| label_format "+name+"=`{{."+r.name()+"}}`", "| label_format x="+name, "| label_format "+name+"=`{{ ."+name+" | upper }}`", "| label_format "+name+"=x, y=`{{.x}}{{.n}}`",
			"| label_format "+name+"=`fixed`", "| label_format "+name+"=`{{.nothing}}`", "| label_format lvl="+name+", z=`{{.lvl}}`", "| label_format "+name+"=`{{ .took | duration }}`",
			"| label_format "+name+"=`"+r.calculation(name)+"`", "| label_format n=`"+r.calculation("n")+"`") + r.again(name)
	case 19:
		name := r.name()
		return "| drop " + r.of(name, r.name()+", "+name, name+"=`"+r.value(name)+"`", "env=~`prod.*`", "__error__", "__error__", "__error_details__") + r.again(name)
	case 20:
		name := r.name()
		return "| keep " + r.of(r.name()+", "+r.name(), "app, n, level", name+"=`"+r.value(name)+"`, n, app", "log, n") + r.again(name)
	}
	return "| __error__=``"
}

// calculation returns a template that calculates with a label, which may be missing, empty or not a number.
func (r Random) calculation(name string) string {
	return strings.ReplaceAll(r.of("{{ add .% 1 }}", "{{ sub .% .n }}", "{{ mul 2 .% }}", "{{ int .% }} ms", "{{ addf .% 0.2 }}", "{{ subf .n .% }}", "{{ mulf .% 1e6 }}",
		"{{ ceil .% }}", "{{ floor .% }}", "{{ mulf .% 1.5 | ceil }}", "{{ .size | bytes }}", "{{ add (fromJson __line__).n 1 }}"), "%", name)
}

// again returns stages that use a label once more, or none.
func (r Random) again(name string) string {
	return r.of("", "", " | "+r.valueFilter(name), " | logfmt | "+r.valueFilter(name), " | json")
}

func (r Random) text() string {
	return r.of("error", "level=error", "three", "10.0.0.1", "n=7", "\"level\":\"err", "warn", "prod", "\x1b[31m", "disk full", "GET", "zzz", "", "7", "2")
}

func (r Random) lineFilter() string {
	op := r.of("|=", "|=", "!=", "|~", "!~", "|>", "!>")
	one := func() string {
		switch op {
		case "|=", "!=":
			if r.IntN(4) == 0 {
				return "ip(`" + r.of("10.0.0.0/8", "192.168.0.0/16", "10.0.0.1", "10.0.0.1-10.1.9.9", "::1", "2001:db8::/32") + "`)"
			}
			return "`" + r.text() + "`"
		case "|~", "!~":
			return "`" + r.of("err|warn", "(?i)ERROR", "level=\\w+", "^{", "n=[0-9]$", "10\\.\\d+", "words.of", "", ".*", "three", "level=(error|[a-z]+)", "(disk full|[0-9])$", "(error)?.n=") + "`"
		}
		return "`" + r.of("<_>level=<_>", "<_>error<_>", "level=<_> n=<_>", "<_> accepted", "{<_>}", "<_>") + "`"
	}
	text := op + " " + one()
	for range max(0, r.IntN(5)-2) {
		text += " or " + one()
	}
	return text
}

func (r Random) labelFilter(depth int) string {
	if depth > 0 && r.IntN(4) == 0 {
		return "(" + r.labelFilter(depth-1) + r.of(" and ", " or ", ", ") + r.labelFilter(depth-1) + ")"
	}
	switch r.IntN(7) {
	case 0:
		return "n " + r.of(">", "<", ">=", "<=", "==", "!=") + " " + r.of("1", "7", "12", "0.5", "0.7", "1_000", "1_000_000")
	case 1:
		return "took " + r.of(">", "<", "!=", "==") + " " + r.of("1s", "12ms", "2m")
	case 2:
		return "size " + r.of(">", "<=", "==") + " " + r.of("5KB", "1MB", "300B")
	case 3:
		return r.of("ip", "ip", "msg") + r.of("=", "!=") + "ip(`" + r.of("10.0.0.0/8", "192.168.0.9", "::1") + "`)"
	}
	return r.valueFilter(r.name())
}

func (r Random) valueFilter(name string) string {
	if r.IntN(12) == 0 {
		return name + "_extracted" + r.of("=", "!=") + "`" + r.value(name) + "`"
	}
	if r.IntN(3) == 0 {
		return name + r.of("=~", "!~") + "`" + r.of("prod.*", "err", "5..", "err.*|warn", ".+", ".*", "", "(?i)warn", ".*prod") + "`"
	}
	return name + r.of("=", "!=") + "`" + r.of(r.value(name), "") + "`"
}

// LogQuery returns a log query.
func (r Random) LogQuery() string {
	r = r.about()
	return r.Selector() + r.Stages(1+r.IntN(6))
}

func (r Random) grouping() string {
	return r.of(" by ", " by ", " without ") + "(" + r.of(r.name(), "level", "n", "x") + r.of("", ", app", ", "+r.name()) + ")"
}

// mayFail matches stages that may leave errors.
var mayFail = regexp.MustCompile("json|unpack|strict|duration|[=<>] *[0-9]")

func (r Random) rangeQuery() string {
	if r.IntN(5) == 0 { // so simple that blocks need not be read
		return rangegen.Open(r.Rand, rangegen.Sums...) + r.Selector() + r.of("", " "+r.lineFilter(), " | "+r.valueFilter(r.name()), " | label_format x="+r.name(), " | keep "+r.name()) + " [" + r.of("5m", "10m", "1m") + "])"
	}
	window := "[" + r.of("30s", "1m", "90s", "3m", "5m", "5m", "10m", "17s") + "]" + r.some(5, " offset "+r.of("20s", "1m", "-30s"))
	stages := r.Stages(r.IntN(7))
	errors := r.some(5, " | __error__=``") // it prevents optimizations of the engine
	if !r.pure && mayFail.MatchString(stages) {
		const wanted = " | __error__!=`` | drop __error_details__" // The details have no defined text.
		errors = r.of(" | __error__=``", " | __error__=``", wanted, "")
	}
	if r.IntN(2) == 0 {
		return rangegen.Open(r.Rand, rangegen.OfLines...) + r.Selector() + stages + errors + " " + window + ")"
	}
	unwrap := " | unwrap " + r.of("n", strings.NewReplacer("took", "duration(took)", "size", "bytes(size)").Replace(r.of(r.names...)), "duration_seconds(took)", "n")
	unwrap += strings.TrimSuffix(errors, " | drop __error_details__")
	in := r.Selector() + r.of(" "+r.parser(), " "+r.parser(), stages+" "+r.parser(), "") + r.some(2, stages) + unwrap + " " + window + ")"
	name := r.of(rangegen.Unwrapped...)
	if syntax.RangeOpOf(name).Grouping {
		in += r.some(2, r.grouping())
	}
	return rangegen.Open(r.Rand, name) + in
}

// threshold returns a comparison with a value that samples have, as in alerts. It compares exact sums and averages
// only, whose last digit is defined. A sum of sums is added in one step and would have another one.
func (r Random) threshold() string {
	v := r.of("0.7", "0.7", "0.1", "3.5")
	in := r.of("sum", "avg", "avg", "min", "max", "last") + "_over_time(" + r.Selector() + " " + r.parser() + r.some(2, " | n=`"+v+"`") + " | unwrap n | __error__=`` [" + r.of("1m", "5m", "10m") + "])"
	if r.IntN(2) == 0 {
		in = r.of("avg", "avg", "min", "max") + r.some(2, r.grouping()) + " (" + in + ")"
	}
	return in + r.of(" >= ", " == ", " <= ", " > ") + r.of(v, v, "2.1", "7", "1_000_000")
}

// MetricQuery returns a metric query of some depth.
func (r Random) MetricQuery(depth int) string {
	if r = r.about(); r.IntN(12) == 0 {
		return r.threshold()
	}
	return r.withFunctions(r.metricQuery(depth))
}

func (r Random) metricQuery(depth int) string {
	if depth == 0 {
		switch r.IntN(6) {
		case 0, 1, 2:
			return r.rangeQuery()
		case 3: // streams that end in one series must not count twice
			return r.of("count", "max", "sum") + " (" + r.rangeQuery() + ")"
		}
		return "sum by (" + r.name() + r.some(2, ", "+r.name()) + ") (" + r.rangeQuery() + ")" // which leaves most of the line unread
	}
	in := r.metricQuery(depth - 1)
	if strings.Contains(in, "std") {
		return in // a deviation of zero may come out as almost zero, which a division amplifies
	}
	// No number is compared with one that may differ only in its last digits.
	switch r.IntN(10) {
	case 0, 1, 2, 3:
		return r.of("sum", "sum", "avg", "min", "max", "count", "stddev", "stdvar") + r.some(1+r.IntN(2), r.grouping()) + " (" + in + ")"
	case 4:
		return "label_replace(" + in + ", `x`, `$1!`, `" + r.name() + "`, `(.).*`)"
	case 5:
		return "(" + in + ") " + r.of("+ 2", "- 0.5", "* 3", "/ 7", "^ 2", "> 1.2345", "<= 0.7654", "== bool 0.1234", "> bool 2.3456", "+ vector(3)")
	case 6:
		return "(" + in + ") " + r.of("+", "/", "*", "and", "or", "unless") + r.of("", " on(app)", " ignoring(level)") + " (" + r.metricQuery(depth-1) + ")"
	case 7:
		return "(" + in + ") " + r.of("> ", "< bool ") + r.of("", "on(app) ", "ignoring(level) ") + "(" + r.metricQuery(depth-1) + " * 1.0001)"
	case 8:
		by := r.of("app", "env", "level")
		return "sum by (" + by + ", " + r.name() + ") (" + in + ") / on (" + by + ") group_left sum by (" + by + ") (" + r.metricQuery(depth-1) + ")"
	case 9: // the share of each in the total, which reads the same lines twice
		in = r.rangeQuery()
		return "sum by (" + r.name() + ") (" + in + ") / on () group_left sum (" + in + ")"
	}
	return in
}

// Ranked returns a metric query that keeps the largest or the smallest values.
func (r Random) Ranked() string {
	r = r.about()
	return r.of("topk", "bottomk") + r.some(2, r.grouping()) + "(" + r.of("1", "2", "5") + ", " + r.metricQuery(r.IntN(3)) + ")"
}
