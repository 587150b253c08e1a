package search

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// piped runs a search with pipes, and returns its notes and warnings as one text.
func (s *store) piped(q Runner, text string) (out Result, said string, err error) {
	t, err := Parse(text)
	if err != nil {
		return out, "", err
	}
	ctx, warnings := querier.WithWarnings(s.ctx)
	advice := t.NewAdvice()
	if t, err = t.In(s.zone).Resolve(ctx, q, s.interval, advice); err == nil {
		out, err = t.Run(ctx, q, Request{Interval: s.interval, Direction: model.Backward}, advice)
	}
	return out, strings.Join(append(advice.Notes, warnings.List()...), "\n"), err
}

func (s *store) table(text string) Result {
	s.t.Helper()
	out, _, err := s.piped(s.querier, text)
	require.NoError(s.t, err, text)
	return out
}

// cells returns the names, units and rows of a table as one text.
func (s *store) cells(text string) string {
	s.t.Helper()
	table := s.table(text)
	var names []string
	for _, c := range table.Columns {
		names = append(names, strings.TrimSuffix(c.Name+"/"+c.Unit, "/"))
	}
	rows, err := json.Marshal(table.Rows)
	require.NoError(s.t, err)
	return strings.Join(names, ",") + " " + strings.NewReplacer(`\u003c`, "<", `\u003e`, ">").Replace(string(rows))
}

// altered is a querier whose results a test sees or changes.
type altered struct {
	*querier.Querier
	alter func(engine.Request, *engine.Result)
}

func (q altered) Query(ctx context.Context, req engine.Request) (engine.Result, error) {
	res, err := q.Querier.Query(ctx, req)
	q.alter(req, &res)
	return res, err
}

func payments(t testing.TB, lim limits.Limits) *store {
	s := newLimitedStore(t, inBucket, lim)
	for _, line := range []string{
		`level=info user=ann n=9 took=250ms size=1KB wait_ms=5 mixed=1s`,
		`level=error user=ann n=10 took=1.5s size=2KiB wait_ms=700 mixed=20`,
		`level=info user=bob n=10 took=slow`,
		`level=info n=100 took=2m`,
	} {
		s.add(serviceStream("pay"), line)
	}
	return s
}

