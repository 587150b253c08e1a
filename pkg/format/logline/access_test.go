package logline

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

const client = `192.0.2.7 - - [14/Mar/2025:08:15:01 +0000] `

var requests = []struct{ line, want string }{
	{client + `"GET /a?q=1 HTTP/1.1" 200 512`, "GET /a 200"},
	{client + `"POST /a HTTP/2.0" 503 0 "-" "odd \"1.5\" agent 2.5" 0.250`, "POST /a 503 250ms"},
	{client + `"GET /a HTTP/1.1" 200 5 "-" "curl/8.1" 77 0.004 [shop-80] [] 10.0.0.1:80`, "GET /a 200 4ms"},
	{client + `"GET /a HTTP/1.1" 200 5 "-" "-" uct=0.001 rt=1.5`, "GET /a 200 1.5s"},
	{client + `"GET /a HTTP/1.1" 404 19 "-" "-" 7 "web@docker" "http://10.0.0.1" 3ms`, "GET /a 404 3ms"},
	{client + `"GET /a HTTP/1.1" 304 - "-" "-"`, "GET /a 304"},
	{`[2025-03-14T08:15:01.1Z] "GET /a HTTP/1.1" 503 UF 0 91 30 - "-" "curl"`, "GET /a 503 30ms"},
	{`[2025-03-14T08:15:01.1Z] "GET /a HTTP/1.1" 200 - via_upstream - "-" 0 91 7 6 "-"`, "GET /a 200 7ms"},
	{`lb[7]: 192.0.2.7:1 [14/Mar/2025:08:15:01.1] in be/s 0/0/1/2/13 502 5 - - "PUT /a HTTP/1.1"`, "PUT /a 502 13ms"},
	{`h2 192.0.2.7:1 10.0.0.1:80 0.000 0.020 0.000 200 200 3 4 "GET http://a/b HTTP/2.0"`, "GET http://a/b 200 20ms"},
	{`[GIN] 2025/03/14 - 08:15:01 | 500 |   1.5ms |  192.0.2.7 | DELETE   "/a"`, "DELETE /a 500 1.5ms"},
	{`INFO shop 10.0.0.1 "GET /a HTTP/1.1" status: 200 len: 1893 time: 0.25`, "GET /a 200 250ms"},
	{`INFO:     192.0.2.7:1 - "GET /a HTTP/1.1" 200 OK`, "GET /a 200"},
	{"GET /a \x1b[32m200\x1b[0m 12.5 ms - 512", "GET /a 200 12.5ms"},
	{`1.1 404 ::1 TCP_MISS/200 503 GET http://a/b? - HIER_DIRECT/::1 text/html`, "GET http://a/b 200"},
	{`squid[7]: 1.1 4 192.0.2.7 TCP_MISS/502 18265 POST http://a/b ann FIRSTUP_PARENT/p -`, "POST http://a/b 502"},
	{`1.1 2 192.0.2.7 TCP_TUNNEL/200 404 CONNECT [::1]:443 - HIER_DIRECT/::1 -`, "CONNECT [::1]:443 200"},
	{`1.1 7 192.0.2.7 NONE_NONE/503 0 CONNECT a:443 - HIER_NONE/- -`, "CONNECT a:443 503"},
	{`1.1 9 192.0.2.7 TCP_MISS_ABORTED/000 404 GET http://a/b - HIER_DIRECT/::1 -`, ""},
	{`worker A/123 404 GET /a done`, "GET /a 404"},
	{`Request finished HTTP/1.1 POST http://a/b text/plain 301 - 502 404 text/css 1.5ms`, "POST http://a/b 502 1.5ms"},
	{`Request finished HTTP/2 POST http://a/b - 301 - 499 - - 2ms`, "POST http://a/b 499 2ms"},
	{`Request finished HTTP/2 PUT http://a/b c.txt text/plain 301 - 204 - - 2ms`, "PUT http://a/b 204 2ms"},
	{`Request finished HTTP/2 GET http://a/b - 301 - - 200ms`, "GET http://a/b 301 200ms"},
	{`Request finished HTTP/2 GET http://a/b - 200 404 - 2ms`, "GET http://a/b 200 2ms"},
	{`Request starting HTTP/1.1 POST http://a/b application/json 503`, ""},
	{`Started GET "/a" for 192.0.2.7`, ""},
	{`read 200 rows for GET /a`, ""},
	{`TARGET /a 200`, ""},
	{`{"request":"GET /a HTTP/1.1" 200}`, ""},
}

func TestParseAccess(t *testing.T) {
	for _, c := range requests {
		got := ""
		if a, ok := ParseAccess([]byte(c.line)); ok {
			got = fmt.Sprintf("%s %s %d", a.Method, a.Path, a.Status)
			if a.HasDuration {
				got += " " + a.Duration.String()
			}
		}
		assert.Equal(t, c.want, got, c.line)
	}
}

func TestRemoteUser(t *testing.T) {
	const date = " [14/Mar/2025:08:15:01 +0000] "
	for line, want := range map[string]string{
		`192.0.2.7 - ann` + date + `"GET /a HTTP/1.1" 200 5 "-" "curl"`:     "ann",
		`shop:80 192.0.2.7 - ann@example.com` + date + `"-" 408 0`:          "ann@example.com",
		`192.0.2.7 - -` + date + `"GET /a HTTP/1.1" 200 5`:                  "",
		`192.0.2.7 - ""` + date + `"GET /a HTTP/1.1" 401 5`:                 "",
		`192.0.2.7 - svc` + date + `"GET / HTTP/1.1" 200 5 remote_user=eve`: "",
		`192.0.2.7 shop INFO [main] GET /a 200`:                             "",
		`192.0.2.7 - INFO [main] GET /a 200`:                                "",
		`INFO 192.0.2.7 ann "GET /a HTTP/1.1" 200 5`:                        "",
	} {
		request, ok := new(Reader).Request([]byte(line), RemoteUser)
		assert.True(t, ok, line)
		assert.Equal(t, want, string(request.Append(nil, RemoteUser)), line)
	}
}

// TestWantedPartAgainstPlain compares each part with that of the whole request, in lines that lose random words.
func TestWantedPartAgainstPlain(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	lines := []string{`[2025-03-14T08:15:01.1Z] "GET /a/7 HTTP/1.1" 200 - 0 91 7 6 "192.0.2.9" "curl"`}
	for _, c := range requests {
		lines = append(lines, c.line)
	}
	for _, line := range slices.Repeat(lines, 20) {
		words := slices.DeleteFunc(strings.Fields(line), func(string) bool { return random.IntN(20) == 0 })
		drawn := []byte(strings.Join(words, " "))
		whole, _ := new(Reader).Request(drawn, Parts)
		for part := range Parts {
			alone, _ := new(Reader).Request(drawn, part)
			assert.Equal(t, whole.Append(nil, part), alone.Append(nil, part), "the %s differs in %s", part, drawn)
		}
	}
}
