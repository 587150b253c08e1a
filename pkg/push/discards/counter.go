package discards

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// Window is how long a discard is reported. It may stay for one slot more.
	Window = 24 * time.Hour
	// Recent is how long a discard counts as recent, with the same rounding.
	Recent = time.Hour

	slotLength = 10 * time.Minute
	// maxKeys bounds the memory, because clients choose the names of tenants.
	maxKeys = 10_000
)

// Outcome says what becomes of discarded lines.
type Outcome string

// The outcomes.
const (
	// Lost lines are not sent again.
	Lost Outcome = "lost"
	// Retried lines got a status that tells clients to send them again. Each attempt counts.
	Retried Outcome = "retried"
	// Dropped lines were removed on purpose, by an ingest rule.
	Dropped Outcome = "dropped"
)

// ForStatus returns the outcome of lines that are refused with an HTTP status.
func ForStatus(status int) Outcome {
	if status == http.StatusTooManyRequests || status >= http.StatusInternalServerError {
		return Retried
	}
	return Lost
}

// Key identifies a count.
type Key struct {
	Tenant  string  `json:"tenant"`
	Reason  string  `json:"reason"`
	Outcome Outcome `json:"outcome"`
}

// Amount is a quantity of discarded data.
type Amount struct {
	Lines int64 `json:"lines"`
	Bytes int64 `json:"bytes"`
	// Pushes counts the requests that were refused before they were decoded. Their lines are unknown.
	Pushes int64 `json:"pushes"`
}

// Add adds another amount.
func (a *Amount) Add(other Amount) {
	a.Lines += other.Lines
	a.Bytes += other.Bytes
	a.Pushes += other.Pushes
}

// Count has the discards of a key within Window, and those within Recent.
type Count struct {
	Key
	Amount
	Recent Amount    `json:"recent"`
	Last   time.Time `json:"last"`
}

// slot has the discards of at most slotLength.
type slot struct {
	Amount
	first time.Time
	last  time.Time
}

// Counter counts discards. It is safe for concurrent use. The zero value is ready, and a nil Counter ignores Add.
type Counter struct {
	mu sync.Mutex
	// slots are never empty, and have the oldest slot first.
	slots map[Key][]slot
}

// Add counts a discard.
func (c *Counter) Add(key Key, amount Amount) {
	if c == nil || amount == (Amount{}) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()

	now, slots := time.Now(), c.slots[key]
	if len(slots) == 0 {
		c.makeRoomLocked()
	}
	if len(slots) == 0 || now.Sub(slots[len(slots)-1].first) >= slotLength {
		slots = slices.DeleteFunc(slots, func(s slot) bool { return now.Sub(s.last) >= Window })
		slots = append(slots, slot{first: now})
		key.Tenant = strings.Clone(key.Tenant) // The name may point into a request.
		c.slots[key] = slots
	}
	newest := &slots[len(slots)-1]
	newest.Add(amount)
	newest.last = now
}

// makeRoomLocked prepares for a new key. A full counter forgets the tenth of its keys that has been quiet longest, so
// that a flood of tenants rarely sorts.
func (c *Counter) makeRoomLocked() {
	if c.slots == nil {
		c.slots = map[Key][]slot{}
	}
	if len(c.slots) < maxKeys {
		return
	}
	last := func(key Key) time.Time {
		slots := c.slots[key]
		return slots[len(slots)-1].last
	}
	keys := slices.SortedFunc(maps.Keys(c.slots), func(a, b Key) int { return last(a).Compare(last(b)) })
	for _, key := range keys[:maxKeys/10] {
		delete(c.slots, key)
	}
}

// Counts returns the counts of the wanted tenants, in no order.
func (c *Counter) Counts(wanted func(tenant string) bool) []Count {
	c.mu.Lock()
	defer c.mu.Unlock()

	now := time.Now()
	var counts []Count
	for key, slots := range c.slots {
		count := Count{Key: key, Last: slots[len(slots)-1].last}
		if now.Sub(count.Last) >= Window || !wanted(key.Tenant) {
			continue
		}
		for _, s := range slots {
			age := now.Sub(s.last)
			if age < Window {
				count.Add(s.Amount)
			}
			if age < Recent {
				count.Recent.Add(s.Amount)
			}
		}
		counts = append(counts, count)
	}
	return counts
}
