package search

import (
	"context"
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
)

const all = `{service_name=~".+"}`

func smallShop(t testing.TB) *store {
	s := newStore(t, inBucket)
	orders, payments := serviceStream("orders", "env", "prod", "host", "h1"), serviceStream("payments", "env", "dev")
	s.add(orders, `{"msg":"placed","http":{"status":502},"took_ms":7,"n":3,"tags":["gift"],"items":[{"unit-price":2}]}`,
		detectedLevel, "info")
	s.add(orders, `{"msg":"connect() to http://db","@timestamp":"t","host":"db1","user name":"ann","service":"x"}`,
		detectedLevel, "error")
	s.add(payments, `msg="dial:tcp a->b" wait=500ms size=2KB level=30`, detectedLevel, "info")
	s.add(payments, "charged", "order_id", "A1", detectedLevel, "warn")
	return s
}

func TestLogQLOfSearches(t *testing.T) {
	const parsed = `| json | drop __error__, __error_details__ | `
	s := smallShop(t)
	for _, c := range []struct {
		text, want string
		lines      int
	}{
		{"", all, 4},
		{"*", all, 4},
		{`placed -healthz`, `|~ "(?i)placed" !~ "(?i)healthz"`, 1},
		{`placed OR "to http" msg`, `|~ "(?i)placed|to http" |~ "(?i)msg"`, 2},
		{`connect() http://db`, "|~ `(?i)connect\\(\\)` |~ \"(?i)http://db\"", 1},
		{`dial:tcp a->b`, `|~ "(?i)dial:tcp" |~ "(?i)a->b"`, 1},
		{`--force 12:30`, `|~ "(?i)--force" |~ "(?i)12:30"`, 0},
		{`con*()`, "|~ `(?i)con\\S*\\(\\)`", 1},
		{`"con*"`, "|~ `(?i)con\\*`", 0},
		{`service:payments env!=prod`, `{service_name="payments", env!="prod"}`, 2},
		{`service:(orders OR pay*)`, `{service_name=~"orders|pay.*"}`, 4},
		{`-env:(prod or test)`, `{service_name=~".+", env!~"prod|test"}`, 2},
		{`{env="prod"} placed`, `{env="prod"} |~ "(?i)placed"`, 1},
		{`level=WARNING`, `| detected_level="warn"`, 1},
		{`level:30`, `| logfmt | level="30"`, 1},
		{`order.id=A1`, `| order_id="A1"`, 1},
		{`a1`, `| regexp "(?P<in_text>(?i)a1)" | in_text!="" or order_id=~"(?i).*a1.*" | drop in_text`, 1},
		{`@http.status:5xx`, parsed + `http_status=~"5.."`, 1},
		{`@timestamp:t`, parsed + `_timestamp="t"`, 1},
		{`"user name":ann`, parsed + `user_name="ann"`, 1},
		{`host:db1`, parsed + `host="db1" or host_extracted="db1"`, 1},
		{`service:x`, parsed + `service="x" or service_name="x"`, 1},
		{`took_ms < 1.5s`, parsed + `took_ms < 1500 | __error__=""`, 1},
		{`n:[-1 TO 3]`, parsed + `n >= -1 and n <= 3 | __error__=""`, 1},
		{`wait:>=500`, `| logfmt | wait >= 500ms | __error__=""`, 1},
		{`wait:0.5s`, `| logfmt | wait == 500ms | __error__=""`, 1},
		{`size>1KB`, `| logfmt | size > 1000B | __error__=""`, 1},
		{`tags:gift`, `| json tags="tags[*]" | drop __error__, __error_details__ | tags="gift"`, 1},
		{`http:*`, `| json http="http[*]" | drop __error__, __error_details__ | http!=""`, 1},
		{
			`items[].unit-price:2`,
			"| json items_unit_price=`items[*][\"unit-price\"]`" +
				` | drop __error__, __error_details__ | items_unit_price="2"`,
			1,
		},
		{`rare=1`, `| json | logfmt | drop __error__, __error_details__ | rare="1"`, 0},
		{`{env="prod"} |= "placed"`, `{env="prod"} |= "placed"`, 1},
	} {
		query := s.translate(c.text).LogQL
		require.Equal(t, c.want, strings.TrimPrefix(query, all+" "), c.text)
		require.Equal(t, c.lines, s.count(query), c.text)
	}
}

