package syntax

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAppendStage(t *testing.T) {
	for name, c := range map[string]struct{ query, want string }{
		"selector":              {`{a="b"}`, `{a="b"} | decolorize`},
		"spelling":              {"{a=`b`}|JSON", "{a=`b`}|JSON | decolorize"},
		"comment":               {"{a=\"b\"} | json # why )\n", "{a=\"b\"} | json | decolorize # why )\n"},
		"block comment":         {`{a="b"} | json /* why */`, `{a="b"} | json | decolorize /* why */`},
		"parentheses":           {`( ({a="b"} | json) )`, `( ({a="b"} | json | decolorize) )`},
		"filter in parentheses": {`({a="b"} | (n=1 or n=2))`, `({a="b"} | (n=1 or n=2) | decolorize)`},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := AppendStage(c.query, &Decolorize{})
			require.NoError(t, err)
			require.Equal(t, c.want, got)
			_, err = ParseLog(got)
			require.NoError(t, err)
		})
	}
	_, err := AppendStage(`rate({a="b"}[1m])`, &Decolorize{})
	require.ErrorContains(t, err, "a log query is needed")
}
