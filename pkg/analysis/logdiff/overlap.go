package logdiff

import (
	"errors"
	"fmt"
	"time"

	"github.com/prometheus/common/model"
)

// ErrOverlap is wrapped by the error for a baseline that shares lines with its range.
var ErrOverlap = errors.New("the baseline overlaps the time range, which would hide what has changed")

// checkOverlap refuses ranges that share more than a second of the past, as the web page does. A list of all patterns
// hides none of them.
func (r Request) checkOverlap(now time.Time) error {
	shared := min(r.Now.End, r.Other.End, now.UnixNano()) - max(r.Now.Start, r.Other.Start)
	if shared <= int64(time.Second) || r.Patterns {
		return nil
	}
	return fmt.Errorf("%w: use -before=%s or more, or a baseline whose other_end is %s or earlier", ErrOverlap,
		model.Duration(time.Duration(r.Now.length()).Round(time.Second)),
		time.Unix(0, r.Now.Start).UTC().Format(time.RFC3339))
}