func TestTermsAsTyped(t *testing.T) {
	s := smallShop(t)
	want := []string{`{env="prod"}`, "a OR b", "NOT c", `-"d e"`, "n:(1 OR 2)", "n > 1", "(f g)", "n:[1 TO 2]"}
	require.Equal(t, want, s.translate(" "+strings.Join(want[:4], "  ")+" AND "+strings.Join(want[4:], "\n")).Terms)
	metric := `sum by (env) (rate({env="prod"}[1m]))`
	require.Equal(t, Translation{metric, []string{}, []string{}, []string{}}, s.translate(metric))
}

func TestNotesAndSuggestions(t *testing.T) {
	s := smallShop(t)
	for _, c := range []struct{ text, note, suggestion string }{
		{"service:paymnets x", `No stream has service_name="paymnets"`, "service:payments x"},
		{"x service:ord", `No stream has service_name="ord"`, "x service:orders"},
		{"http.stauts>=500", "has a field http.stauts", "http.status>=500"},
		{"evn:prod", "has a field evn", "env:prod"},
		{"dial:tcp", "is searched for as text", ""},
		{"items.colour:red", "has a field items.colour", ""},
		{"payments", "also the name of a service", "service:payments"},
		{"placed or failed", "The operator is OR", "placed OR failed"},
		{"a AND b OR c", "OR binds tighter", ""},
		{"took_ms: 7", "no space after its colon", "took_ms:7"},
		{"http.status:400..499", "are numbers", ""},
		{"wait>5", "means milliseconds", ""},
		{"n>5s", "taken as milliseconds", ""},
	} {
		got := s.translate(c.text)
		require.Len(t, got.Notes, 1, c.text)
		require.Contains(t, got.Notes[0], c.note, c.text)
		require.Equal(t, c.suggestion, strings.Join(got.Suggestions, "|"), c.text)
	}
	require.Empty(t, s.translate("service:orders took_ms>5 tags:gift placed").Notes)
}

// TestErrors marks the position of each error with a caret.
func TestErrors(t *testing.T) {
	s := smallShop(t)
	for marked, want := range map[string]string{
		"http.status:(502 OR^":      "expected a term",
		"http.status:^(502":         "not closed",
		"http.status:(502 ^404)":    "expected OR or AND",
		"http.status:^[400 TO":      "expected a range",
		"http.status:^[499 TO 400]": "lower bound",
		"http.status:^[a TO b]":     "expected a number",
		"http.status>^abc":          "expected a number",
		"http.status>=^":            "expected a value",
		"size>^5s":                  "are sizes",
		"msg:^'a b'":                "unexpected quote",
		`msg=~^"("`:                 "regexp",
		`ä ^"b`:                     "not closed",
		`"a"^b`:                     "closing quote",
		`^""`:                       "empty",
		"a^)":                       "unexpected )",
		"(^)":                       "expected a term",
		"^OR a":                     "expected a term",
		"a AND ^AND b":              "expected a term",
		"a NOT^":                    "expected a term",
		"a ^|| b":                   "unexpected operator",
		"a ^| json":                 "unexpected operator",
		"^!env:prod":                "unexpected operator",
		`{env=^} a`:                 "expected",
		`rate({env="prod"}[1m]^`:    "expected",

		strings.Repeat("(", maxDepth) + "^(a":   "levels deep",
		strings.Repeat("NOT ", maxDepth) + "^a": "levels deep",
		strings.Repeat("a ", maxTerms) + "^a":   "terms",
		strings.Repeat("a", maxBytes) + "^a":    "bytes",
	} {
		before, after, _ := strings.Cut(marked, "^")
		_, err := Translate(s.ctx, s.querier, before+after, s.interval)
		var parseErr *syntax.ParseError
		require.ErrorAs(t, err, &parseErr, "%.50s", marked)
		require.Contains(t, parseErr.Message, want, "%.50s", marked)
		require.Equal(t, len([]rune(before))+1, parseErr.Col, "%.50s", marked)
	}
}

