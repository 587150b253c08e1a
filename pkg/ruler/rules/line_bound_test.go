package rules

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLinesBeyondTheThreshold(t *testing.T) {
	const (
		took    = `({app="a"} | logfmt | unwrap took [1m])`
		mean    = `avg_over_time` + took + ` by ()`
		seconds = `max_over_time({app="a"} |= "took" | logfmt | label_format d="{{.took}}ms" | unwrap duration(d) [1m])`
		slow    = "fine took=7;"
		fast    = "error code=1 took=5;"
	)
	for expr, want := range map[string]string{
		mean + ` > 5`:                  slow,
		mean + ` >= 5`:                 slow + fast,
		mean + ` < 7`:                  fast,
		`5500 < 1000 * ` + mean:        slow,
		`max(` + seconds + `) > 0.006`: slow,
		`(round(` + mean + `) and vector(9) > 8) > 5`: slow,
		`round(` + mean + `, 10) > 9`:                 slow + fast,
		`sum(sum_over_time` + took + `) > 6`:          slow + fast,
	} {
		assert.Equal(t, texts{"{}": want}, annotationsOver(t, expr, `{{ range lines 3 }}{{ . }};{{ end }}`), expr)
	}
}
