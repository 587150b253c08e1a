package distributor

import (
	"fmt"
	"time"

	"logstore/internal/epoch"
)

// timeUnitHint returns a hint for the error of an entry whose timestamp is a present time in another unit than
// nanoseconds, and "" for other timestamps.
func timeUnitHint(timestamp int64) string {
	unit, ok := epoch.UnitOf(float64(timestamp))
	if !ok || unit.Length == time.Nanosecond {
		return ""
	}
	return fmt.Sprintf(" (the timestamp %d looks like %s, which would be %s: multiply it by %d to send nanoseconds)",
		timestamp, unit.Name, rfc3339(unit.Nanos(timestamp)), int64(unit.Length))
}