// TestNamesOfKeywords searches by fields that are named like parts of LogQL.
func TestNamesOfKeywords(t *testing.T) {
	s := newStore(t, inMemory)
	names := strings.Fields(`json logfmt regexp pattern unpack drop keep unwrap decolorize line_format label_format
		ip by without on ignoring bool offset unless count rate sum bytes duration vector in_text`)
	s.add(serviceStream("a"), strings.Join(names, "=1 ")+"=1")
	s.add(serviceStream("a"), `{"`+strings.Join(names, `":[1],"`)+`":[1]}`)
	s.add(serviceStream("a"), "other=1")
	for _, name := range names {
		for _, text := range []string{name + ":1", name + ">0", name + ":1 OR absent"} {
			require.Equal(t, 2, s.count(s.translate(text).LogQL), text)
		}
		require.Equal(t, 1, s.count(s.translate(name+":2 OR other").LogQL), name)
	}
}

// TestStreamsOfOlderStores has streams without service_name, and lines without detected_level.
func TestStreamsOfOlderStores(t *testing.T) {
	s := newStore(t, inBucket)
	s.add(labels.FromStrings("job", "old"), "level=ERROR msg=failed")
	s.add(labels.FromStrings("job", "old"), "level=INFO msg=failed")
	s.add(labels.FromStrings("job", "new", serviceName, "new"), "E failed", detectedLevel, "error")
	for text, want := range map[string]int{"failed": 3, "level:error": 2, "-level:error": 1, "job:old level:err*": 1} {
		require.Equal(t, want, s.count(s.translate(text).LogQL), text)
	}
}

// TestRefusedLookups translates for a time range that is too long for the store. The queries still find the lines.
func TestRefusedLookups(t *testing.T) {
	s := smallShop(t)
	s.interval.End += int64(100 * 24 * time.Hour)
	for text, want := range map[string]int{
		"service:orders": 2, "env:dev": 2, "http.status>=500": 1, "tags:gift": 1, "items.unit-price:2": 1,
		"wait>400": 1, "dial:tcp": 1, "order_id:A1": 1, "level:warn": 1, "placed": 1,
	} {
		got := s.translate(text)
		require.Equal(t, want, s.count(got.LogQL), "%s\n%s", text, got.LogQL)
		require.Contains(t, strings.Join(got.Notes, " "), "could not look up", text)
	}
}

type brokenQuerier struct{ Querier }

var errBroken = errors.New("the bucket is down")

func (brokenQuerier) Query(context.Context, engine.Params) (engine.Result, error) {
	return engine.Result{}, errBroken
}

func TestFailedLookup(t *testing.T) {
	s := smallShop(t)
	_, err := Translate(s.ctx, brokenQuerier{s.querier}, "tags:gift", s.interval)
	require.ErrorIs(t, err, errBroken)
}

// TestAccessFieldsOfThePage checks that the web page shows the fields that searches find.
func TestAccessFieldsOfThePage(t *testing.T) {
	source, err := os.ReadFile("../../../ui/src/explore/fields/access.ts")
	require.NoError(t, err)
	page := map[string]string{}
	expression := regexp.MustCompile("(?m)^  (\\w+): String.raw`(.*)`,$")
	for _, m := range expression.FindAllStringSubmatch(string(source), -1) {
		page[m[1]] = m[2]
	}
	require.Equal(t, accessFields, page)
}

// FuzzTranslate requires a valid query, or an error with a position in the search.
func FuzzTranslate(f *testing.F) {
	for _, seed := range []string{
		`service:(a OR b*) -"x y" tags:gift`, `NOT (n:[1 TO 5s} OR items.a.b>2KB) level=~"e.*"`,
		`{env="a"} @x.y:* a->b`,
	} {
		f.Add(seed)
	}
	s := smallShop(f)
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := Translate(s.ctx, s.querier, text, s.interval); err != nil {
			require.IsType(t, &syntax.ParseError{}, err, err.Error())
		}
	})
}

func TestLevelsOfSyslog(t *testing.T) {
	s := newStore(t, inBucket)
	for _, level := range []string{"emerg", "alert", "critical", "fatal", "error", "notice", "info"} {
		s.add(serviceStream("kernel"), "a line", detectedLevel, level)
	}
	for text, want := range map[string]int{
		"level:critical": 4, "level:info": 2, "-level:info": 5, "level:notice": 1, "level:emerg": 1, "level:error": 1,
	} {
		require.Equal(t, want, s.count(s.translate(text).LogQL), text)
	}
}
