package ingestrules

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/push/wire"
)

// maskerOf returns a function that masks a line by an expression, if that is not empty, and by detectors.
func maskerOf(t testing.TB, expr string, detect ...string) func(string) string {
	t.Helper()
	r := Rule{Name: "r", Match: `{a="b"}`, Action: Mask, Detect: detect}
	if expr != "" {
		r.Regex = &expr
	}
	set, mistakes := Compile([]Rule{r})
	require.Empty(t, mistakes)
	var buf scratch
	return func(line string) string {
		masked, _ := set.rules[0].masker.maskLine(&wire.PushEntry{Line: []byte(line)}, 0, &buf)
		return string(masked)
	}
}

var marked = regexp.MustCompile(`«[^»]*»`)

// requireMasks checks lines whose secrets stand between « and ».
func requireMasks(t *testing.T, mask func(string) string, lines ...string) {
	t.Helper()
	for _, line := range lines {
		plain := strings.NewReplacer("«", "", "»", "").Replace(line)
		require.Equal(t, marked.ReplaceAllString(line, Masked), mask(plain))
	}
}

func TestCards(t *testing.T) {
	mask := maskerOf(t, "", "card")
	for _, card := range []string{
		"4111111111111111", "4111 1111 1111 1111", "4111-1111-1111-1111", "4222222222222", "4222 222 222 222",
		"5555555555554444", "2223003122003222", "378282246310005", "3782 822463 10005", "30569309025904",
		"3056 930902 5904", "6011111111111117", "3530111333300000", "6205500000000000004", "6205 5000 0000 0000 004",
	} {
		for indent := range 14 {
			requireMasks(t, mask, strings.Repeat("x", indent)+"=«"+card+"»", "«"+card+"»"+strings.Repeat(".", indent))
		}
	}
	requireMasks(t, mask,
		"«4111111111111111» «5555555555554444»,«378282246310005»",
		"«4111 1111 1111 1111» «5555 5555 5555 4444»",
		"2026-03-14 12 «4111 1111 1111 1111» 12/28 737",
		"9.50 «4111-1111-1111-1111» 2028", "1,«4111111111111111»,2", "visa-«4111111111111111»", "卡号«4111111111111111»号",
		`a\n«4111111111111111»\n`, "card%3D«4111111111111111»%26", "a%20«4111111111111111»",
		"\x1b[1m«4111111111111111»",
		"4111111111111112", "1234567890123452", "411111111117", "41111111111111111115",
		"x4111111111111111", "4111111111111111f", "id_4111111111111111", "994111111111111111", "0.4111111111111111",
		"4111111111111111.5", "41111111-1111-1111-1111-111111111111", "0a1b2c3d-4111-1111-1111-1111abcdefab",
		"7f3-4111111111111111", "4111111111111111-0b", "4111 1111 11 11 1111", "411111 1111111111",
	)
}

// A tenth of all numbers has a valid check digit.
func TestTimestampsAreNoCards(t *testing.T) {
	mask := maskerOf(t, "", "card")
	for at := time.Date(2002, 1, 1, 0, 0, 0, 0, time.UTC); at.Year() < 2039; at = at.Add(77777777777777) {
		requireMasks(t, mask, fmt.Sprint(at.UnixMilli(), at.UnixMicro(), at.UnixNano()), at.Format("20060102150405"))
	}
}

func TestEmails(t *testing.T) {
	requireMasks(t, maskerOf(t, "", "email"),
		"«ann@example.org»", "to=<«ann.b+x@mail.example.co.uk»>, «BOB_1@EXAMPLE.ORG».", "'«o'brien@example.org»'",
		"«jürgen@müller.example»", `«j\u00fcrgen@example.org»`, `\u003c«ann\u002Bx\u0040example.org»\u003e`,
		`to:\n«ann@example.org»\n`, "?mail=«ann%40example.org»&x=1", "用户«ann@example.org»登录", "«1@a-1.example»:25",
		"b'«ann@example.org»'", "app@postgres", "root@10.0.0.1", "react@18.2.0", "getty@tty1.service", "logo@2x.png",
		"@example.org", "a@", "a@.org",
	)
}

