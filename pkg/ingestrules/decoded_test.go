package ingestrules

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/push/wire"
)

// passwordRules returns the three expressions for passwords in the manual.
func passwordRules(t testing.TB) (expressions []string) {
	manual, err := os.ReadFile("../../docs/ingest-rules.md")
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(manual), "### Passwords")
	for _, m := range regexp.MustCompile(`regex: '(.*)'`).FindAllStringSubmatch(section, 3) {
		expressions = append(expressions, strings.ReplaceAll(m[1], "''", "'"))
	}
	require.Len(t, expressions, 3)
	return expressions
}

// pushThrough returns a function that pushes lines through a mask for each expression.
func pushThrough(t testing.TB, expressions ...string) func(lines ...string) []wire.PushEntry {
	var rules []Rule
	for i := range expressions {
		rules = append(rules, Rule{Name: fmt.Sprint(i), Match: `{a="b"}`, Action: Mask, Regex: &expressions[i]})
	}
	set, mistakes := Compile(rules)
	require.Empty(t, mistakes)
	var s Stream
	return func(lines ...string) (entries []wire.PushEntry) {
		for _, line := range lines {
			entries = append(entries, wire.PushEntry{Line: []byte(line)})
		}
		s.Bind(set, "fake", labels.FromStrings("a", "b"), 1, pushedMetadata{})
		defer s.Release()
		for i := range entries {
			s.Apply(entries, i)
		}
		return entries
	}
}

func wrapperOf(format string, quote func(string) string) func(string) string {
	return func(line string) string { return fmt.Sprintf(format, quote(line)) }
}

func quotedInJSON(text string) string { return strings.TrimSuffix(inJSON(text)[len(`{"log":`):], "}") }

// carriers write a line into another one.
var carriers = map[string]func(string) string{
	"none":    func(line string) string { return line },
	"docker":  wrapperOf(`{"log":%s,"stream":"stdout"}`, func(line string) string { return quotedInJSON(line + "\n") }),
	"vector":  wrapperOf(`{"host":"a","message":%s,"n":1}`, quotedInJSON),
	"logfmt":  wrapperOf(`stream=stdout log=%s n=1`, quotedInJSON),
	"journal": wrapperOf(`{"MESSAGE":%s,"PRIORITY":"6"}`, quotedInJSON),
	"dotnet":  wrapperOf(`{"Message":"%s","EventId":3}`, escapeBytes(`\u%04X`, `"\'+<>&`)),
	"gson":    wrapperOf(`{"message":"%s","n":1}`, escapeBytes(`\u%04x`, `"\'=<>&`)),
}

// A secret is masked alike bare, escaped, coloured and in each wrapper, and nothing else in the line changes.
func TestSecretsAreMaskedAlikeInAllCarriers(t *testing.T) {
	const dim, bold, reset = "\x1b[2m", "\x1b[1;35m", "\x1b[0m"
	type lines struct{ forms, secrets []string }
	plain, quoted := []string{"hunter2", "a+b/c", "p%20w", "grün"}, []string{"hunter2", "two words", `a\"b`, "a+b"}
	for name, c := range map[string]struct {
		expressions []string
		lines       []lines
	}{
		"short": {[]string{`"password":"([^"]*)"`, `token=(\S+)`, `"key":"([\w+/]+)"`}, []lines{
			{[]string{
				"login token=%s user=7", "token=%s", `{"msg":"token=%s","user":7}`, `body {"password":"%s","user":7}`,
				`{"name":"ann","password":"%s"}`, bold + "token" + reset + dim + "=" + reset + "%s " + dim + "user=7",
				dim + "token" + reset + "=" + bold + "%s" + reset + " user=7", bold + "token=%s" + reset + " user=7",
			}, plain},
			{[]string{`{"key":"%s","user":7}`}, plain[:2]},
		}},
		"manual": {passwordRules(t), []lines{
			{[]string{
				"login password=%s user=7",
				dim + "password" + reset + "=" + bold + "%s" + reset + " user=7",
			}, plain},
			{[]string{
				`{"password": "%s", "user": 7}`, `INFO {"password":"%s","user":7}`,
				dim + "password" + reset + `="%s" user=7`,
			}, quoted},
			{[]string{`{'password': '%s', 'user': 7}`}, plain},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			r, push := rand.New(rand.NewPCG(1, 2)), pushThrough(t, c.expressions...)
			names := slices.Sorted(maps.Keys(carriers))
			if name == "short" { // Outside of JSON a quote ends no secret, so \S+ takes the closing quote of logfmt.
				names = slices.DeleteFunc(names, func(name string) bool { return name == "logfmt" })
			}
			for range testshort.Rounds(500) {
				var sent, want []string
				for range 1 + r.IntN(8) { // Enough lines are screened together.
					kind := c.lines[r.IntN(len(c.lines))]
					form, secret := kind.forms[r.IntN(len(kind.forms))], kind.secrets[r.IntN(len(kind.secrets))]
					inner, outer := carriers[names[r.IntN(len(names))]], carriers[names[r.IntN(len(names))]]
					sent = append(sent, outer(inner(fmt.Sprintf(form, secret))))
					want = append(want, outer(inner(fmt.Sprintf(form, Masked))))
				}
				for i, e := range push(sent...) {
					assert.Equal(t, want[i], string(e.Line), sent[i])
				}
			}
		})
	}
}