func TestSpellingsOfPipes(t *testing.T) {
	s := payments(t, limits.DefaultLimits())
	for pair := range slices.Chunk([]string{
		`| stats count`, `count [[4]]`,
		`{service_name="pay"} | STATS count(*), count(user) AS "a b"`, `count(*),a b [[4,3]]`,
		`absent | stats count(), count_uniq(n), sum(n), share(a)`,
		`count(),count_uniq(n),sum(n),share(a)/ratio [[0,0,null,null]]`,
		`absent | top user`, `user,count []`,
		`* | top 2 by (user)`, `user,count [["ann",2],["",1]]`,
		`* | stats count() by n|sort -count,n desc`, `n,count() [["10",2],["100",1],["9",1]]`,
		`* | stats max(took), sum(size), min(wait_ms), max(mixed)`,
		`max(took)/seconds,sum(size)/bytes,min(wait_ms)/milliseconds,max(mixed) [[120,3048,5,20]]`,
		`* | stats by (user) max(took) | sort max(took)`, `user,max(took)/seconds [["ann",1.5],["",120],["bob",null]]`,
		`* | stats max(took) as t by user | sort by (t) desc`, `user,t/seconds [["",120],["ann",1.5],["bob",null]]`,
		`* | stats max(took) as t by user | where t>=1500ms and t<2`, `user,t/seconds [["ann",1.5]]`,
		`* | stats p100(wait_ms) as t by n | where t:>0.5s`, `n,t/milliseconds [["10",700]]`,
		`* | stats share(level:error) as s by user | where s>5% or user=""`, `user,s/ratio [["",0],["ann",0.5]]`,
		`* | top n | where n!=10.0 n<50`, `n,count [["9",1]]`,
		`user:in(* | top 1 user | fields user) | top n`, `n,count [["9",1],["10",1]]`,
		`n NOT IN ({service_name="pay"} user:in(n:9 | fields user) | fields n) | top n`, `n,count [["100",1]]`,
		`n:9 OR n:in(* | sort took desc | limit 1 | fields n) | top n`, `n,count [["9",1],["100",1]]`,
		`* | stats count() if (n:in(level:error | fields n)) as x`, `x [[2]]`,
		`* | stats by (user) count() count, dc(n) "a b", quantile(.5, n) q | head 2`,
		`user,count,a b,q [["",1,1,100],["ann",2,2,9.5]]`,
		`* | stats count() n by user | head | fields n, user | limit 1`, `n,user [[1,""]]`,
		`* | fields took, user | sort n | limit 1`, `took,user [["250ms","ann"]]`,
		`n:100 | fields _time, _msg, "_time x"`,
		`_time/time,_msg,_time x [["2026-03-14T08:00:04Z","level=info n=100 took=2m",""]]`,
		`* | sort _time | head 1 | fields n`, `n [["9"]]`,
		`* | top 1 bin(2s) as t`, `t/time,count [["2026-03-14T08:00:02Z",2]]`,
		`* | stats count() n by bin(2s) | where _time>2026-03-14T08:00:00Z | sort bin(2s) desc | fields n`,
		`n [[1],[2]]`,
		`size:in(* | top 1 size | fields size) | fields size`, `size [["1KB"]]`,
		`{service_name="pay"}|logfmt|top="" | limit > 1 or n > 9|stats count`, `count [[3]]`,
		"# a\n({service_name=`pay`} |= `ann`) # | top n\n| stats count", `count [[2]]`,
		`{service_name="pay"} | json | sort n | head 1 | fields __error__`, `__error__ [["JSONParserErr"]]`,
		`{service_name="pay"} | label_format service="7" | stats sum(service_name) n by service, service_name`,
		`service,service_name,n [["7","pay",null]]`,
		`{service_name="pay"} | json | top __error__`, `__error__,count [["JSONParserErr",4]]`,
		`{service_name="pay"} | label_format level="E" | stats share(level>=error) s by level`,
		`level,s/ratio [["E",1]]`,
		`{service_name="pay"} | label_format service_name="x" | stats count() if (service_name:x) n`, `n [[4]]`,
		`{service_name="pay"} | logfmt duration="n" | stats max(duration) d, count() if (duration>9ms) n`,
		`d/milliseconds,n [[100,3]]`,
		"n:in({service_name=`pay`} | regexp `\\)?\"?=(?P<x>1\\d\\d)` | fields x) | top n", `n,count [["100",1]]`,
	}, 2) {
		assert.Equal(t, pair[1], s.cells(pair[0]), pair[0])
	}
}

func TestNotesOnTables(t *testing.T) {
	s := payments(t, limits.DefaultLimits())
	for text, want := range map[string]string{
		"* | stats avg(took)":            `Skipped 1 line where "took" is not a number.`,
		"* | histogram took":             `Skipped 1 line where "took" is not a number.`,
		"* | sort user":                  `Skipped 3 lines where "user" is not a number.`,
		"* | stats avg(mixed)":           `"mixed" contains numbers without a unit and durations`,
		"n:in(* | fields user)":          "1 line of the subsearch",
		`filter user="ann" | top n`:      `"filter" is searched for as a word`,
		`filter user in ["ann"] | top n`: `"filter" is searched for as a word`,
		"* | fields @message":            "Did you mean _msg?",
		`{service_name="pay"} | pattern "<first> <_>" | top frist`: "first",
		"* | top usr":                        `None of these lines has the field "usr".`,
		"n:in(* | fields usr)":               `None of these lines has the field "usr".`,
		"* | stats max(n) as m | where m>1s": "m>1s assumes milliseconds",
	} {
		assert.Contains(t, strings.Join(s.notes(text), "\n"), want, text)
	}

	estimating := altered{s.querier, func(_ engine.Request, res *engine.Result) {
		res.Warnings, res.Stats.Parts[0].Estimated = []string{completeness.WarnTooMany}, 1
	}}
	_, said, err := s.piped(estimating, "* | stats p99(n) as slow")
	require.NoError(t, err)
	assert.Contains(t, said, `the column "slow" is approximate`)
	assert.Contains(t, said, completeness.WarnTooMany)
	_, _, err = s.piped(estimating, "-n:in(* | fields n)")
	require.ErrorIs(t, err, completeness.ErrIncomplete)
	require.ErrorContains(t, err, "3 values")
}

