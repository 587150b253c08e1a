package search

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
)

func storeOf(t *testing.T, lines ...string) *store {
	s := newStore(t, inBucket)
	for _, line := range lines {
		s.add(serviceStream("shop"), line, detectedLevel, "info")
	}
	return s
}

// TestNotesBesideResults has searches that find lines, but not those that were meant.
func TestNotesBesideResults(t *testing.T) {
	testshort.Skip(t)
	s := storeOf(t,
		`dial tcp redis:6379: refused`, `{"err":"dial tcp redis:6379: refused"}`, `{"url":"redis://redis:6380/0"}`,
		`job ended with exit code -1`, `job ended with exit code 0`, `ran rm -rf /x`, `ran rm /y`, `404 NOT FOUND`,
		`{"ip":"10.1.2.3","status":404,"user":"ann","msg":"the health check passed","size":4096}`,
		`{"user":"Ann","msg":"timeout","wait":"3s"}`, `{"user":"robert","msg":"read timeout"}`, `user=anna`,
		`shop=north n=2000`, `saw {'shop': 'north'}`, `{"n":"1,234"}`)
	s.add(serviceStream("mail"), "sent")

	for text, want := range map[string]struct{ note, suggestion string }{
		`redis:6379`:              {"put it in quotes", `"redis:6379"`},
		`-redis:6379`:             {"put it in quotes", `-"redis:6379"`},
		`sent OR redis:6380`:      {"put it in quotes", `sent OR "redis:6380"`},
		`exit code -1`:            {"read as a negation", `exit code "-1"`},
		`rm -rf`:                  {"read as a negation", `rm "-rf"`},
		`404 NOT FOUND`:           {"read as a negation", `404 "NOT FOUND"`},
		`-ip:10.0.0.0/8`:          {"IP address ranges", ""},
		`-msg:"*health check*"`:   {"only outside of quotes", "-msg:*health*check*"},
		`-"*health check*"`:       {"only outside of quotes", ""},
		`-msg:"health check"`:     {"whole value of msg", "-msg:*health*check*"},
		`-msg=~health`:            {"whole value of msg", ""},
		`-status:400-499`:         {"Values include 404", ""},
		`-wait>1KB`:               {"Values include 3s", ""},
		`-level:erorr`:            {"read as a level", ""},
		`-service:mial`:           {"name of a service", "-service:mail"},
		`-mail`:                   {"also the name of a service", "-service:mail"},
		`user:(anna OR robbert)`:  {"matches user:robbert", "user:(anna OR robert)"},
		`user:ann`:                {"case matters. Values include Ann", ""},
		`msg:timeout`:             {`Values include "read timeout"`, ""},
		`shop:north`:              {"not in a field", ""},
		`n>1000`:                  {`not read as numbers. Values include "1,234"`, ""},
		`size<1GB`:                {"taken as bytes", ""},
		`user:anna OR size>=1GiB`: {"taken as bytes", ""},
	} {
		t.Run(text, func(t *testing.T) {
			got := s.advise(text)
			require.NotZero(t, s.count(got.LogQL))
			require.Contains(t, strings.Join(got.Notes, "\n"), want.note)
			require.Equal(t, want.suggestion, strings.Join(got.Suggestions, "|"))
		})
	}

	for _, text := range []string{
		`"redis:6379"`, `exit code "-1"`, `-healthz`, `-user:zoe`, `user=anna`, `user:(ann OR Ann)`, `msg:"timeout"`,
		`status:(404 OR 502)`, `-status:5xx`, `-level:debug`, `-service:billing`, `-size>9000`, `-"SELECT * FROM"`,
	} {
		t.Run(text, func(t *testing.T) { require.Empty(t, s.advise(text).Notes) })
	}
}