// What the manual's rules match in the text as it was sent may reach past the secret, since they know few escapes.
func TestPasswordRulesLeaveNoSecretInAnyCarrier(t *testing.T) {
	push := pushThrough(t, passwordRules(t)...)
	for _, line := range []string{
		"GET /login?password=hunter2&user=7", `login password="two hunter2" user=7`, `{'password': 'it\'s hunter2'}`,
	} {
		for _, inner := range carriers {
			for _, outer := range carriers {
				sent := []byte(outer(inner(line)))
				masked := push(string(sent))[0].Line
				require.NotContains(t, string(masked), "hunter2")
				require.Equal(t, json.Valid(sent), json.Valid(masked), string(masked))
			}
		}
	}
	const line = `password='%s' msg="a\"b" user=7`
	require.Equal(t, fmt.Sprintf(line, Masked), string(push(fmt.Sprintf(line, `it\'s`))[0].Line))
}

func TestDecodedSecrets(t *testing.T) {
	f := func(expr string, lines ...string) { t.Helper(); requireMasks(t, maskerOf(t, expr), lines...) }
	f(`pw=(\S+)`, "next=%2F%3Fpw%3D«a%2520b» x", `msg="pw\x3d«a»" user="b"`, "#033[1mpw#033[0m=«a» x")
	// What the expression finds in the text as it was sent stays masked.
	f(`pw=(\S+)`, `pw=«a\n» x`, "pw=«a%20b» x", `{"a":"pw=«a\nb»"}`)
	f(`key=(.*)`, `{"a":"key=«BEGIN\nabc\nEND»","b":1}`)
	f(`pw=([^\x1b]+)`, "pw=«a»\x1b[0m user=7")
	f(`"pw":"([^"]*)"`, strconv.Quote(`{"pw":"«a»","o":{"pw":"«b»"},"pw":""}`))

	const inner = `{"pin":%s,"user":7}`
	for value, want := range map[string]string{"1234": `"` + Masked + `"`, `"x"`: `"` + Masked + `"`} {
		mask := maskerOf(t, `"pin":(\S+)`)
		require.Equal(t, inJSON(fmt.Sprintf(inner, want)), mask(inJSON(fmt.Sprintf(inner, value))))
	}
}

func TestFormerReadingOfAnAddressCountsInRules(t *testing.T) {
	type verdict struct{ dropped, masked bool }
	for line, want := range map[string]verdict{
		"bob@example.org":   {dropped: true, masked: true},
		"jobob@example.org": {masked: true},
		"bob%40example.org": {masked: true},
		"eve@example.org":   {},
	} {
		e := wire.PushEntry{Line: []byte(line + " " + secret)}
		dropped, masked := outcome(t, "bob@example.org", map[string]string{}, e)
		require.Equal(t, want, verdict{dropped, masked}, line)
		dropped, masked = outcome(t, "-bob@example.org", map[string]string{}, e)
		require.Equal(t, verdict{!want.masked, !want.dropped}, verdict{dropped, masked}, line)
	}
}

func BenchmarkPasswordRules(b *testing.B) {
	const line = `{"level":"info","msg":"request served","path":"/api/orders/4711","status":200,"user":"u17","ms":12}`
	for _, name := range []string{"none", "docker"} {
		b.Run(name, func(b *testing.B) {
			push, lines := pushThrough(b, passwordRules(b)...), slices.Repeat([]string{carriers[name](line)}, 100)
			for b.Loop() {
				push(lines...)
			}
		})
	}
}
