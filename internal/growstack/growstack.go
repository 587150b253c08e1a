package growstack

// Grow makes the stack of the calling goroutine at least 16 KB large.
func Grow() { reserve(false) }

// reserve has a large frame, which it does not touch unless use is set.
//
//go:noinline
func reserve(use bool) {
	if use {
		var frame [10 << 10]byte
		keep(frame[:])
	}
}

// GrowLarge makes the stack of the calling goroutine at least 64 KB large.
func GrowLarge() { reserveLarge(false) }

//go:noinline
func reserveLarge(use bool) {
	if use {
		var frame [32 << 10]byte
		keep(frame[:])
	}
}

//go:noinline
func keep([]byte) {}
