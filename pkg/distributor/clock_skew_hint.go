package distributor

import (
	"fmt"
	"time"

	"logstore/pkg/objstore"
)

// clockSkewHint returns a hint for the error of an entry that is too new or too old: which clock is wrong, compared
// with that of the object store. Old entries may be old on purpose.
func (c *validator) clockSkewHint(tooNew bool) string {
	if c.clockSkew == nil {
		return ""
	}
	off, known := c.clockSkew()
	switch {
	case !known:
		return ""
	case tooNew && off < -objstore.MaxClockSkew:
		return fmt.Sprintf(" (the clock of this server is %s behind that of its object store)", -off.Round(time.Second))
	case !tooNew && off > objstore.MaxClockSkew:
		return fmt.Sprintf(" (the clock of this server is %s ahead of that of its object store)", off.Round(time.Second))
	case tooNew:
		return " (the clock of the sender is ahead: the clock of this server agrees with its object store)"
	}
	return ""
}
