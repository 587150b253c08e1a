//go:build !(linux || darwin || freebsd)

package mapped

import "errors"

// CanMap is not set: segments are on the heap.
const CanMap = false

func mapSegment(string, int) (*Segment, error) { return nil, errors.ErrUnsupported }
