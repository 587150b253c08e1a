package pipeline

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestColumnShape(t *testing.T) {
	f := func(want shape, stages ...string) {
		t.Helper()
		for _, text := range stages {
			p := buildSample(t, `sum by (x) (count_over_time({app="a"} `+text+` [1m]))`)
			require.Equal(t, want, p.shape, text)
			require.Equal(t, want == lineShape, p.Columnar() != nil, text)
		}
	}
	f(metadataShape, ``, `| x="1" | drop y | keep x`, "| line_format `unread`")
	f(lineShape, `|= "a"`, `| drop y |= "a"`, `| json |= "a"`, `| y="" | json | y > 1 | logfmt x | drop __error__`,
		"| unpack | label_format x=`{{ .y | upper }}` | keep x", "| json | line_format `{{.y}}` |= `a`")
	f(noShape, `| drop y | json`, `| keep x | json`, `| label_format y=z | json`, `| json | drop x | logfmt`,
		`| unpack | json`, `| unpack |= "a"`, `| decolorize | json`, "| json | line_format `{{__line__}}` |= `a`",
		"| json | line_format `{{.y | upper}}` |= `a`", "| json | line_format `{{.y}}` | logfmt",
		"| json | label_format x=`{{__line__}}`", "| json | label_format x=`{{__timestamp__}}`",
		"| json | label_format x=`{{now}}`", "| json | label_format x=`{{.}}`", `| json | __error___extracted=""`)
	for _, text := range []string{
		`count_over_time({app="a"} | json [1m])`,
		`count_over_time({app="a"} | json a, b, c, d, e, f, g [1m])`,
		"sum(bytes_over_time({app=`a`} | json | line_format `{{.y}}` [1m]))",
		`sum without (x) (count_over_time({app="a"} | json [1m]))`,
		`sum by (x) (bytes_over_time({app="a"} | unpack [1m]))`,
	} {
		require.Equal(t, noShape, buildSample(t, text).shape, text)
	}
	require.Equal(t, lineShape, buildSample(t, `last_over_time({app="a"} | json | keep x | unwrap x [1m])`).shape)
}

// TestSelectiveQueriesBuildNoColumns has queries that parse few of their lines, while a build would parse them all.
func TestSelectiveQueriesBuildNoColumns(t *testing.T) {
	for stages, builds := range map[string]bool{
		"| regexp `(?P<x>.*) `":                       true,
		"|= `502` | regexp `(?P<x>.*) ` | keep x":     false,
		"| regexp `(?P<x>.*) ` | x=`/robots.txt`":     false,
		"| json x, id | x=`/robots.txt`":              false,
		"| json x | line_format `{{.x}}` != `robots`": false,
		"|= `502`": true,
	} {
		c := buildSample(t, `count_over_time({app="a"} `+stages+` [1m])`).Columnar()
		require.Equal(t, builds, c != nil && !c.StoredOnly, stages)
	}
}
