package syntax

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestInsertStages(t *testing.T) {
	for name, c := range map[string]struct{ query, want string }{
		"between stages":        {`{a="b"} |= "x" or "y"|json`, `{a="b"} |= "x" or "y" | decolorize|json`},
		"spelling":              {"{a=`b`}|JSON", "{a=`b`}|JSON | decolorize"},
		"comment":               {"{a=\"b\"} | json # why )\n", "{a=\"b\"} | json | decolorize # why )\n"},
		"block comment":         {`{a="b"} | json /* why */`, `{a="b"} | json | decolorize /* why */`},
		"parentheses":           {`( ({a="b"} | json) )`, `( ({a="b"} | json | decolorize) )`},
		"filter in parentheses": {`({a="b"} | (n=1 or n=2))`, `({a="b"} | (n=1 or n=2) | decolorize)`},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := InsertStages(c.query, map[int][]Stage{0: {&Decolorize{}}})
			require.NoError(t, err)
			require.Equal(t, c.want, got)
			_, err = ParseLog(got)
			require.NoError(t, err)
		})
	}
	_, err := InsertStages(`rate({a="b"}[1m])`, nil)
	require.ErrorContains(t, err, "a log query is needed")
}
