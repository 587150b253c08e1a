package ingesttool

import (
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
)

// manual returns the page about ingest rules, and a function that applies all rules of the page to a line.
func manual(t *testing.T) (page string, apply func(line string) string) {
	t.Helper()
	text, err := os.ReadFile("../../../docs/ingest-rules.md")
	require.NoError(t, err)

	rules := []byte("rules:\n")
	for _, block := range regexp.MustCompile("(?s)```\nrules:\n(.*?)```").FindAllSubmatch(text, -1) {
		rules = append(rules, block[1]...)
	}
	file := writeFile(t, string(rules))

	return string(text), func(line string) string {
		out, notes := run(t, cli.ExitOK, "-print", "-label=app=web", "-label=namespace=shop", file, writeFile(t, line))
		require.Empty(t, notes)
		return strings.TrimSuffix(out, "\n")
	}
}

func TestExamplesOfTheManual(t *testing.T) {
	page, apply := manual(t)
	_, table, _ := strings.Cut(page, "| sent | stored |")
	table, _, _ = strings.Cut(table, "\n\n")
	rows := regexp.MustCompile("(?m)^\\| `(.*)` \\| `(.*)` \\|$").FindAllStringSubmatch(table, -1)
	require.NotEmpty(t, rows)
	for _, row := range rows {
		assert.Equal(t, row[2], apply(row[1]))
	}

	assert.Empty(t, apply("GET /healthz"))
}

func TestPasswordsOfTheManual(t *testing.T) {
	_, apply := manual(t)
	inJSON := func(text string) string { return `{"body":` + strconv.Quote(text) + `,"n":1}` }
	secret := regexp.MustCompile(`«.*?»`)
	f := func(line string) {
		t.Helper()
		sent := strings.NewReplacer("«", "", "»", "").Replace(line)
		assert.Equal(t, secret.ReplaceAllString(line, "[masked]"), apply(sent))
	}

	for _, line := range []string{
		`password=«a»`, `DB_PASSWORD=«a&b,c;d}» secret=«e» user=7`, `password=«a"b\c'd» user=7`, `password: «a» user=7`,
		`password="«a b»" user=7`, `password = '«a b»' user=7`, `{'password': '«a "b»', 'user': 7}`,
		`{"password":"«a\"b c»","user":7}`, `{"password" : "«,a\\»","user":7}`, `{"password"=>"«a b»"}`,
		`{"q":"password=«a»","user":7}`, `msg="password=«a»" user=7`, `{"q":"password=\"«a b»\"","user":7}`,
		`GET /?password=«a»&new_password=«b%20c»&user=7`, `GET /?password=&user=7`, `password='«it''s»' user=7`,
		`{"password":"","user":7}`, `{"password":null,"q":"password=","user":7}`, `password= user=7`, `wrong password`,
		`password:«a» volume={secret:{name:tls}}`,
	} {
		f(line)
		f(inJSON(line))
		f("INFO " + inJSON(line))
	}
	f(inJSON(inJSON(`{"password":"«a\"b»","q":"password=«c»","user":7}`)))
	f(`body="{\x22password\x22:\x22«a\x5C\x22b c»\x22,\x22user\x22:7}"`)
	f(`{"password":"«cut off»`)
	f(inJSON(`{"password":"«cut off»`))
	assert.Equal(t, inJSON(`{"password":"[masked]"}`), apply(inJSON(`{"password":1234}`)))
}
