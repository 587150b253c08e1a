package fieldgen

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/logqltest/rangegen"
	"logstore/pkg/model"
)

// Numbers generates lines whose fields n and m are nearly always numbers of one kind, and queries that compare and
// unwrap them. The numbers drift with time, so the bounds of many blocks decide a comparison.
type Numbers struct {
	Random
	// Malformed is set if some lines are objects with an error. The reference evaluator does not know which fields a
	// parser finds there, because that depends on the objects that it skips.
	Malformed bool
	// unit follows each number, and conversion is the unwrap that reads it.
	unit       string
	conversion string
	decimals   int
	parser     string
	// spread is the number of values that a line may have, and oneIn says how rare odd lines are.
	spread int
	oneIn  int
}

// NewNumbers returns a Numbers that generates the same for the same seed.
func NewNumbers(seed uint64) *Numbers {
	n := &Numbers{Random: Random{rand.New(rand.NewPCG(seed, 4))}, conversion: "%s"}
	switch n.IntN(5) {
	case 0:
		n.unit, n.conversion = "ms", "duration(%s)"
	case 1:
		n.unit, n.conversion = "KB", "bytes(%s)"
	}
	n.decimals = []int{0, 0, 1, 4}[n.IntN(4)]
	n.parser = n.Of("json", "json", "logfmt")
	n.spread = []int{1, 4, 40}[n.IntN(3)]
	n.oneIn = []int{30, 200, 2000}[n.IntN(3)]
	n.Malformed = n.IntN(4) == 0
	return n
}

func (n *Numbers) rarely() bool { return n.IntN(n.oneIn) == 0 }

// Streams returns label sets that the selector {app="a"} matches.
func (n *Numbers) Streams() []labels.Labels {
	streams := []labels.Labels{labels.FromStrings("app", "a", "pod", "1")}
	if n.IntN(3) == 0 {
		streams = append(streams, labels.FromStrings("app", "a", n.Of("pod", "n"), "20"+n.unit))
	}
	return streams
}

// value returns a value of the entry with a position.
func (n *Numbers) value(position int) string {
	if n.rarely() {
		return n.Of("NaN", "NaN", "+Inf", "-", "", "1e2", "+5", "007", "-3", "-3s", "1m30s", "0", "2MiB")
	}
	v := float64(position/8 + n.IntN(n.spread))
	if n.decimals > 0 && n.IntN(4) > 0 {
		v += n.Float64()
	}
	return strconv.FormatFloat(v, 'f', n.decimals, 64) + n.unit
}

// Entry returns the entry with a position from 0 to a few hundred.
func (n *Numbers) Entry(position int, timestamp int64) model.Entry {
	e := model.Entry{Timestamp: timestamp}
	if n.rarely() {
		e.Metadata = []model.Pair{{Name: n.Of("n", "user"), Value: "900" + n.unit}}
	}
	format, fields := "%s=%s", []string{}
	if n.parser == "json" {
		format = "%q:%q"
	}
	for _, name := range []string{"n", "m"} {
		if n.IntN(8) > 0 && position/50%4 != 3 {
			fields = append(fields, fmt.Sprintf(format, name, n.value(position)))
		}
	}
	fields = append(fields, fmt.Sprintf(format, "tag", n.Of("red", "blue")))
	if e.Line = strings.Join(fields, " "); n.parser == "json" {
		e.Line = "{" + strings.Join(fields, ",") + "}"
	}
	if n.rarely() {
		e.Line = n.Of("no fields", "n=800", `{"n":700}`, `{"n":"","n":500}`, `{"n":{"x":400}}`,
			`{"n_extracted":300}`, `[200]`, `{" n":100}`)
	}
	if n.Malformed && n.IntN(40) == 0 {
		e.Line = n.Of(`{"n":600,"m":}`, `{"a":{"b" 1},"n":650}`)
	}
	return e
}

// comparison returns a label filter without its bar.
func (n *Numbers) comparison() string {
	name := n.Of("n", "n", "n", "n", "m")
	switch n.IntN(12) {
	case 0:
		return n.comparison() + n.Of(" and ", " or ") + n.comparison()
	case 1:
		return name + n.Of(`!=""`, `!=""`, `=""`, `="7"`, `!="7"`)
	}
	unit := n.unit
	if n.IntN(8) == 0 {
		unit = n.Of("", "B", "ms")
	}
	return fmt.Sprint(name, n.Of(" > ", " >= ", " < ", " <= ", " == ", " != "), n.IntN(45), unit)
}

// usualQuery returns a query that needs only the field n, as those of dashboards do.
func (n *Numbers) usualQuery() string {
	q := `{app="a"} | ` + n.parser + n.Of(` | n!=""`, " | n >= 0"+n.unit, " | n < 40"+n.unit, " | n != 2"+n.unit)
	if n.IntN(3) == 0 {
		return "sum(count_over_time(" + q + " [1h]))"
	}
	return n.Of("max", "min") + "_over_time(" + q + " | unwrap " + fmt.Sprintf(n.conversion, "n") + " [1h]) by (app)"
}

// Query returns a log query or a metric query.
func (n *Numbers) Query() string {
	if n.IntN(4) == 0 {
		return n.usualQuery()
	}
	q := `{app="a"} | ` + n.parser + n.Of("", "", "", "", "", "", " n, m", ` n="m", m="n"`, " | json | logfmt")
	if n.IntN(10) == 0 {
		q += n.Of(" | drop n", " | label_format n=m", " | drop __error__, __error_details__", ` | tag="red"`)
	}
	if n.IntN(4) > 0 {
		q += " | " + n.comparison()
	}
	by := n.Of("by (app)", "by (app)", "by (pod)", "by ()", "by ()", "by (tag)", "by (n)", "by (__error__)")
	end := n.Of("", ` | __error__=""`) + n.Of(" [1m])", " [1h])", " [1h])")
	switch n.IntN(8) {
	case 0:
		return q + n.Of("", " | line_format `{{.m}}`")
	case 1, 2, 3:
		return "sum " + by + " (" + rangegen.Open(n.Rand, rangegen.Sums...) + q + end + ")"
	}
	q += " | unwrap " + fmt.Sprintf(n.Of(n.conversion, n.conversion, n.conversion, "bytes(%s)"), "n")
	if n.IntN(8) == 0 {
		q += " | " + n.comparison()
	}
	return n.Of("max", "max", "min", "min", "avg") + "_over_time(" + q + end + " " + by
}
