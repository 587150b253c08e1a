package rules

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMarshalKeepsTextOfSeveralLines(t *testing.T) {
	for _, text := range []string{
		"a\nb\n", "\nvector(1)\n", "  vector(1)\n/\n  vector(2)", " a\n\n", "\n\n  a\n  b\n  ", "a: |4\nb",
	} {
		values := map[string]string{"summary": text}
		g := Group{Name: "g", Labels: values, Rules: []Rule{{Alert: "A", Expr: text, Annotations: values}}}
		written, err := Marshal(map[string][]Group{"shop": {g}})
		require.NoError(t, err)
		var listing map[string][]Group
		require.NoError(t, Decode(written, &listing), string(written))

		written, err = Marshal(g)
		require.NoError(t, err)
		single, err := DecodeGroup(written)
		require.NoError(t, err, string(written))
		for _, read := range []Group{listing["shop"][0], single} {
			require.Equal(t, text, read.Rules[0].Expr)
			require.Equal(t, values, read.Rules[0].Annotations)
			require.Equal(t, values, read.Labels)
		}
	}
}
