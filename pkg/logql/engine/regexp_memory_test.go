package engine_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/pkg/logql/engine"
)

func TestRegularExpressionsCountAsMemory(t *testing.T) {
	src := slowSource()
	for _, query := range []string{
		"{app=`small`, b!~`RE`}",
		"{app=`small`} |~ `a` or `RE`",
		"{app=`small`} | regexp `(?P<w>RE)`",
		"{app=`small`} | a=`b` or c=~`RE`",
		"{app=`small`} | drop a=~`RE`",
		"{app=`small`} | keep a=~`RE`",
		"{app=`small`} | line_format `{{ count \"RE\" __line__ }}`",
		"sum_over_time({app=`small`} | unwrap a | b=~`RE` [1m])",
		"count_over_time({app=`small`} | label_format a=`{{ count \"RE\" __line__ }}` [1m])",
		"count_over_time({app=`small`} | line_format `{{ count \"RE\" __line__ }}` | __error__=`` [1m])",
		"label_replace(vector(1), `a`, `b`, `c`, `RE`)",
	} {
		for _, large := range []string{strings.Repeat("[ab]{999}", 30), strings.Repeat("(a?)", 400)} {
			budget := membudget.New(4<<20, 4<<20)
			run := func(expr string) error {
				ctx, memory, leave := budget.Enter(t.Context())
				defer leave()
				text := strings.Replace(query, "RE", expr, 1)
				req := slowParams(t, text).Request()
				p := req.Common()
				p.Text = text
				require.NoError(t, p.Parse())
				require.True(t, p.SmallRegexps || expr == large, "an ordinary query parses its expressions again")
				_, err := new(engine.Engine).Run(ctx, src, req.With(p), engine.Limits{Memory: memory})
				return err
			}
			require.NoError(t, run("[ab]{999}"), query)
			err := run(large)
			require.ErrorIs(t, err, engine.ErrMaxMemory, query)
			require.ErrorContains(t, err, "regular expressions are too large", query)
		}
	}
}
