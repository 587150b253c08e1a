package deletes

import (
	"fmt"
	"strings"
	"time"

	"logstore/pkg/model"
)

// The table has bounds in whole milliseconds. Finer bounds are rounded inwards, so that Loki and earlier releases never
// delete more than was asked for. The exact bounds stand in a comment at the end of the stored query, because the query
// is the only field that these programs keep when they write the table again.

const (
	millisecond = int64(time.Millisecond)

	boundsPrefix  = "\n# logstore: nanoseconds "
	boundsComment = boundsPrefix + "%d to %d"
)

// wholeMillis returns the first and the last whole millisecond of a closed span in nanoseconds. If the span has none,
// start is greater than end.
func wholeMillis(first, last int64) (start, end int64) {
	return -model.FloorDiv(-first, millisecond), model.FloorDiv(last, millisecond)
}

// UpTo returns the end of a request that reaches up to the present, in nanoseconds. The end is rounded up to a whole
// millisecond, so that Loki and earlier releases delete the newest lines, too.
func UpTo(now time.Time) int64 {
	next, _ := wholeMillis(now.UnixNano(), 0)
	return next * millisecond
}

// storedQuery returns the query of a request as it is stored.
func storedQuery(p Params) string {
	// A query that ends like the comment gets the comment, too: the last one counts.
	if _, _, _, ok := cutBounds(p.Query); !ok && p.Start%millisecond == 0 && p.End%millisecond == 0 {
		return p.Query
	}
	return p.Query + fmt.Sprintf(boundsComment, p.Start, p.End)
}

// cutBounds is the inverse of storedQuery. ok is false if the stored query has no exact bounds.
func cutBounds(stored string) (query string, first, last int64, ok bool) {
	i := strings.LastIndex(stored, boundsPrefix)
	if i < 0 {
		return stored, 0, 0, false
	}
	_, err := fmt.Sscanf(stored[i+len(boundsPrefix):], "%d to %d", &first, &last)
	if err != nil || stored[i:] != fmt.Sprintf(boundsComment, first, last) {
		return stored, 0, 0, false
	}
	return stored[:i], first, last, true
}

// Bounds returns the span of the part in nanoseconds, both ends inclusive.
func (p *Part) Bounds() (first, last int64) {
	first, last = p.Start*millisecond, p.End*millisecond
	_, exactFirst, exactLast, ok := cutBounds(p.Query)
	if !ok {
		return first, last
	}
	// The first part of a request has its start, and the last part has its end.
	start, end := wholeMillis(exactFirst, exactLast)
	if p.Start == start {
		first = exactFirst
	}
	if p.End == end {
		last = exactLast
	}
	return first, last
}