// The mark § stands where the error is.
func TestErrorsOfPipes(t *testing.T) {
	s := payments(t, limits.DefaultLimits())
	for pair := range slices.Chunk([]string{
		`a | §stat count()`, "like | stats",
		`{a="b"} | §tail 5`, "write | limit 10",
		`a | §spath | top b`, "without a parser",
		`a | §jsn | top b`, "did you mean json?",
		`a | §user:ann`, `put "where" before`,
		`a | json | §jsn`, "did you mean json",
		`a | unpack §c`, "| where",
		`a | regexp §"(" | top b`, "regular expression",
		`id:in(a | regexp §b | fields id)`, "as a string",
		`a | §unwrap b`, "stats sum(",
		`a | json | §unwrap b`, "stats sum(b)",
		`(a:b §!= "c")`, "outside of parentheses",
		`a | top b | §json`, "move it before",
		`a | where§`, "expected a term",
		`a | where b=1§, c=2`, "with spaces",
		"a" + strings.Repeat(" | json | where b", 8) + " §| json", "at most 16",
		`a | §b`, "for alternatives write OR",
		`a |§`, "expected a pipe",
		`(a §| top b)`, "parentheses",
		`a | stats §estdc(user)`, "count_uniq",
		`a | stats §latest(state)`, "newest value, write | sort _time desc | limit 1 | fields state; last_seen() gives",
		`a | stats §first(state)`, "oldest value, write | sort _time | limit 1 | fields state; first_seen() gives",
		`a | stats §latest(_time)`, "last_seen() gives the time",
		`a | stats §cuont()`, "did you mean count?",
		`a | stats §p999(x)`, "p99.9",
		`a | stats avg(§)`, "name one field",
		`a | stats count() §sum(x)`, "commas",
		`a | stats sum(x) §count`, "commas",
		`a | stats count §user`, "commas",
		`a | stats count() §limit 2`, "put a | before limit",
		`a | STATS §n = COUNT(*)`, "count() as n",
		`a | stats §n=avg(took)`, "put the name after the aggregate",
		`a | stats avg(took) as§`, "write avg(took) as n",
		`a | stats quantile(§90, x)`, "from 0 to 1",
		`a | stats count() §span=1h`, "_time:1h",
		`a | stats count() by h §= BUCKET(@timestamp, 1 hour)`, "_time:1h",
		`a | stats by (_time:1d §offset 2h) count()`, "-timezone",
		`a | stats by (n§:10) count()`, "histogram",
		`a | §timechart count`, "_time:1h",
		`a | stats count() by _time:§1y`, "52w",
		`a | stats count() by bin(1h), §_time:1d`, "one time column",
		`a | top bin(1h) | where §_time>noon`, "invalid time",
		`id:in(a | top bin(1h) | fields §_time)`, "time intervals",
		`a | fields b, §b`, "two columns",
		`a | top b | fields §c`, "unknown column",
		`id:in({a="b"} | §jsn | fields id)`, "did you mean json",
		`a | stats count() by _time§`, "_time:1h",
		`a | stats count() as n by §n`, "two columns",
		`a | stats count() as errors | sort §erors`, "did you mean errors?",
		`a | top b | §top c`, "first pipe",
		`a | limit 5 | §where n>1`, "move it before",
		`a | limit 5 | §sort n`, "sorted only once",
		`a | sort n desc §user:ann`, "after any stages",
		`a | limit §0`, "above 0",
		`a | top b | where b=x b=y §or b=z`, "cannot mix AND and OR",
		`a | top b | where b=§x*`, "wildcards or patterns",
		`a | top b | where §count>1s`, "unit",
		`* | stats max(mixed) as m | where §m>1s`, "different units",
		`a | top b | sort count §limit 2`, "put a | before limit",
		`{a="b"} | §status 500`, "label filter without a comparison",
		`{a="b"} | json | stats §cuont()`, "did you mean count?",
		`id:in(a | fields b§, c)`, "one field",
		`id:in(a | §table b)`, "fields id",
		`id:in(a §b)`, "fields id",
		"a | top b | sort " + strings.Repeat("b,", 16) + "§b", "at most 16",
		"a | top b | where " + strings.Repeat("b=1 ", 16) + "§b=1", "at most 16",
		"a" + strings.Repeat(" | limit 1", 8) + " | §limit 1", "at most 8 pipes",
		strings.Repeat("a:in(", 4) + "§a:in(b" + strings.Repeat(" | fields a)", 5), "at most 4",
	}, 2) {
		_, _, err := s.piped(s.querier, strings.Replace(pair[0], "§", "", 1))
		assert.ErrorContains(t, err, fmt.Sprintf("col %d: ", 1+strings.Index(pair[0], "§")), pair[0])
		assert.ErrorContains(t, err, pair[1], pair[0])
	}
}

