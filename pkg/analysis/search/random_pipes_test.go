package search

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// analyst draws pipes, and computes their results from the records of the lines that the same search lists.
type analyst struct {
	*shop
	*store
	first int64
	// logQL, unless it is empty, selects the lines. The records then have the labels of its stages, and conditions has
	// the meaning of each search that was drawn.
	logQL      string
	conditions map[string]func(*record) bool
	// written, unless it is empty, is a search that continues with the stages of logQL, and perhaps with a where.
	written string
	where   func(*record) bool
}

func (a *analyst) terms() string {
	text, holds := a.search(a.IntN(2))
	if a.logQL != "" {
		a.conditions[text] = holds
	}
	return choose(a.IntN(3) == 0 || strings.Contains(text, "--"), "*", text)
}

// lines returns what stands before the pipes.
func (a *analyst) lines() string { return cmp.Or(a.written, a.logQL, a.terms()) }

// withStages returns an analyst of a log query or a search with random stages.
func (a *analyst) withStages() *analyst {
	staged := *a
	staged.conditions = map[string]func(*record) bool{}
	staged.shop = &shop{Rand: a.Rand}
	for _, r := range a.records {
		staged.records = append(staged.records, &record{r.texts, maps.Clone(r.values), maps.Clone(r.numbers)})
	}
	terms := a.terms()
	head := a.translate(terms).LogQL
	staged.logQL = head + a.pick(` |> "<_>"`, ` |= ""`) + ` != "| stats )"`
	for _, stage := range []struct{ text, service, label, from string }{
		{text: "| json"},
		{text: a.pick("| http_status >= 404", `| __error__!=""`, "|= `a`", "| limit != `1`")},
		{text: a.pick("| drop user, env", "| keep env", "# | top a\n| decolorize")},
		{"| regexp `trace_id=(?P<user>\\w+)`", "python", "user", "trace_id"},
		{"| regexp `\" (?P<took_ms>\\d+) 612`", "nginx", "took_ms", "status"},
		{"| label_format status=`{{field \"items.stock.qty\"}}`", "orders", "status", "items.stock.qty"},
		{text: `| line_format "user=zed took=1s timeout"`},
	} {
		if a.IntN(3) > 0 {
			continue
		}
		staged.logQL += " " + stage.text
		for _, r := range staged.records {
			numbers := r.numbers[stage.from]
			if r.values["service"][0] == stage.service && r.values[stage.from] != nil {
				r.values[stage.label], r.numbers[stage.label] = r.values[stage.from][:1], numbers[:min(1, len(numbers))]
			}
		}
	}
	if a.IntN(3) > 0 {
		staged.written = a.pick(terms, terms, head) + strings.TrimPrefix(staged.logQL, head)
	}
	if condition := staged.terms(); staged.written != "" && condition != "*" {
		staged.written += " | where " + condition + a.pick("", " | decolorize", ` |~ "."`)
		staged.where = staged.conditions[condition]
	}
	return &staged
}

// listed returns the numbers of the records that a search without pipes lists, the newest first.
func (a *analyst) listed(text string) []int {
	if text == a.written && text != a.logQL {
		fails := func(i int) bool { return a.where != nil && !a.where(a.records[i]) }
		return slices.DeleteFunc(a.listed(a.logQL), fails)
	}
	p := difftest.Params{Text: a.translate(text).LogQL, Start: a.interval.Start, End: a.interval.End, Limit: 5000}
	numbers := a.numbersOf(a.run(p).Value.(engine.Streams))
	slices.SortFunc(numbers, func(x, y int) int { return y - x })
	return numbers
}

func (a *analyst) numbersOf(streams engine.Streams) []int {
	numbers := []int{}
	for _, s := range streams {
		for _, e := range s.Entries {
			numbers = append(numbers, int((e.Timestamp-a.first)/int64(time.Second)))
		}
	}
	return numbers
}

