package compress

import "github.com/klauspost/compress/s2"

const (
	// SampleBytes is the beginning of a text from which Repetitive judges all of it.
	SampleBytes = 64 << 10
	// repetitiveRatio is the least ratio by which the replacement of repeats alone compresses a repetitive text. zstd
	// reaches about twice as much.
	repetitiveRatio = 4.5
)

// Repetitive reports whether a text consists mostly of repeats. Other logs owe their size to IDs and numbers. It takes
// a fraction of the time of any codec.
func Repetitive(src []byte) bool {
	sample := src[:min(len(src), SampleBytes)]
	size := s2.EstimateBlockSize(sample)
	return size > 0 && float64(len(sample)) >= repetitiveRatio*float64(size)
}
