package search

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/syntax"
)

func TestTermsAfterAFilterAreAWhere(t *testing.T) {
	for _, source := range []string{"service:a", `{a="b"}`, `{a="b"} | json c="d"`, `* |= "x" y:z`} {
		for _, filter := range []string{
			`|> "<_> a" !> "b"`, "!~ `a` or `b`", `|= ip("::1")`, `| a="b"`, `| a!="b" c!="d"`, `| (a>1 or b<=-2.5s)`,
			`| a="b" and c == 1e-3`, "| a=\"b\" # c\n", "| regexp `(?P<a>b)` | a=\"\" | label_format a=\"\"",
		} {
			for _, terms := range []string{
				"refused", "order android", `"a b" -c`, "!c", "NOT c", "level>=error", "user=ann", "status:5xx", "404",
				"(c OR d)", "/cart", "[error]", "can't", "über", `c |= "d"`, "c | top d", "c | json | where d",
			} {
				before := source + " " + filter
				want, err := Parse(before + " | where " + terms)
				require.NoError(t, err)
				got, err := Parse(before + " " + terms)
				require.NoError(t, err, "%s %s", before, terms)
				assert.Equal(t, want.Translation(&Advice{}), got.Translation(&Advice{}))
				got, err = Parse(before + " AND " + terms)
				require.NoError(t, err, "%s AND %s", before, terms)
				assert.Equal(t, want.Translation(&Advice{}), got.Translation(&Advice{}))
			}
		}
	}
}

func TestTermsAfterAFilterNarrowTheLines(t *testing.T) {
	s := logins(t)
	for text, want := range map[string]string{
		`service:sshd |> "Failed <_>" port>22`:                         `[[1]]`,
		`{service_name="sshd"} !> "Accepted <_>" ANN`:                  `[[2]]`,
		"*" + cutUser + ` | user!="bob" -user:ann 22`:                  `[[1]]`,
		`port:in(* |= "ann" 23 | fields port)`:                         `[[1]]`,
		`port:in({service_name="sshd"} |= "ann" -"23)" | fields port)`: `[[3]]`,
	} {
		assert.Equal(t, "count() "+want, s.cells(text+" | stats count()"), text)
	}
}

func TestMistakesAfterAStageStayErrors(t *testing.T) {
	for _, source := range []string{"service:a ", `{a="b"} `} {
		for _, rest := range []string{
			`| json a="b" c`, `| logfmt a b`, `| pattern "<a>" b`, `| regexp "(?P<a>b)" c`, `| unpack a`,
			`| line_format "a" b`, `| label_format a="b" c=d`, `| drop a b`, `|= "a" and "b"`, `|= "a" or b`, `|= "a"b`,
			`|= "a" logfmt | b="c"`, `| a="b" line_format "c"`, `|= "a" pattern "<b>"`, `|= "a" json | b="c"`,
			`|= "a" AND`, `|= "a" AND | json`, `|= "a" AND OR b`,
			`|= "a" [5m]`, `|= "a" > 1`, `| a="b" or c`, `| a=b c`, `|= "a" | top b c`, `|= "a" | sort b desc c`,
		} {
			_, err := Parse(source + rest)
			assert.Error(t, err, source+rest)
		}
	}
	// Rules, delete requests and Loki's API take only LogQL.
	for _, text := range []string{`{a="b"} |= "c" d`, "{a=\"b\"} | __search__=~`? a |= \"c\" d`"} {
		_, err := syntax.Parse(text)
		assert.Error(t, err, text)
	}
}

func TestValidStagesHaveNoTerms(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	parts := strings.Split(`|= "a"§!= "a"§!~ "a"§!> "a"§or "b"§or ip("::1")§| a="b"§| a§| (§(§)§,§`+
		`and§OR§a="b"§é != "b"§order>1§a§= "b"§> -1.5e+3§== 5KB§< 1h5m§=ip("::1")§| json§| drop a§`+
		`| label_format a=""§/* "c" d */§# ="c" d`+"\n", "§")
	valid := 0
	for range 30_000 {
		stages := `|= ""`
		for range 1 + random.IntN(6) {
			stages += " " + parts[random.IntN(len(parts))]
		}
		want, err := syntax.ParseLog(`{a="b"} ` + stages)
		if err != nil {
			continue
		}
		valid++
		got, err := Translate(`{a="b"} * ` + stages)
		require.NoError(t, err, stages)
		require.Equal(t, want.String(), got.LogQL, stages)
	}
	require.Greater(t, valid, 1000)
}