func TestBearerTokens(t *testing.T) {
	requireMasks(t, maskerOf(t, "", "bearer"),
		"Authorization: Bearer «eyJh.eyJz-_.c2ln»", "bearer «abc» BEARER  «a/b+c==», x", `{"h":"bEaReR «a\/b\u003d»"}`,
		"auth=Bearer%20«abc»&x", `x\nBearer «1|abc»\n`, "map[Authorization:[Bearer «abc»]]",
		`Bearer "«abc»" Bearer ""«+abc»"" Bearer b'«abc»' Bearer “«abc»” Bearer '«cut»`, "Bearer «Bearer» «abc»",
		`"Bearer "+token`, `{"Bearer ":1,"a":"Bearer ","b":2}`, `auth="Bearer " user=7`,
		"invalid bearer token.", `Bearer realm="x"`, "pallbearer abc", "bearers abc", "Bearer ", "Bearer",
	)
}

func TestExpressions(t *testing.T) {
	f := func(expr string, lines ...string) { t.Helper(); requireMasks(t, maskerOf(t, expr), lines...) }
	f(`pw=(\S+)`, "pw=«a» pw=«b»\npw=«\xff»", "pw= a", "")
	f(`sk_\w+`, "«sk_a» «sk_b»")
	f(`a=(\d+) b=(\d+)`, "a=«1» b=2")
	f(`a=(\d+)|b=(\d+)`, "a=«1» b=«2»")
	f(`pw(=\S+)?`, "pw pw«=a»")
	f(`pw=(\w*)`, "pw= pw=«a»")
	f(`x*`, "a«xx»b")
	f(`(?i)^(?:pw|token)=(\S+)`, "TOKEN=«a» pw=b")
	requireMasks(t, maskerOf(t, `key=(\w+ \d+)`, "card", "email"),
		"key=«a 4111 1111 1111 1111» x", "«4111111111111111@example.org»")
}

func TestMetadataIsOneValue(t *testing.T) {
	x, err := compileExpression(`pw=(\S+)|pin=(\d\d)`)
	require.NoError(t, err)
	require.Equal(t, []span{{end: len("two words")}}, x.findInPair(nil, []byte("pw=two words"), len("pw=")))
	require.Equal(t, []span{{end: 2}}, x.findInPair(nil, []byte("pin=1234 5"), len("pin=")))
}

func TestJSONStaysValid(t *testing.T) {
	f := func(expr, line, want string) {
		t.Helper()
		require.Equal(t, want, maskerOf(t, expr, "card", "email")(line))
	}
	f("", `{"a":4111111111111111,"b":[1, 4111111111111111]}`, `{"a":"[masked]","b":[1, "[masked]"]}`)
	f("", `{"log":"{\"a\": 4111111111111111}"}`, `{"log":"{\"a\": \"[masked]\"}"}`)
	f("", `1,"{""a"":4111111111111111}"`, `1,"{""a"":""[masked]""}"`)
	f("", `INFO body={"a":4111111111111111}`, `INFO body={"a":"[masked]"}`)
	f("", `{"ann@example.org":":4111111111111111,"}`, `{"[masked]":":[masked],"}`)
	f(`pw=(\S+)`, `{"a":"pw=x","b":1,"c":"pw=y\"z","d":"pw=","e":2}`,
		`{"a":"pw=[masked]","b":1,"c":"pw=[masked]","d":"pw=","e":2}`)
	f(`"pw":(\S+)`, `{"pw":"x","o":{"pw":-1.5},"b":1}`, `{"pw":"[masked]","o":{"pw":"[masked]"},"b":1}`)
	f(`"pw":"[^"]+"`, `{"pw":"x","b":1}`, `{"[masked]":"[masked]","b":1}`)
	f(`"keys":(\[.*?\])`, `{"keys":["x",2],"b":1}`, `{"keys":["[masked]","[masked]"],"b":1}`)
	f(`pw\\?":\\?"([^"]+)`, `{"log":"{\"pw\":\"x\"}"}`, `{"log":"{\"pw\":\"[masked]\"}"}`)
	f(`00e4x\\u0`, `["a\u00e4x\u00e4b"]`, `["a[masked]b"]`)
	// What only looks like JSON is plain text, in which a quote ends no secret.
	f(`pw=(\S+)`, `{"a":"pw=x"y"} b`, `{"a":"pw=[masked] b`)

	many := maskerOf(t, `pw=(\S+)`)("[" + strings.Repeat(`"pw=secret",`, 2*maxRestarts) + `"pw=secret"]`)
	require.True(t, json.Valid([]byte(many)))
	require.NotContains(t, many, "secret")
}

