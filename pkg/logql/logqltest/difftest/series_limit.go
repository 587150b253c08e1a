package difftest

import (
	"errors"
	"fmt"

	"logstore/pkg/logql/engine"
)

// DiffSeriesLimit runs a metric query without a limit of series, and then with the limits on both sides of its result.
// It returns what is wrong with these answers, or "".
func DiffSeriesLimit(answer func(limit int) (engine.Value, error)) string {
	value, err := answer(0)
	if err != nil {
		return ""
	}
	series := seriesIn(value)
	if value, err = answer(max(1, series)); err != nil || seriesIn(value) != series {
		return fmt.Sprintf("the limit hits inner series: %d series in place of %d, %v", seriesIn(value), series, err)
	}
	if series < 2 {
		return ""
	}
	if _, err = answer(series - 1); !errors.Is(err, engine.ErrMaxSeries) {
		return fmt.Sprintf("%d series pass a lower limit: %v", series, err)
	}
	return ""
}

func seriesIn(v engine.Value) int {
	matrix, _ := v.(engine.Matrix)
	vector, _ := v.(engine.Vector)
	return len(matrix) + len(vector)
}