func (a *analyst) value(i int, field string) string {
	if length, ok := strings.CutPrefix(field, "_time:"); ok {
		return startOfInterval(time.Unix(int64(i), a.first).In(a.zone.named), length).Format(time.RFC3339)
	}
	return cmp.Or(a.records[i].values[choose(field == "route", "path", field)]...)
}

func (a *analyst) numericField() string {
	return a.pick("duration", "duration", "took", "took_ms", "status", "items.stock.qty")
}

// numbers returns the first number of a field in each of some records, in ascending order.
func (a *analyst) numbers(lines []int, field string) (out []float64) {
	for _, i := range lines {
		if all := a.records[i].numbers[field]; all != nil && (field == "duration" || field == "took") {
			out = append(out, float64(all[0])/1000)
		} else if all != nil {
			out = append(out, float64(all[0]))
		}
	}
	slices.Sort(out)
	return out
}

// refused is the figure of an aggregate over lines that have several numbers in an array.
const refused = -math.MaxFloat64

func (a *analyst) hasArray(lines []int, field string) bool {
	return slices.ContainsFunc(lines, func(i int) bool { return len(a.records[i].numbers[field]) > 1 })
}

func (a *analyst) column() (string, func(lines []int) float64) {
	field, condition := a.numericField(), a.terms()
	matches := a.listed(condition)
	if a.logQL != "" && condition != "*" {
		matches = slices.DeleteFunc(a.listed("*"), func(i int) bool { return !a.conditions[condition](a.records[i]) })
	}
	matching := func(lines []int) []int {
		return slices.DeleteFunc(slices.Clone(lines), func(i int) bool { return !slices.Contains(matches, i) })
	}
	name := a.pick("count", "share", "count_uniq", "first_seen", "last_seen",
		"sum", "avg", "min", "max", "median", "p95")
	argument, ok := map[string]string{
		"count": "", "first_seen": "", "last_seen": "", "count_uniq": "user", "share": condition,
	}[name]
	text := name + "(" + choose(ok, argument, field) + ")"
	if name != "share" && condition != "*" {
		text += " if (" + condition + ")"
	}

	return text, func(all []int) float64 {
		lines := matching(all)
		values := a.numbers(lines, field)
		users, sum := map[string]bool{"": true}, 0.0
		for _, i := range lines {
			users[a.value(i, "user")] = true
		}
		for _, v := range values {
			sum += v
		}
		switch {
		case name == "count":
			return float64(len(lines))
		case name == "share":
			return float64(len(lines)) / float64(len(all))
		case name == "count_uniq":
			return float64(len(users) - 1)
		case name == "first_seen" && len(lines) > 0:
			return float64(a.first/1e9) + float64(slices.Min(lines))
		case name == "last_seen" && len(lines) > 0:
			return float64(a.first/1e9) + float64(slices.Max(lines))
		case len(values) == 0:
			return math.NaN()
		case a.hasArray(lines, field):
			return refused
		case name == "sum":
			return sum
		case name == "avg":
			return sum / float64(len(values))
		}
		rank, part := math.Modf(map[string]float64{"max": 1, "median": 0.5, "p95": 0.95}[name] * float64(len(values)-1))
		return values[int(rank)]*(1-part) + values[min(int(rank)+1, len(values)-1)]*part
	}
}

