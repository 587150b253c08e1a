package engine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/syntax"
)

// TestSubexprs checks which subexpressions queries are split into, and how their results are combined.
func TestSubexprs(t *testing.T) {
	for query, want := range map[string][]string{
		`sum by (a) (rate({x="y"}[1m]))`:                          {`sum by (a)(count_over_time({x="y"}[1m])) sums`},
		`topk(2, rate({x="y"} |= "l" [1m]) * 2)`:                  {`topk(2,(rate({x="y"} |= "l"[1m]) * 2)) apart`},
		`topk(2, rate({x="y"} | json [1m]))`:                      {`count_over_time({x="y"} | json[1m]) sums`},
		`avg(count_over_time({x="y"}[1m]))`:                       {`count_over_time({x="y"}[1m]) sums`},
		`count(rate({x="y"}[1m])) / sum(bytes_rate({x="y"}[1m]))`: {`count(rate({x="y"}[1m])) sums`, `sum(bytes_over_time({x="y"}[1m])) sums`},
		`max(rate({x="y"}[1m])) or vector(0)`:                     {`max(rate({x="y"}[1m])) maxima`},
		`max(rate({x="y"} | drop a [1m]))`:                        {`count_over_time({x="y"} | drop a[1m]) sums`},
		`topk(2, sum by (b) (rate({x="y"} | unwrap b [1m])))`:     {`sum by (b)(sum_over_time({x="y"} | unwrap b[1m])) sums`},
		`absent_over_time({x="y"}[1m])`:                           {`absent_over_time({x="y"}[1m]) whole`},
		`quantile_over_time(0.5, {x="y"} | unwrap b [1m])`:        {`quantile_over_time(0.5,{x="y"} | unwrap b[1m]) whole`},
		`min_over_time({x="y"} | unwrap b [1m]) by (a)`:           {`min_over_time({x="y"} | unwrap b[1m]) by (a) minima`},

		`avg_over_time({x="y"} | unwrap b [1m]) by (a)`:       {`avg_over_time({x="y"} | unwrap b[1m]) by (a) averages`},
		`max by (a) (max_over_time({x="y"} | unwrap b [1m]))`: {`max by (a)(max_over_time({x="y"} | unwrap b[1m])) maxima`},
		`avg by (a) (avg_over_time({x="y"} | unwrap b [1m]))`: {`avg by (a)(avg_over_time({x="y"} | unwrap b[1m])) whole`},
		`count by (a) (rate({x="y"} | json [1m]))`:            {`count by (a)(rate({x="y"} | json[1m])) whole`},
		`count by (a) (rate({x="y"} | json a [1m]))`:          {`count_over_time({x="y"} | json a="a"[1m]) sums`},
		`count(count by (a) (rate({x="y"} | json [1m])))`:     {`count by (a)(count by (a)(rate({x="y"} | json[1m]))) maxima`},
	} {
		e, err := syntax.Parse(query)
		require.NoError(t, err)
		var got []string
		for _, l := range Subexprs(e.(syntax.SampleExpr)) {
			got = append(got, l.Expr.String()+" "+map[Combination]string{CombineNone: "whole", CombineAppend: "apart", CombineSum: "sums", CombineMin: "minima", CombineMax: "maxima", CombineAverage: "averages"}[l.Combine])
		}
		require.Equal(t, want, got, query)
	}
}
