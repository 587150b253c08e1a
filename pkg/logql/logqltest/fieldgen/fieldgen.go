package fieldgen

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"logstore/pkg/logql/logqltest/rangegen"
	"logstore/pkg/logql/syntax"
)

// Random generates lines and queries that reveal what a column lacks: names that the stream, metadata and the line
// have, repeated and empty values, errors before and after the fields.
type Random struct{ *rand.Rand }

// Of returns one of the texts.
func (r Random) Of(list ...string) string { return list[r.IntN(len(list))] }

func (r Random) field() string {
	return r.Of("status", "path", "took", "size", "pod", "level", "user", "pod_extracted", "level_extracted", "a_b", "a", "b")
}

func (r Random) value() string {
	return r.Of("200", "500", "404", "12.5", "3ms", "1s", "4KB", "", "x", "x y", "-1", "NaN", "1e3")
}

// Line returns a line in the format of one of the parsers, or of none.
func (r Random) Line() string {
	var b strings.Builder
	switch n := r.IntN(8); {
	case n < 4:
		b.WriteString("{")
		for i := range r.IntN(6) {
			if i > 0 {
				b.WriteString(r.Of(",", ", "))
			}
			v := r.value()
			if _, err := strconv.Atoi(v); err != nil || r.IntN(2) == 0 {
				v = strconv.Quote(v)
			}
			switch r.IntN(12) {
			case 0:
				v = r.Of("null", "true", "[1,2]", `"\u00e9"`, `"broken`, "oops", `{"b":7,"c":bad}`, `{"b":[}]}`, `{"b":1"}`, `"C:\dir"`)
			case 1, 2:
				v = fmt.Sprintf(`{%q:%s}`, r.Of("b", "status", "x"), v)
			}
			fmt.Fprintf(&b, "%q:%s", r.field(), v)
		}
		b.WriteString(r.Of("}", "}", "}", "}", "}", "}", "", "} "))
	case n < 7:
		for range r.IntN(6) {
			v := r.value()
			if strings.Contains(v, " ") || r.IntN(4) == 0 {
				v = strconv.Quote(v)
			}
			b.WriteString(r.field() + "=" + v + " ")
		}
		b.WriteString(r.Of("", "", "=", `x="`, "word", `"q`))
	default:
		b.WriteString(r.Of("", "error", "GET /a 200", "plain text 500"))
	}
	return b.String()
}

func (r Random) filter() string {
	return "| " + r.field() + r.Of(`=""`, `!=""`, `="x"`, `=~"x|5.*"`, `!="200"`, " > 200", " <= 12.5", " > 2ms", " >= 1KB", " = 500") +
		r.Of("", "", "", ` or level="x"`, ` and status != 200`)
}

// Stages returns a log query.
func (r Random) Stages() string {
	q := `{app="a"}` + r.Of("", "", "", ` |= "00"`, ` != "x"`, ` |~ "[a-z]" != "y"`)
	stages := 1 + r.IntN(3)
	for range stages {
		q += " " + r.Of("| json", "| json", "| logfmt", "| logfmt", "| logfmt --strict", "| logfmt --keep-empty", `| json status, a="a.b"`, `| json path="size", x="a[0]"`,
			`| logfmt status="took", path`, "| regexp `(?P<status>[0-9]+)(?P<path>x)?`", "| pattern `<user> <path> <status>`", "| unpack")
		for range r.IntN(3) {
			q += " " + r.Of(r.filter(), r.filter(), r.filter(), `| __error__=""`, `| __error__=""`, "| drop pod", "| drop level", `| drop status="200"`, "| keep status, pod, took", "| label_format status=took", "| label_format path=pod",
				`| label_format x="{{.status}}-{{.pod}}"`, `| __error__!=""`)
		}
	}
	return q
}

// Query returns a metric query, or a log query.
func (r Random) Query() string {
	q := r.Stages()
	if r.IntN(4) == 0 {
		return q
	}
	by := " by (" + r.Of("status", "path", "pod", "level", "pod_extracted, status", "user", "a_b, path", "__error__", "app", "x", "", "took") + ")"
	if r.IntN(3) > 0 {
		return "sum" + by + " (" + rangegen.Open(r.Rand, rangegen.Sums...) + q + r.Of(" [1m]", " [150s]", " [1h]") + "))"
	}
	if field := r.Of("took", "size", "status", "level", "user", "pod", "a_b"); r.IntN(4) == 0 && !strings.Contains(by, field) {
		return "approx_count_distinct(" + field + ", " + q + r.Of(" [1m])", " [150s])", " [1h])") + by
	}
	if r.IntN(2) == 0 {
		q += " | " + r.Of("took", "size", "status") + " > 0" // which keeps only numbers
	}
	unwrapped := " | unwrap " + r.Of("took", "size", "status", "duration(took)", "bytes(size)", "level", "a_b") + r.Of("", "", ` | __error__=""`, " | took > 1", ` | status != ""`)
	name := r.Of(rangegen.Unwrapped...)
	op := rangegen.Open(r.Rand, name)
	if !syntax.RangeOpOf(name).Grouping {
		return "sum" + by + " (" + op + q + unwrapped + " [2m]))"
	}
	return op + q + unwrapped + " [2m])" + strings.ReplaceAll(by, "by ()", "by (app)")
}