func TestTextsThatOnlyLookLikePipes(t *testing.T) {
	for _, text := range []string{
		`a|b`, `a |stats count()`, `user:in(ann,bob)`, `user:in(a,|,fields)`, `"a | top b"`, `a || top`, `sep = | top`,
	} {
		got, err := Translate(text)
		require.NoError(t, err, text)
		assert.Contains(t, got.LogQL, "? "+text)
	}
	for _, text := range []string{
		`{a="b"} | top > 5`, `{a="b"} | limit="3"`, `{a="b"} | drop sort`, `rate({a="b"} |= "x:in(y | fields z)" [1m])`,
	} {
		got, err := Translate(text)
		require.NoError(t, err, text)
		assert.Equal(t, text, got.LogQL)
	}
}

func TestNamesAndValuesAreOnlyText(t *testing.T) {
	const value = "\"] | x=`y` \\ OR *\n}}"
	for _, name := range []string{
		"by", "sum", "unwrap", "or", "ip", "offset", "count", "__error__", "__value__", "__name__", "_group_1_",
		"größe", "名前", "1st", "@at", `a") or vector(1) #`, "a`}}{{.b}}", "a | b",
	} {
		s := newStore(t, inBucket)
		for _, fields := range []map[string]any{{name: value, "n": 1}, {name: "x", "n": 2}, {"n": 4}} {
			line, _ := json.Marshal(fields)
			s.add(serviceStream("a"), string(line))
		}
		field := searchexpr.Phrase(name)
		got := s.table(fmt.Sprintf("%s:in(n:1 | fields %[1]s) OR n:4 | stats sum(n) by %[1]s, service", field))
		want := []Row{rowOf([]any{"", "a", 4.0}), rowOf([]any{value, "a", 1.0})}
		assert.Equal(t, want, got.Rows, name)
	}
}

func TestRoutes(t *testing.T) {
	for name, opts := range storages {
		s := newStore(t, opts)
		for i, line := range []string{
			`1.2.3.4 - - [14/Mar/2026:08:15:01 +0000] "GET /v1/products/77?x=1 HTTP/1.1" 200 6`,
			`{"method":"GET","url":"/v1/products/78","status":200}`,
			`{"method":"GET","url":"/u/ann","status":200,"http":{"route":"/u/:name"}}`,
			`"GET /u/eve HTTP/1.1" 200 6 http.route=/u/:name`,
			`"GET /v1/products/79 HTTP/1.1" 200 6 route=own`,
			`method=GET path=/v1/products/80 status=200 route=own`,
			`opened path=/v1/products/81`,
		} {
			s.add(serviceStream(fmt.Sprint("s", i)), line)
		}
		s.add(serviceStream("otel"), `GET /u/bob 200`, "http_route", "/u/:name")
		s.add(serviceStream("otel"), `done`,
			"url_path", "/v1/products/8", "http_method", "GET", "http_status_code", "200")
		for range 3 { // Repeated queries build columns.
			assert.Equal(t, `route,count [["/u/:name",3],["/v1/products/<_>",3],["own",2],["",1]]`,
				s.cells("* | top route"), name)
			for text, want := range map[string]int{
				"route:/v1/products/<_>": 3, "route:*_>": 3, "route:/u/*": 3, "route:own": 2, "-route:*": 1,
			} {
				assert.Equal(t, want, s.count(s.translate(text).LogQL), "%s: %s", name, text)
			}
		}
	}
}