// plainMask masks a text without the fast paths: without guards, and with a search for cards at each byte.
func plainMask(text []byte, x *expression) string {
	var dec decoder
	plain, _ := dec.Decode(text)
	spans := findCardsIn(nil, text, 0, len(text))
	for _, s := range findBearerTokens(findEmails(findCardsIn(nil, plain, 0, len(plain)), plain), plain) {
		spans = append(spans, span{start: dec.SentPosition(s.start), end: dec.SentPosition(s.end)})
	}
	var sent []span
	for _, match := range x.re.FindAllSubmatchIndex(text, -1) {
		if s := secretOf(match, 0); s.start < s.end {
			sent = append(sent, s)
		}
	}
	unguarded := *x
	unguarded.guard = mustGuard("")
	if x.unanchored != nil {
		unguarded.unanchored = &expression{re: x.unanchored.re, guard: unguarded.guard}
	}
	spans = append(spans, unguarded.withDecoded(sent, text, dec.layers[:])...)
	masked, _ := replace(&document{text: text}, &dec, merge(spans))
	return string(masked)
}

var fuzzedExpressions = []string{
	`pw=(\S+)`, `(?i)(?:PW|token)[=:] ?(\w*)`, `^a.|"\S+?$`, `\d{3}\\?.`, `[^,]{5}`, `\bu0`, `^\S+|\w+@\w+`,
}

// randomLine returns a line of the pieces of secrets.
func randomLine(random *rand.Rand) (line string) {
	pieces := []string{
		"4111111111111111", "4222222222222", "4111", "1111", "1111 ", "1111-", " ", "-", ".", ":", "/", "0", "a", "pw=",
		"Pw:", "toKen=", "\xb1", "\n", `"`, `\`, "%20", "ä", ",", "@b.org", "%40c.de", "Bearer ",
		"+", "1111+", "%", "%25", "40", `\x22`, "#012", "&#64;d.fr", "\x1b[1m", `%42earer\t`,
	}
	for range random.IntN(25) {
		line += pieces[random.IntN(len(pieces))]
	}
	return line
}

func TestFastPathsAgainstPlain(t *testing.T) {
	testshort.Skip(t)
	random := rand.New(rand.NewPCG(1, 2))
	for _, expr := range fuzzedExpressions {
		mask := maskerOf(t, expr, "card", "email", "bearer")
		x, err := compileExpression(expr)
		require.NoError(t, err)
		for range 3000 {
			line := randomLine(random)
			require.Equal(t, plainMask([]byte(line), x), mask(line), "%s in %q", expr, line)
			text, err := json.Marshal(map[string]any{"a": line, line: []any{4111111111111111, nil, line}})
			require.NoError(t, err)
			require.True(t, json.Valid([]byte(mask(string(text)))), "%s in %s", expr, text)
		}
	}
}

func FuzzMask(f *testing.F) {
	f.Add(`{"a":"pw=x\u00e4 Bearer a%40b.org","n":[4111111111111111]}`)
	f.Add("4111 1111 1111 1111 o'b@example.org " + strconv.Quote(`{"a":4111111111111111}`))
	var masks []func(string) string
	for _, expr := range fuzzedExpressions {
		masks = append(masks, maskerOf(f, expr, "card", "email", "bearer"))
	}
	f.Fuzz(func(t *testing.T, line string) {
		isJSON := newDocument([]byte(line)).isJSON && json.Valid([]byte(line))
		for _, mask := range masks {
			if masked := mask(line); isJSON {
				require.True(t, json.Valid([]byte(masked)), masked)
			}
		}
	})
}
