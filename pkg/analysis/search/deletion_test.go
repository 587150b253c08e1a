package search

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLogQLOfADeletion(t *testing.T) {
	const all = `{service_name=~".+|", __aggregated_metric__=""}`
	for text, want := range map[string]string{
		`user:42`:                   all + ` | __search__=~"? user:42"`,
		`-level>=error elapsed<5ms`: all + ` | __search__=~"? -level>=error elapsed<5ms"`,
		`-user:*`:                   all + ` | __search__=~"? -user:*"`,
		`"user:"`:                   all + " | __search__=~`? \"user:\"`",
		"\"a\n# b\"":                all + ` | __search__=~"? \"a\n# b\""`,
		`{app="a"} ann OR bob`:      `{app="a"} | __search__=~"? ann OR bob"`,
		`service_name:shop`:         `{service_name="shop"}`,
	} {
		q, err := ParseForDeletion(text)
		require.NoError(t, err, text)
		require.Equal(t, want, q.LogQL())
	}
}

func TestSearchesThatDeleteNothing(t *testing.T) {
	for why, texts := range map[string][]string{
		"pipes or stages": {`a | limit 1`, `a | stats count()`, `a |= "b"`, `a | json | n>1`, `a | where b`},
		"this is LogQL":   {`{app="a"} |= "b"`, `{app="a"} |= "b" n:1`, `{app="a"} | __search__=~"? duration>1s"`},
		"subsearch":       {`user:in(app:shop | fields user)`, `user:[found "a"]`, `-user:[found]`},
		"has no terms":    {``, " \n", `{}`, `{app=~".*"}`},
		"a star alone":    {`*`, `**`, `(*)`, `user:42 OR *`, `NOT NOT *`, `_msg:*`},
		"by duration":     {`duration<100ms`, `a (b OR -duration:*)`, `@duration>1`, `duration_extracted>1`},
		"may not mean":    {`user: 42`, `user:42,43`, `ann or bob`, `a AND b OR c`, `user:null`, `-42`},
		"is empty":        {`user:""`, `user=~""`, `user:("a" OR "")`},
		"has no value":    {`user:`, `app:shop user=`, `a OR user:`},
		"invalid UTF-8":   {"a\xff"},
	} {
		for _, text := range texts {
			_, err := ParseForDeletion(text)
			require.ErrorContains(t, err, why, text)
		}
	}
}
