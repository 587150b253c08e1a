package search

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

const all = `{service_name=~".+|"}`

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
	for text, want := range map[string]string{
		"":                              all,
		"*":                             all,
		`service_name:(orders OR pay*)`: `{service_name=~"orders|pay.*"}`,
		`a AND service_name:b -c:1`:     `{service_name="b"} | __search__=~"? a -c:1"`,
		`{env="prod"} "a b"`:            "{env=\"prod\"} | __search__=~`? \"a b\"`",
		`a AND =b`:                      all + ` | __search__=~"? (a) (=b)"`,
		`{env="prod"} |= "placed"`:      `{env="prod"} |= "placed"`,
	} {
		got, err := Translate(text)
		require.NoError(t, err)
		require.Equal(t, want, got.LogQL)
	}
}

func TestLinesOfSearches(t *testing.T) {
	s := smallShop(t)
	for want, texts := range map[string][]string{
		"[]": {`--force 12:30`, `"con*"`, `rare=1`, `host:db1`, `n:"3.0"`, `n:03`, `-*`, `info`, `size>5s`},
		"[0]": {
			`placed -healthz`, `@http.status:5xx`, `took_ms < 1.5s`, `n:[-1 TO 3]`, `n:3.0`, `n:3e0`, `tags:gift`,
			`http:*`,
			`items[].unit-price:2`, `_exists_:n`, `n : 3`, `n IN (2, 3)`, `tags:in("gift",x)`, `n:2..4`,
			`+placed && !x`,
			`_msg:place`, `msg:=placed`, `msg:~"p.*"`, `msg='placed'`, `env:prod and not level:error`, `"msg":"placed"`,
		},
		"[1]": {
			`connect() http://db`, `con*()`, `@timestamp:t`, `"user name":ann`, `host_extracted:db1`, `service:x`,
			`'to http'`, `“to http”`, `severity:err`,
		},
		"[2]":   {`"dial:tcp" a->b`, `level:30`, `wait:>=500`, `wait:0.5s`, `size>1KB`, `size:2000B`},
		"[3]":   {`level=WARNING`, `order.id=A1`, `a1`, `msg:""`},
		"[0 1]": {`placed OR "to http" msg`, `placed || connect`, `n:3 or level:error`, `service.name:orders`},
		"[2 3]": {`service:payments env!=prod`, `-env:(prod or test)`, `env NOT IN (prod)`, `env <> prod`},
	} {
		for _, text := range texts {
			assert.Equal(t, want, fmt.Sprint(s.find(s.translate(text).LogQL)), text)
		}
	}
}

func TestLongNumbersAreExact(t *testing.T) {
	s := newStore(t, inBucket)
	s.add(serviceStream("a"), `{"id":1234567890123456789}`)
	s.add(serviceStream("a"), `{"id":1234567890123456788}`)
	require.Equal(t, []int{1}, s.find(s.translate("id:1234567890123456788").LogQL))
}

func TestRequestsInAttributes(t *testing.T) {
	for _, opts := range storages {
		s := newStore(t, opts)
		for _, status := range []string{"200", "502"} {
			s.add(serviceStream("a"), "served", detectedLevel, "info",
				"http_request_method", "GET", "url_path", "/"+status, "http_response_status_code", status)
		}
		for _, text := range []string{"status:502", "level:error", "path:/502", "method:GET -status<300"} {
			require.Equal(t, []int{1}, s.find(s.translate(text).LogQL), text)
		}
		require.Equal(t, "error=1 info=1", s.groups("level"))
	}
}

func TestTermsAsTyped(t *testing.T) {
	s := smallShop(t)
	want := []string{`{env="prod"}`, "a OR b", "NOT c", `-"d e"`, "n:(1 OR 2)", "n > 1", "(f g)", "n:[1 TO 2]"}
	require.Equal(t, want, s.translate(" "+strings.Join(want[:4], "  ")+" AND "+strings.Join(want[4:], "\n")).Terms)
	metric := `sum by (env) (rate({env="prod"}[1m]))`
	require.Equal(t, []string{}, s.translate(metric).Terms)
}

func TestLabelOfEarlierLinesIsNoMissingField(t *testing.T) {
	s := smallShop(t)
	s.interval.Start -= int64(6 * time.Hour)
	s.add(serviceStream("cron", "job", "backup"), "done")
	s.interval.Start += int64(6 * time.Hour)
	want := "Nothing in this time range matches job:backup. job is a stream label of earlier lines."
	require.Equal(t, []string{want}, s.advise("job:backup").Notes)
}

