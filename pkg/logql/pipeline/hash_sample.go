package pipeline

import (
	"math"

	"github.com/cespare/xxhash/v2"
)

// hashSample returns a sample whose bits are 62 bits of the hash of a value. The two highest bits of its exponent are
// fixed, so that the sample is neither zero nor NaN.
func hashSample(value string) (float64, error) {
	return math.Float64frombits(xxhash.Sum64String(value)&^(1<<62) | 1<<61), nil
}
