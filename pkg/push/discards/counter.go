package discards

import (
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"logstore/internal/membudget"
	"logstore/internal/tokenbucket"
)

const (
	// Window is how long a discard is reported. It may stay for one slot more.
	Window = 24 * time.Hour
	// Recent is how long a discard counts as recent, with the same rounding.
	Recent = time.Hour

	// UnknownTenant is the tenant of the refused pushes that belong to no tenant.
	UnknownTenant = ""

	// maxKeys and maxSenders bound the memory, because clients choose the names of tenants and streams. Each key and
	// sender takes up to 12 KB.
	maxSenders = 2_000
)

func maxKeys() int { return int(max(1000, membudget.ForClients(10_000))) }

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
	// Shortened lines were stored without a part of their metadata. Only that part counts as bytes.
	Shortened Outcome = "shortened"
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

// Tally has the discards within Window, and those within Recent.
type Tally struct {
	Amount
	Recent Amount    `json:"recent"`
	Last   time.Time `json:"last"`
}

// Merge adds another tally.
func (t *Tally) Merge(other Tally) {
	t.Add(other.Amount)
	t.Recent.Add(other.Recent)
	if other.Last.After(t.Last) {
		t.Last = other.Last
	}
}

// Count has the discards of a key, and the largest of their senders.
type Count struct {
	Key
	Tally
	Senders []SenderCount `json:"senders,omitempty"`
}

// keyState has the discards of one key.
type keyState struct {
	series
	senders   []*senderState
	logTokens tokenbucket.Bucket
}

// Counter counts discards. It is safe for concurrent use. The zero value is ready, and a nil Counter ignores Add.
type Counter struct {
	// Log gets warnings that name the senders of refused lines. It may be nil.
	Log *slog.Logger

	mu   sync.Mutex
	keys map[Key]*keyState
	// senders is the number of senders in all keys.
	senders   int
	logTokens tokenbucket.Bucket
}

// Add counts a discard. The sender is zero if nothing is known of it.
func (c *Counter) Add(key Key, sender Sender, amount Amount) {
	if c == nil || amount == (Amount{}) {
		return
	}
	sender = sender.bounded()
	if recent, due := c.add(key, sender, amount); due {
		c.logRefusal(key, sender, recent)
	}
}

// add counts a discard. If a log message is due, it returns the sender's amount within Recent.
func (c *Counter) add(key Key, sender Sender, amount Amount) (recent Amount, due bool) {
	c.mu.Lock()
	defer c.mu.Unlock()

	now, k := time.Now(), c.keys[key]
	if k == nil {
		c.makeRoomLocked()
		key.Tenant = strings.Clone(key.Tenant) // The name may point into a request.
		k = &keyState{}
		c.keys[key] = k
	}
	k.add(amount, now)
	if sender == (Sender{}) {
		return Amount{}, false
	}

	if c.senders >= maxSenders {
		c.forgetSendersLocked()
	}
	before := len(k.senders)
	s := k.sender(sender, now)
	c.senders += len(k.senders) - before
	s.add(amount, now)
	s.own += amount.Lines + amount.Pushes

	refused := key.Outcome != Dropped && key.Outcome != Shortened
	if c.Log == nil || !refused || !c.mayLogLocked(k, s, now) {
		return Amount{}, false
	}
	return s.tally(now).Recent, true
}

// makeRoomLocked prepares for a new key. A full counter forgets the tenth of its keys that has been quiet longest, so
// that a flood of tenants rarely sorts.
func (c *Counter) makeRoomLocked() {
	if c.keys == nil {
		c.keys = map[Key]*keyState{}
	}
	if len(c.keys) < maxKeys() {
		return
	}
	byLast := func(a, b Key) int { return c.keys[a].last().Compare(c.keys[b].last()) }
	for _, key := range slices.SortedFunc(maps.Keys(c.keys), byLast)[:maxKeys()/10] {
		c.senders -= len(c.keys[key].senders)
		delete(c.keys, key)
	}
}

// forgetSendersLocked forgets the tenth of the senders that has been quiet longest. The counts of their keys stay.
func (c *Counter) forgetSendersLocked() {
	var all []*senderState
	for _, k := range c.keys {
		all = append(all, k.senders...)
	}
	slices.SortFunc(all, func(a, b *senderState) int { return a.last().Compare(b.last()) })
	forgotten := map[*senderState]bool{}
	for _, s := range all[:maxSenders/10] {
		forgotten[s] = true
	}
	for _, k := range c.keys {
		k.senders = slices.DeleteFunc(k.senders, func(s *senderState) bool { return forgotten[s] })
	}
	c.senders -= len(forgotten)
}

// Counts returns the counts of the wanted tenants, in no order.
func (c *Counter) Counts(wanted func(tenant string) bool) []Count {
	c.mu.Lock()
	defer c.mu.Unlock()

	now := time.Now()
	var counts []Count
	for key, k := range c.keys {
		if now.Sub(k.last()) >= Window || !wanted(key.Tenant) {
			continue
		}
		count := Count{Key: key, Tally: k.tally(now)}
		for _, s := range k.senders {
			if now.Sub(s.last()) < Window {
				count.Senders = append(count.Senders, SenderCount{Sender: s.Sender, Tally: s.tally(now)})
			}
		}
		counts = append(counts, count)
	}
	return counts
}
