package syntax

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCountDistinctIsPrintedAsItIsRead(t *testing.T) {
	long := `{app="a-name-that-is-so-long-that-the-query-is-formatted-on-several-lines"} | json | level="error"`
	for _, text := range []string{
		`approx_count_distinct(user,{app="a"} | logfmt[5m]) by (version)`,
		`approx_count_distinct(user,{app="a"}[5m] offset 1h0m0s) by ()`,
		`max(approx_count_distinct(user,` + long + `[5m]))`,
	} {
		expr, err := Parse(text)
		require.NoError(t, err)
		require.Equal(t, text, expr.String())
		again, err := Parse(Format(expr))
		require.NoError(t, err)
		require.Equal(t, text, again.String())
	}
}

func TestCountDistinctMistakes(t *testing.T) {
	for text, want := range map[string]string{
		`approx_count_distinct({app="a"}[5m])`:                     "the name of a field",
		`approx_count_distinct("user", {app="a"}[5m])`:             "the name of a field",
		`approx_count_distinct(user, {app="a"})`:                   "a range",
		`approx_count_distinct(user, {app="a"} | unwrap user[5m])`: "cannot be used with unwrap",
		`approx_count_distinct(user, {app="a"}[5m]) by (user)`:     "the field that it counts",
		`sum_over_time({app="a"} | unwrap hash(user)[5m])`:         "hash",
	} {
		_, err := Parse(text)
		require.ErrorContains(t, err, want, text)
	}
}
