package pipeline

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// TestRoundingAgainstPlain compares arithmetic with decimal digits, for round numbers and their neighbours.
func TestRoundingAgainstPlain(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	for range 20000 {
		mantissa, exponent := int64(r.Uint64())>>r.IntN(64), r.IntN(60)-35
		round, _ := strconv.ParseFloat(fmt.Sprintf("%de%d", mantissa, exponent), 64)
		require.Equal(t, round, searchexpr.Scaled(mantissa, exponent))
		for _, v := range []float64{round, math.Nextafter(round, 0), math.Nextafter(round, 2*round)} {
			digits := 1 + r.IntN(syntax.MaxDigits)
			require.Equal(t, cutDigits(v, digits), roundDown(v, digits), "%v to %d digits", v, digits)
		}
	}
}