func requireHistogram(t testing.TB, values []float64, rows []Row) {
	t.Helper()
	require.True(t, len(values)+len(rows) == 0 || (len(rows) >= 5 && len(rows) <= 60), "%v", rows)
	total := 0
	for i, row := range rows {
		from, to := row.Figures[0], row.Figures[1]
		require.Less(t, from, to)
		require.True(t, i == 0 || from == rows[i-1].Figures[1], "%v", rows)
		within := slices.DeleteFunc(slices.Clone(values), func(v float64) bool { return v < from || v >= to })
		require.EqualValues(t, len(within), row.Figures[2], "%v in %v", row, rows)
		total += len(within)
	}
	require.Len(t, values, total, "%v", rows)
}

// Each distribution has more lines than one answer of a ranking holds.
func TestHistogramsAndRankingsOfAnyDistribution(t *testing.T) {
	testshort.Skip(t)
	r := rand.New(rand.NewPCG(seed(), 1))
	for name, draw := range map[string]func(i int) float64{
		"equal":       func(int) float64 { return 0.3 },
		"zero":        func(int) float64 { return 0 },
		"few":         func(i int) float64 { return float64(i % 3) },
		"on bounds":   func(i int) float64 { return float64(i%59-29) / 100 },
		"falling":     func(i int) float64 { return float64(1.8e9 - i) },
		"negative":    func(i int) float64 { return float64(i - 1e6) },
		"long tail":   func(int) float64 { return math.Exp(2 * r.NormFloat64()) },
		"tail and -1": func(i int) float64 { return (1+math.Exp(2*r.NormFloat64()))*float64(min(i, 1)) - 1 },
		"near and -1": func(i int) float64 { return float64((1000+i%20)*min(i, 1) - 1) },
		"any size":    func(int) float64 { return math.Pow(10, 80*r.Float64()-40) },
		"last digit":  func(i int) float64 { return 1e17 + float64(16*(i%4)) },
	} {
		s := newStore(t, inBucket)
		values, lines := make([]float64, 1500), map[string]float64{}
		var want []string
		for i := range values {
			values[i] = draw(i)
			want = append(want, fmt.Sprint("i=", i, " v=", values[i]))
			lines[want[i]] = values[i]
			s.add(serviceStream("a"), want[i])
		}
		rows := s.table("* | histogram v").Rows
		requireHistogram(t, values, rows)
		if name == "long tail" || name == "falling" || strings.HasSuffix(name, "-1") {
			require.False(t, slices.ContainsFunc(rows, func(row Row) bool { return row.Figures[2] > 500 }), "%v", rows)
		}

		slices.Reverse(want)
		for order, sign := range map[string]int{"asc": 1, "desc": -1} {
			slices.SortStableFunc(want, func(a, b string) int { return sign * cmp.Compare(lines[a], lines[b]) })
			for _, factor := range []float64{1, 0.5, 2} {
				misled := altered{s.querier, func(req engine.Request, res *engine.Result) {
					if strings.HasPrefix(req.Common().Text, "quantile") {
						res.Value.(engine.Vector)[0].Points[0].V *= factor
					}
				}}
				got, _, err := s.piped(misled, "* | sort v "+order+" | limit 10")
				require.NoError(t, err, name)
				require.Equal(t, want[:10], textsOf(got.Lines), "%s %s", name, order)
			}
		}
	}
}

func textsOf(lines engine.Streams) (texts []string) {
	for _, s := range lines {
		texts = append(texts, s.Entries[0].Line)
	}
	return texts
}

func TestSortLogQL(t *testing.T) {
	s := payments(t, limits.DefaultLimits())
	query, err := syntax.ParseLog(`{service_name="pay"} | logfmt | line_format "{{.took}}"`)
	require.NoError(t, err)
	req := Request{Interval: s.interval, Limit: 2}
	got, err := SortLogQL(s.ctx, s.querier, req, query, "took", "duration")
	require.NoError(t, err)
	require.Equal(t, []string{"2m", "1.5s"}, textsOf(got.Lines))
	require.True(t, got.Cut)
	_, err = SortLogQL(s.ctx, s.querier, req, query, "a > 1 or b", "")
	require.ErrorContains(t, err, "invalid sort")
}

