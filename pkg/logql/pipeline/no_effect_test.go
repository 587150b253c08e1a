package pipeline

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/syntax"
)

func TestEffective(t *testing.T) {
	const same = "the same"
	for written, want := range map[string]string{
		"|= `` |~ `` |~ `(?i)` |~ `.*` |~ `^.*$` |~ `(?i)()` |~ `a|` |= `a` or ``": "",
		"| a=~`.*` | a=~`(?i).*.*` | a=~`x|(.*)` | a=`b` or c=~`.*`":               "",
		"| __error__=`` | drop __error__, __error_details__":                       "",
		"|= `a` | logfmt | a=~`.*`, b=`c` | __error__=`` | drop __error__":         "|= `a` | logfmt | b=`c`",
		"| json | a=~`.*` or n > 5":                                                "| json",

		"!= `` !~ `` |> `` |~ `^$` |~ `.+` |~ `^a*$`":           same,
		"| a=~`` | a=~`(?i)` | a=~`(?-s:.*)` | a!~`x` | a!=`x`": same,
		"| json | __error__=~`.*` | drop __error__":             same,
		"| n > 5 or a=~`.*` | __error__=``":                     same,
		"| n > 5 and __error__=``":                              same,
		"| drop __error__, a":                                   same,
	} {
		if want == same {
			want = written
		}
		query, err := syntax.ParseLog("{a=`b`} " + written)
		require.NoError(t, err)
		wanted, err := syntax.ParseLog("{a=`b`} " + want)
		require.NoError(t, err)
		query.Stages = Effective(query.Stages)
		require.Equal(t, wanted.String(), query.String(), written)
	}
}