// TestChecksReadTheFirstLines requires that only a reason in the first lines makes a check read further.
func TestChecksReadTheFirstLines(t *testing.T) {
	s := storeOf(t, `{"err":"dial redis:6379 for user:ann"}`)
	for i := range 1000 {
		s.add(serviceStream("shop"), fmt.Sprint("dial redis:6379 for user=ann, attempt ", i))
	}
	require.Empty(t, s.advise("user:ann").Notes)
	require.Equal(t, []string{`"redis:6379"`}, s.advise("redis:6379").Suggestions)
}

// TestReadings has a search, a line that it finds, and a similar one that it does not find.
func TestReadings(t *testing.T) {
	for name, c := range map[string][3]string{
		"a color before the value": {"user:u1234", "INF \x1b[36muser=\x1b[0mu1234", "INF \x1b[36muser=\x1b[0mxu1234"},
		"a color before an ID":     {"id:4bf92f3577b3", "id=\x1b[1m4bf92f3577b3\x1b[0m", "id=\x1b[1m4bf92f3577b4"},
		"commas":                   {"took>100", "user=ann, took=250, ok=true", "user=bob, took=5, ok=true"},
		"commas without blanks":    {"took:250", "user=ann,took=250", "user=bob took=5"},
		"full-width commas":        {"user:anna", "INFO 好，user=anna，n=1", "INFO 好，user=annabel，n=1"},
		"full-width in logfmt":     {"took>100", "user=ann，took=250", "user=bob took=5"},
		"an ID before a full stop": {"id:4bf92f3577b3", "INFO id=4bf92f3577b3。", "INFO id=4bf92f3577b4。"},
		"a full-width colon":       {"订单号:47110", "INFO 好，订单号：47110", "INFO 好，订单号：47111"},
		"a request with commas":    {"level:error", "method=GET, path=/, code=502,", "method=GET, path=/, code=200,"},
		"Cyrillic in JSON":         {"город:Омск", `{"улица":"Мира","город":"Омск"}`, `{"улица":"Омск","город":"Уфа"}`},
		"another key alone":        {"город:Омск", `{"город":"Омск"}`, `{"улица":"Омск"}`},
		"nested Chinese":           {"用户.城市:北京", `{"用户":{"城市":"北京"}}`, `{"用户":{"姓名":"北京"}}`},
		"Greek in logfmt":          {"πόλη:a", `οδός=b πόλη=a`, `οδός=a πόλη=b`},
		"Hindi in text":            {"नाम:a", `INFO काम=b, नाम=a`, `INFO काम=a`},
		"the name in LogQL":        {"gr__e:1", `{"größe":1}`, `{"größe":2}`},
		"an object in an array":    {`a:"{\"b\":1}"`, `{"a":[{"b":2},{"b":1}]}`, `{"a":[{"b":2}]}`},
		"megabytes":                {"free_mb<1GB", `{"free_mb":20}`, `{"free_mb":4096}`},
		"mebibytes":                {"heapMiB:1GiB", `heapMiB=1024`, `heapMiB=1000`},
		"a unit within the name":   {"disk.kb_read>1.5MB", `{"disk":{"kb_read":1501}}`, `{"disk":{"kb_read":1500}}`},
		"a number beside a size":   {"limit_gb>2", `limit_gb=3GB`, `limit_gb=3MB`},
		"large integers":           {"id>9007199254740992", `id=9007199254740993`, `id=9007199254740992`},
		"large negative integers":  {"id<=-9007199254740993", `id=-9007199254740993`, `id=-9007199254740992`},
	} {
		for storage, opts := range storages {
			t.Run(name+"/"+storage, func(t *testing.T) {
				s := newStore(t, opts)
				for _, pod := range []string{"own", "shared"} {
					s.add(serviceStream("a", "pod", pod), c[1], detectedLevel, "info")
					s.add(serviceStream(choose(pod == "own", "b", "a"), "pod", pod), c[2], detectedLevel, "info")
				}
				require.Equal(t, []int{0, 2}, s.find(s.translate(c[0]).LogQL))
				require.Equal(t, []int{1, 3}, s.find(s.translate("-"+c[0]).LogQL))
			})
		}
	}
}