func (a *analyst) checkStats() {
	fields := []string{"user", "env", "service", "level", "route", "http.status", "items.sku", "status"}
	a.Shuffle(len(fields), func(i, k int) { fields[i], fields[k] = fields[k], fields[i] })
	by, terms := fields[:a.IntN(3)], a.lines()
	timed := a.IntN(2) == 0
	if timed {
		by = slices.Insert(by, a.IntN(len(by)+1), "_time:"+a.pick("10s", "1m", "2m", "1h", "1d"))
	}
	groups := map[string][]int{}
	if len(by) == 0 {
		groups[""] = nil
	}
	lines := a.listed(terms)
	for _, i := range lines {
		key := ""
		for _, field := range by {
			key += a.value(i, field) + "\x00"
		}
		groups[key] = append(groups[key], i)
	}
	keys := slices.Sorted(maps.Keys(groups))

	var columns []string
	var figures []func([]int) float64
	for i := range 1 + a.IntN(3) {
		text, figure := a.column()
		columns, figures = append(columns, fmt.Sprint(text, " as c", i)), append(figures, figure)
	}
	steps := ""
	if least := a.IntN(5); a.IntN(2) == 0 {
		columns, steps = append(columns, "count"), fmt.Sprintf(" | where count>=%d | sort count desc | limit 7", least)
		keys = slices.DeleteFunc(keys, func(key string) bool { return len(groups[key]) < least })
		slices.SortStableFunc(keys, func(x, y string) int { return len(groups[y]) - len(groups[x]) })
		keys = keys[:min(len(keys), 7)]
	}
	text := terms + " | stats " + strings.Join(columns, ", ") + choose(len(by) > 0, " by "+strings.Join(by, ","), "")

	if slices.ContainsFunc(figures, func(figure func([]int) float64) bool { return figure(lines) == refused }) {
		_, _, err := a.piped(a.querier, text+steps)
		require.ErrorContains(a.t, err, "cannot aggregate", text)
		return
	}
	got := a.table(text + steps)
	require.Len(a.t, got.Rows, len(keys), text)
	for k, row := range got.Rows {
		require.Equal(a.t, strings.Split(keys[k], "\x00")[:len(by)], row.Group, text)
		for i, figure := range figures {
			require.InDelta(a.t, figure(groups[keys[k]]), row.Figures[i], 1e-6, "%s: c%d of %q", text, i, row.Group)
		}
	}
	for i := 0; i < len(figures) && !timed; i++ {
		series := a.byLogQL(&got, len(by)+i)
		for _, row := range got.Rows {
			if v, ok := series[strings.Join(row.Group, "\x00")]; ok || row.Figures[i] > 0 {
				require.InDelta(a.t, row.Figures[i], v, 1e-6, got.Columns[len(by)+i].LogQL)
			}
		}
	}
}

// byLogQL runs the LogQL of a column, and returns its values by their groups.
func (a *analyst) byLogQL(table *Result, column int) map[string]float64 {
	unlimited := *a.store
	unlimited.ctx = querier.WithInternalQueries(a.ctx, "")
	last, values := a.interval.End-1, map[string]float64{}
	res := unlimited.run(difftest.Params{Text: table.Columns[column].LogQL, Start: last, End: last, Instant: true})
	for _, s := range res.Value.(engine.Vector) {
		var group []string
		for _, c := range table.Columns {
			if c.Label != "" {
				group = append(group, s.Labels.Get(c.Label))
			}
		}
		values[strings.Join(group, "\x00")] = s.Points[0].V
	}
	return values
}

func (a *analyst) checkLines() {
	if a.written != "" && a.written != a.logQL {
		require.Equal(a.t, a.listed(a.written), a.numbersOf(a.table(a.written).Lines), a.written)
	}
}

func (a *analyst) checkHistogram() {
	terms, field := a.lines(), a.numericField()
	if a.hasArray(a.listed(terms), field) {
		_, _, err := a.piped(a.querier, terms+" | histogram "+field)
		require.ErrorContains(a.t, err, "cannot aggregate", terms)
		return
	}
	got := a.table(terms + " | histogram " + field)
	requireHistogram(a.t, a.numbers(a.listed(terms), field), got.Rows)
	if len(got.Rows) == 0 {
		return
	}
	series := a.byLogQL(&got, 2)
	for _, row := range got.Rows {
		require.Equal(a.t, row.Figures[2], series[strconv.FormatFloat(row.Figures[0], 'f', -1, 64)])
	}
}