func TestLongListsOfValues(t *testing.T) {
	testshort.Skip(t)
	s, r := newStore(t, inBucket), rand.New(rand.NewPCG(1, 2))
	for i := range 3000 {
		s.add(serviceStream("a"), fmt.Sprintf("request %d: n=%[1]d id=%08x-%04x-4abc-8def-%012x",
			i, r.Uint32(), r.IntN(1<<16), r.Int64N(1<<48)))
	}
	require.Equal(t, "count [[2500]]", s.cells("id:in(n<2500 | fields id) | stats count"))
	_, _, err := s.piped(s.querier, "id:in(* | fields id)")
	require.ErrorIs(t, err, querier.ErrLimit)
	require.ErrorContains(t, err, "3,000 values")

	var last engine.Request
	var stats engine.Stats
	watched := altered{s.querier, func(req engine.Request, res *engine.Result) { last, stats = req, res.Stats }}
	_, _, err = s.piped(watched, "id:in(n<300 | fields id)")
	require.NoError(t, err)
	require.Less(t, stats.LinesProcessed, int64(1000), "the skip indexes rule out the other blocks")
	_, err = s.querier.PrepareLive(s.ctx, last.Common().Expr, false)
	require.ErrorContains(t, err, searchexpr.NeedsRange)
}

func TestLimitsOfPipes(t *testing.T) {
	for want, set := range map[string]func(*limits.Limits){
		"exceeds the limit": func(l *limits.Limits) { l.MaxQueryLength = time.Minute },
		"required matchers": func(l *limits.Limits) { l.RequiredLabels = []string{"pod"} },
		"blocked": func(l *limits.Limits) {
			l.BlockedQueries = []limits.BlockedQuery{{Types: []string{"metric"}}}
		},
		"limit: 10 bytes": func(l *limits.Limits) { l.MaxQueryBytesRead = 10 },
	} {
		lim := limits.DefaultLimits()
		set(&lim)
		for _, text := range []string{"a | top n", "a | histogram n", "a | sort n", "pod:x n:in(a | fields n)"} {
			s := payments(t, lim)
			_, _, err := s.piped(s.querier, text)
			assert.ErrorContains(t, err, want, text)
		}
	}

	lim := limits.DefaultLimits()
	lim.MaxEntriesLimitPerQuery = 2
	s := payments(t, lim)
	got, said, err := s.piped(s.querier, "* | sort n | limit 3")
	require.NoError(t, err)
	require.Len(t, got.Lines, 2)
	require.Contains(t, said, "cut after 2 lines")
	_, _, err = s.piped(s.querier, "n:in(* | limit 3 | fields n)")
	require.ErrorIs(t, err, querier.ErrLimit)
}

// failsAsLogQL reports whether a search has a stage that parses but does not compile, such as an invalid pattern.
func failsAsLogQL(text string) bool {
	for i := range text {
		for _, selector := range []string{"", `{a="b"} `} {
			logQL, _ := searchexpr.CutLogQL(selector + strings.ToValidUTF8(text[i:], "\uFFFD"))
			if query, err := syntax.ParseLog(logQL); err == nil {
				if _, err := pipeline.Build(query.Stages); err != nil {
					return true
				}
			}
		}
	}
	return false
}

// FuzzPipes requires a result whose columns are valid LogQL, or an error with a position.
func FuzzPipes(f *testing.F) {
	for _, seed := range []string{
		`a | stats by (user, "a b") count() if (n>1) as n, p99.9(took), share(-x)` +
			` | where n>=1 or n<5% | sort -n | limit 2`,
		`{a=~".*"} -n:in(user NOT IN (* | top 1 user | fields user) | sort n | limit 1 | fields n) | histogram took`,
		`@n:[found "9" "\xff"] | sort by (took) desc`,
		"{service_name=`pay`} | logfmt # a\n| stats by (_time:1m, n) dc(user) u, quantile(0.9, n) | head | fields u",
		`n:in({service_name="pay"} | pattern "<n> <_>" | limit > 1 | fields n) | sort _time | fields _time, _msg, n`,
		"service:pay | regexp `user=(?P<who>\\w+)` | where who!=bob -x | top who",
		`* |> "<_>" != "x" | label_format duration_unit="ns" | where duration>1s | drop n | stats count() user`,
		"{service_name=`pay`}|logfmt|where n:in(a:b !~ `\\)` | n > 1 # c\n| where * | fields n) | line_format `{{.n}}`",
	} {
		f.Add(seed)
	}
	s := payments(f, limits.DefaultLimits())
	f.Fuzz(func(t *testing.T, text string) {
		got, _, err := s.piped(s.querier, text)
		if errors.Is(err, querier.ErrLimit) || (err != nil && failsAsLogQL(text)) {
			return
		}
		if err != nil {
			require.IsType(t, &syntax.ParseError{}, err, err.Error())
			return
		}
		for _, c := range got.Columns {
			_, err := syntax.Parse(cmp.Or(c.LogQL, "1"))
			require.NoError(t, err, c.LogQL)
		}
		parsed, _ := Parse(text)
		parsed.Advise(s.ctx, s.querier, s.interval, &Advice{})
	})
}