func TestNotesAndSuggestions(t *testing.T) {
	s := smallShop(t)
	for _, c := range []struct{ text, note, suggestion string }{
		{"service:paymnets x", "matches service:paymnets. It is read as the name of a service", "service:payments x"},
		{"msg service:ord", "matches service:ord.", "msg service:orders"},
		{"http.stauts>=500", "no line has that field", "http.status>=500"},
		{"evn:prod", "no line has that field", "env:prod"},
		{"-evn:prod", "no line has that field", "-env:prod"},
		{"placed OR evn:prod", "no line has that field", "placed OR env:prod"},
		{"status:error", "For the level of a line, write level:error.", "level:error"},
		{"-status:info", "For the level of a line, write level:info.", "-level:info"},
		{"status:debug", "For the level of a line, write level:debug.", ""},
		{"dial:tcp", "dial is read as the name of a field", `"dial:tcp"`},
		{"msg:connect", "whole value of msg", "msg:*connect*"},
		{"-msg:connect", "whole value of msg", "-msg:*connect*"},
		{"msg:Placed", "case matters", "msg:placed"},
		{"host:db1", "takes precedence", "host_extracted:db1"},
		{"placed charged", "matches charged together with placed", ""},
		{"level:debug", "Values include error, info, warn", ""},
		{"size>5s", "Values include 2KB", ""},
		{"-msg:plac?d", "only wildcard", "-msg:placed"},
		{"-/pl.ced/", "regular expression", ""},
		{"env:prod,dev", "one value", "env:(prod OR dev)"},
		{`{n="3"}`, "selector of stream labels", ""},
		{"n!=null", "null is taken as text", `n!=""`},
		{"payments", "also the name of a service", "service:payments"},
		{"placed or failed", "The operator is OR", "placed OR failed"},
		{"a AND b OR c", "OR binds tighter", ""},
		{"took_ms: 7", "remove the space after the colon", "took_ms:7"},
		{"http.status:400..499", "Values include 502", ""},
		{"wait>5", "means milliseconds", ""},
		{"n>5s", "taken as milliseconds", ""},
	} {
		got := s.advise(c.text)
		assert.Contains(t, strings.Join(got.Notes, "\n"), c.note, c.text)
		assert.Equal(t, c.suggestion, strings.Join(got.Suggestions, "|"), c.text)
	}
	require.Empty(t, s.advise("service:orders took_ms>5 tags:gift placed -msg:other").Notes)
}

// TestErrors marks the position of each error with a caret.
func TestErrors(t *testing.T) {
	for marked, want := range map[string]string{
		"http.status:(502 OR^":      "expected a term",
		"http.status:^(502":         "not closed",
		"http.status:(502 ^404)":    "expected OR or AND",
		"http.status:^[400 TO":      "expected a range",
		"http.status:^[499 TO 400]": "lower bound",
		"http.status:^[a TO b]":     "expected a number",
		"http.status>^abc":          "expected a number",
		"http.status>=^":            "expected a value",
		"msg:^'a b":                 "unexpected quote",
		`msg=~^"("`:                 "regexp",
		`ä ^"b`:                     "not closed",
		`"a"^b`:                     "closing quote",
		`^""`:                       "empty",
		"a^)":                       "unexpected )",
		"(^)":                       "expected a term",
		"^OR a":                     "expected a term",
		"a AND ^AND b":              "expected a term",
		"a NOT^":                    "expected a term",
		"a | ^spath":                "unknown pipe",
		"a ^_time:5m":               "time filters",
		`{env=^} a`:                 "expected",
		`rate({env="prod"}[1m]^`:    "expected",

		strings.Repeat("(", searchexpr.MaxDepth) + "^(a":   "levels deep",
		strings.Repeat("NOT ", searchexpr.MaxDepth) + "^a": "levels deep",
		strings.Repeat("a ", searchexpr.MaxTerms) + "^a":   "terms",
		strings.Repeat("a", searchexpr.MaxBytes) + "^a":    "bytes",
	} {
		before, after, _ := strings.Cut(marked, "^")
		_, err := Translate(before + after)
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

type brokenQuerier struct{ Querier }

var errBroken = errors.New("the bucket is down")

func (brokenQuerier) Query(context.Context, engine.Request) (engine.Result, error) {
	return engine.Result{}, errBroken
}

func TestFailedLookup(t *testing.T) {
	s := smallShop(t)
	got := &Advice{}
	s.parse("tags:gift").Advise(s.ctx, brokenQuerier{s.querier}, s.interval, got)
	require.Len(t, got.Notes, 1)
	require.Contains(t, got.Notes[0], errBroken.Error())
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
		s.t = t
		_, err := Translate(text)
		if err != nil {
			require.IsType(t, &syntax.ParseError{}, err, err.Error())
		} else if s.parse(text).search != nil {
			s.find(s.advise(text).LogQL)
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
