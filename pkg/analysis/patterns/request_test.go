package patterns

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func accessLine(request string) string {
	return `192.0.2.7 - - [14/Mar/2026:08:00:00 +0000] "` + request + ` HTTP/1.1" 200 5 "-" "curl/8.1"`
}

// textsOf mines lines, and returns their patterns with the lines of each.
func textsOf(t *testing.T, lines ...string) map[string]int64 {
	t.Helper()
	m := NewMiner(DefaultConfig())
	for _, line := range lines {
		m.Train(1, []byte(line), "")
	}
	found := m.Patterns()
	foldNames(found)
	texts := map[string]int64{}
	for _, p := range found {
		texts[p.Text] += p.Lines()
	}
	return texts
}

func TestRequests(t *testing.T) {
	f := func(want string, lines ...string) {
		t.Helper()
		assert.Equal(t, map[string]int64{want: int64(len(lines))}, textsOf(t, lines...))
		requireMatches(t, DefaultConfig(), lines)
	}
	f("<_>GET /healthz <_>", accessLine("GET /healthz"),
		`[2026-03-14T08:15:01.1Z] "GET /healthz HTTP/2" 503 UF 0 91 30`)
	f("<_>GET / <_>", accessLine("GET /"))
	f("<_>PUT /v2/orders/<_>/items <_>", accessLine("PUT /v2/orders/17/items"),
		accessLine("PUT /v2/orders/0b9f6c1e-53a4-4c0e-9a55-7e1d2f3c4b5a/items"),
		accessLine("PUT /v2/orders/a@b.c/items"))
	f("<_>GET /search?<_>", accessLine("GET /search?q=tea"), accessLine("GET /search?page=2&q=a/b"))
	f(`<_>DELETE   "/a/<_>"`, `[GIN] 2026/03/14 - 08:15:01 | 500 |   1.5ms |  192.0.2.7 | DELETE   "/a/7"`)
	f("GET /a <_>", "GET /a 200 12ms", "GET /a 404 1ms")
	f("<_>GET /a <_>", fmt.Sprintf(`{"log":%q,"stream":"stdout"}`, accessLine("GET /a")+"\n"))
	// Access logs in JSON and logfmt.
	f(`<_>"method":"GET"<_>"uri":"/a/<_>"<_>`, `{"ip":"a","method":"GET","uri":"/a/1","status":200}`,
		`{"ip":"b","method":"GET","uri":"/a/2","status":500,"upstream":"c"}`)
	f(`<_>"request": "GET /a <_>`, `{"status": "200", "request": "GET /a HTTP/1.1"}`)
	f(`<_>"msg":"handled request"<_>"method":"GET"<_>"uri":"/a?<_>`,
		`{"msg":"handled request","request":{"method":"GET","uri":"/a?b"},"status":200}`)
	f(`method=GET<_>path=/a msg=served<_>`, `method=GET path=/a msg=served status=200`)
	f(`<_>request failed method=GET<_>path=/a <_>`,
		`2026/03/14 08:15:01 ERROR request failed method=GET path=/a code=500`)
	// Other lines that name a request.
	f(`<_>msg="cache miss"<_>`, `method=GET path=/a msg="cache miss" n=1`, `method=GET path=/b msg="cache miss" n=1`)
	f(`read <_> rows for GET <_>`, `read 200 rows for GET /a`, `read 3 rows for GET /b`)
}

// Many names in one place of a path become a wildcard, but a few routes and a frequent one do not.
func TestNamesInPaths(t *testing.T) {
	var lines []string
	for i := range 100 {
		name := fmt.Sprintf("%c%cx", 'a'+i%26, 'a'+i/26)
		lines = append(lines, accessLine("GET /users/"+name+"/posts/"+name+"y"), accessLine("GET /"+name+".php"),
			accessLine("GET /healthz"), accessLine("GET /api/"+[]string{"cart", "orders", "stock", "health"}[i%4]))
	}
	require.Equal(t, map[string]int64{
		"<_>GET /users/<_>/posts/<_> <_>": 100,
		"<_>GET /<_> <_>":                 100,
		"<_>GET /healthz <_>":             100,
		"<_>GET /api/cart <_>":            25,
		"<_>GET /api/orders <_>":          25,
		"<_>GET /api/stock <_>":           25,
		"<_>GET /api/health <_>":          25,
	}, textsOf(t, lines...))
}