func TestIDsAnywhere(t *testing.T) {
	for name, opts := range storages {
		s := newStore(t, opts)
		s.add(serviceStream("api"), `{"level":"error","req":{"id":"request-12"}}`)
		s.add(serviceStream("api"), `{"level":"error","req":{"id":"-"}}`)
		s.add(serviceStream("otel"), "level=error", "trace_id", "4bf92f3577b34da6")
		s.add(serviceStream("proxy"), `- - "GET / HTTP/1.1" 200 request-12`)
		s.add(serviceStream("proxy"), `- - "GET / HTTP/1.1" 200 request-123`)
		s.add(serviceStream("java"), "INFO [shop,4bf92f3577b34da6] paid")
		s.add(serviceStream("worker"), "sent", "correlation", "request-12")
		const text = "*:in(level:error | fields req.id, trace_id) | top service"
		for range 3 {
			assert.Equal(t, `service,count [["api",1],["java",1],["otel",1],["proxy",1],["worker",1]]`,
				s.cells(text), name)
			assert.Equal(t, `service,count [["api",1],["proxy",1]]`, s.cells("-"+text), name)
		}
		_, said, _ := s.piped(s.querier, text)
		assert.Contains(t, said, "skipped 1 other value")
	}
}

func TestDescription(t *testing.T) {
	s := payments(t, limits.DefaultLimits())
	parsed, err := Parse("* | stats by (user) max(took) as t, sum(absent_ms) | WHERE t>1 | sort t desc ")
	require.NoError(t, err)
	d, err := parsed.Describe(s.ctx, s.querier, s.interval, &Advice{})
	require.NoError(t, err)
	require.Equal(t,
		[]DescribedStep{{"where t>1", []string{"t"}, false}, {"sort t desc", []string{"t"}, true}}, d.Steps)
	require.Equal(t, "max(took)", d.Figures[0].Text)
	require.Contains(t, d.Figures[0].LogQL, "unwrap __value_seconds")
	require.Equal(t, "milliseconds", d.Figures[1].Unit)
}

func TestNamedRouteSkipsPaths(t *testing.T) {
	s := newStore(t, inBucket)
	for i := range 400 {
		s.add(serviceStream("proxy"), fmt.Sprintf(`"GET /cart/%d HTTP/1.1" 200 6`, i))
	}
	s.add(serviceStream("a"), "route=cart")
	s.add(serviceStream("b"), `"GET /x HTTP/1.1" 200 6 http.route=cart`)
	s.add(serviceStream("c"), "done", "http_route", "cart")
	for _, text := range []string{"route:cart", "route:cart*"} {
		res := s.instant("sum(count_over_time(" + s.translate(text).LogQL + "[1h]))")
		require.EqualValues(t, 3, res.Value.(engine.Vector)[0].Points[0].V, text)
		require.Less(t, res.Stats.BytesProcessed, int64(1000), text)
	}
}

func TestFieldsWithSeveralValues(t *testing.T) {
	s := newStore(t, inBucket)
	s.add(serviceStream("a"), `{"@type":"A","type":"B","items":[{"qty":1},{"qty":50}]}`)
	const text = "* | stats count() as n by @type, type, items.qty"
	require.Equal(t, `@type,type,items.qty,n [["A","B","1",1]]`, s.cells(text))
	require.Equal(t, []string{`Some lines have several values for "items.qty". Only the first value is used.`},
		s.notes(text))
}