func (a *analyst) checkSort() {
	terms, field, order, n := a.lines(), a.numericField(), a.pick("asc", "desc"), 1+a.IntN(20)
	want := slices.DeleteFunc(a.listed(terms), func(i int) bool { return a.records[i].numbers[field] == nil })
	slices.SortStableFunc(want, func(x, y int) int {
		sign := map[string]int{"asc": 1, "desc": -1}[order]
		return sign * (a.records[x].numbers[field][0] - a.records[y].numbers[field][0])
	})
	text := fmt.Sprintf("%s | sort %s %s | limit %d", terms, field, order, n)
	require.Equal(a.t, want[:min(n, len(want))], a.numbersOf(a.table(text).Lines), text)
}

func (a *analyst) checkFields() {
	terms, want := a.lines(), []Row{}
	for _, i := range a.listed(terms) {
		at := time.Unix(int64(i), a.first).In(a.zone.named).Format(time.RFC3339)
		want = append(want, Row{Group: []string{a.value(i, "user"), at, a.value(i, "status")}})
	}
	require.Equal(a.t, want, a.table(terms+" | fields user, _time, status").Rows, terms)
}

func (a *analyst) checkSubsearch(of *analyst) {
	outer, inner, not := a.terms(), of.lines(), a.pick("", "", "-")
	field := a.pick("user", "items.sku", "tags", "took_ms", "trace_id", "env", "service", "http.status")
	lines := a.listed(inner)
	if a.IntN(2) == 0 {
		inner, lines = inner+" | limit 3", lines[:min(3, len(lines))]
	}
	found := map[string]bool{}
	for _, i := range lines {
		for _, value := range of.records[i].values[field] {
			found[value] = true
		}
	}
	isFound := hasValue(field, func(value string) bool { return found[value] })
	want := slices.DeleteFunc(a.listed(outer), func(i int) bool { return isFound(a.records[i]) == (not != "") })

	text := fmt.Sprintf("%s %s%s:in(%s | fields %[3]s)", outer, not, field, inner)
	require.Equal(a.t, want, a.numbersOf(a.table(text).Lines), text)
	require.EqualValues(a.t, len(want), a.table(text + " | stats count()").Rows[0].Figures[0], text)
}

// Both bounds of each time range lie on a line, and most tables have more groups than max_query_series. The store
// with columns also caches results.
func TestPipesAgainstPlainComputation(t *testing.T) {
	testshort.Skip(t)
	lim := limits.DefaultLimits()
	lim.MaxQuerySeries = 3
	for name, opts := range storages {
		t.Run(name, func(t *testing.T) {
			a := &analyst{
				shop:  &shop{Rand: rand.New(rand.NewPCG(seed(), uint64(len(name)+opts.BlockEntries)))},
				store: newLimitedStore(t, opts, lim),
			}
			if opts.Described == inBucket.Described {
				var results *countingCache
				a.store, results = newCachingStore(t, opts, lim)
				defer func() { require.Positive(t, results.hits.Load()) }()
			}
			a.interval.Start -= int64(65 * time.Minute) // The lines cross midnight in Los Angeles.
			a.first = a.interval.Start + int64(time.Second)
			for range 600 {
				a.write(a.store)
			}
			for range 40 {
				a.interval = model.Interval{
					Start: a.first + a.Int64N(200)*1e9 + a.Int64N(2),
					End:   a.first + (400+a.Int64N(250))*1e9 + a.Int64N(2),
				}
				a.zone, _ = ParseZone(a.pick("UTC", "America/Los_Angeles", "Asia/Kathmandu"))
				for _, of := range []*analyst{a, a.withStages()} {
					of.checkLines()
					of.checkStats()
					of.checkStats()
					of.checkHistogram()
					of.checkSort()
					of.checkFields()
					a.checkSubsearch(of)
				}
			}
		})
	}
}
