package compress

import "github.com/klauspost/compress/s2"

// EstimateRatio returns the ratio by which the replacement of repeats alone compresses src, at least 1. It takes a
// fraction of the time of any codec, all of which but snappy and LZ4 compress better.
func EstimateRatio(src []byte) float64 {
	size := s2.EstimateBlockSize(src)
	if size <= 0 {
		return 1
	}
	return max(1, float64(len(src))/float64(size))
}