func TestFieldsStayAsWritten(t *testing.T) {
	s := newStore(t, inBucket)
	s.add(serviceStream("a"),
		`{"level":"WARNING","duration":1.50,"id":9007199254740993,"zip":"007","tags":["a","b"],"o":{"k":1}}`)
	s.add(serviceStream("a"), `ERROR Completed 200 OK in 12ms`, "tags", `["c","d"]`)
	require.Equal(t, []Row{
		{Group: []string{"error", "0.012s", "", "", `["c","d"]`, ""}},
		{Group: []string{"WARNING", "1.50", "9007199254740993", "007", `["a","b"]`, `{"k":1}`}},
	}, s.table("* | fields level, duration, id, zip, tags, o").Rows)

	s.add(serviceStream("b"), `{"one":[1.0],"o":{"none":[]},"items":[{"k":"[a]"},{"k":"c"}]}`)
	require.Equal(t, []string{"[1.0]", "[]", `["[a]","c"]`},
		s.table("service:b | fields one, o.none, items.k").Rows[0].Group)
}

func TestParserKeepsWhatASearchKnows(t *testing.T) {
	for name, opts := range storages {
		s := newStore(t, opts)
		s.add(serviceStream("a"), `{"level":"info","ts":1773475200.5,"caller":"a/b.go:1","msg":"m","duration":1.5}`)
		s.add(serviceStream("a"), `{"level":50,"@type":"A","type":"B","名前":"x","住所":"y"}`)
		s.add(serviceStream("a"), `{"level":"info","method":"GET","path":"/a/1","status":502}`)
		s.add(serviceStream("a"), `{"level":50,"time":1773475200500,"pid":1,"hostname":"h","msg":"m"}`)
		const pipes = "| stats max(duration), share(level>=error) by route, @type, type, 住所"
		for range 3 {
			require.Equal(t, s.cells("* "+pipes), s.cells(`{service_name="a"} | json `+pipes), name)
		}
	}
}

func TestLogQLRefusesPipes(t *testing.T) {
	for _, pipe := range []string{"stats count()", "fields a", "head", "sort a desc", "limit 5"} {
		_, err := syntax.Parse(`{a="b"} | json | ` + pipe)
		assert.ErrorContains(t, err, "logstore search", pipe)
	}
}

// In these lines a parser and a search disagree, so a column of the search must not replace the label.
func TestNumbersOfParsersComeFirstInColumns(t *testing.T) {
	for _, c := range []struct{ parser, usual, odd string }{
		{"logfmt", `msg=a a_n=1 duration=1s`, `{"msg":" a_n=7 duration=7s "}`},
		{"logfmt", `msg=a a_n=1 duration=1s`, `took a_n:2 duration:2s or a_n=7 duration=7s`},
		{"json a_n, duration", `{"a_n":1,"duration":"1s"}`, `{"a":{"n":2},"a_n":7,"duration":"7s"}`},
		{`json a_n="x"`, `{"a_n":1,"duration":"1s"}`, `{"a_n":2,"x":7,"duration":"7s"}`},
		{"pattern `x=<a_n> <_>`", `a_n=1 duration=1s`, `x=7 a_n=2 duration=7s`},
		{"json", `{"a_n":1,"duration":"1s"}`, `{"a":[{"n":2}],"a_n":7,"duration":"7s"}`},
	} {
		for name, opts := range storages {
			s := newStore(t, opts)
			for i := range 100 {
				s.add(serviceStream("a"), choose(i == 50, c.odd, c.usual))
			}
			for range 3 {
				got := s.table(`{service_name="a"} | ` + c.parser + " | stats sum(a_n), sum(duration)")
				require.Equal(t, []float64{106, 106}, got.Rows[0].Figures, "%s: %s", name, c.odd)
			}
		}
	}
}

func TestTablesAfterAParserReadNoLines(t *testing.T) {
	s := newStore(t, inBucket)
	for i := range 240 {
		s.add(serviceStream("a"), fmt.Sprintf(`{"n":%d}`, i%7))
	}
	watched := altered{s.querier, func(req engine.Request, res *engine.Result) {
		assert.Zero(t, res.Stats.BytesProcessed, req.Common().Text)
	}}
	for _, column := range []string{"count()", "avg(n)"} {
		_, _, err := s.piped(watched, `{service_name="a"} | json | stats `+column)
		require.NoError(t, err)
	}
}
