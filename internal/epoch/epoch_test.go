package epoch

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnitOf(t *testing.T) {
	for number, want := range map[float64]string{
		1.7e9: "seconds", 1.7e12: "milliseconds", 1.7e15: "microseconds", 1.7e18: "nanoseconds",
		0: "", 999_999_999: "", 1e10: "", 1.7e13: "", 1.7e19: "", -1.7e12: "",
	} {
		unit, ok := UnitOf(number)
		require.Equal(t, want, unit.Name, number)
		require.Equal(t, want != "", ok, number)
	}
	millis, _ := UnitOf(1.7e12)
	require.Equal(t, int64(1_700_000_000_001_000_000), millis.Nanos(1_700_000_000_001))
	require.Equal(t, int64(math.MaxInt64), millis.Nanos(9_999_999_999_999))
}
