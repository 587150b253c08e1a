//go:build linux

package model

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

// History is a configuration and what happens to it. Every subsequence of its operations is a valid history, too.
type History struct {
	// Seed draws the lines and the tokens of the ring.
	Seed   uint64
	Config Config
	Ops    []Op
}

// The kinds of operations.
const (
	opPush    = "push"    // a batch of lines; a batch that was pushed before is repeated
	opAsk     = "ask"     // a query, several times
	opTail    = "tail"    // a push while a client follows the streams
	opAlert   = "alert"   // rules with searches, whose alerts are judged after several evaluations
	opCheck   = "check"   // every member lists all lines
	opDelete  = "delete"  // a delete request
	opSqueeze = "squeeze" // queries for many columns on a disk with little room, and then a push
	opRecall  = "recall"  // a query of a past day, the restart of another member, and the same query
	opRace    = "race"    // a second client pushes and asks while the next operations run
	opFlush   = "flush"
	opSleep   = "sleep"

	opStop      = "stop" // a graceful shutdown begins
	opKill      = "kill"
	opWipe      = "wipe" // a kill, and the loss of the disk
	opStart     = "start"
	opStopAll   = "stop-all" // the members of all targets stop, and time passes until they have ended
	opStartAll  = "start-all"
	opFreeze    = "freeze"
	opThaw      = "thaw"
	opPartition = "partition" // the members are cut off from the others; no members: the partition ends
	opSlow      = "slow"      // the links of the members are slow; no members: all links are fast again
	opBucket    = "bucket"    // the bucket has a fault for the members; no fault: it works again
	opFill      = "fill"      // another program fills the disk
	opFree      = "free"
	opTrap      = "trap"   // the member that sends a certain write to the bucket is killed or frozen
	opAwait     = "await"  // time passes until the trap springs
	opForget    = "forget" // an operator removes members from the ring
	opSettle    = "settle" // all faults end, and time passes until the cluster is calm
)

// Op is one step of a history. Each kind uses a few of the fields.
type Op struct {
	Kind string
	// Members are the members that it is done to. A request goes to the first one, or to the next that serves.
	Members []int `json:",omitempty"`

	Batch *Batch `json:",omitempty"`
	// Batches are the pushes of a race, or those to the wrong bucket.
	Batches  []*Batch  `json:",omitempty"`
	Query    *Query    `json:",omitempty"`
	Settings *Settings `json:",omitempty"`
	Expiry   *Expiry   `json:",omitempty"`
	Period   *Period   `json:",omitempty"`
	Item     *Item     `json:",omitempty"`
	// Sleep is the time that passes, the latency of a slow link, the time that it takes to empty a store, or the pause
	// between the requests of a race, a restore or another cluster, or after a flush to the wrong bucket.
	Sleep time.Duration `json:",omitempty"`
	// Fault is the fault of a bucket or of a partition, the variant of an operation, or the kind of operation by which
	// a trap, a roll-out or the return from the wrong bucket ends a process.
	Fault string `json:",omitempty"`
	// Direction is the direction of a partition.
	Direction string `json:",omitempty"`
	// Object is the class of objects whose writes spring a trap, and After tells whether the write takes effect first.
	// Object also says which copies of a chunk are damaged.
	Object string `json:",omitempty"`
	After  bool   `json:",omitempty"`
	// N is how often a query is asked, how many writes a trap lets pass, how many KiB a full disk has left, how many
	// KiB a slow link carries in a second, after how many pushes to the wrong bucket a member flushes, the version
	// of an item, or the number that chooses a chunk and the place of its damage.
	N int `json:",omitempty"`
}

// Batch is the lines of one push.
type Batch struct {
	ID     int
	Tenant string
	Window int
	Lines  int
	// Minute is the minute of the window, from 1 on, that has the lines. With 0 they are spread over the whole window,
	// so that their blocks overlap those of other batches.
	Minute int `json:",omitempty"`
	// Shuffled lines are not in the order of their timestamps.
	Shuffled bool `json:",omitempty"`
	// Edges puts the lines on the edges of ranges, or a nanosecond beside them. So many lines have equal timestamps.
	Edges bool `json:",omitempty"`
	// Tied gives the lines only two timestamps. The later one is the earlier one of the next Minute.
	Tied bool `json:",omitempty"`
	// Content is the kind of the lines (shop_test.go).
	Content string `json:",omitempty"`
	Twin    *Twin  `json:",omitempty"`
}

// The kinds of queries.
const (
	kindLogs    = "logs"
	kindRange   = "range"
	kindInstant = "instant"
	kindLabels  = "labels"
	kindValues  = "values"
	kindSeries  = "series"
	kindVolume  = "volume"
	kindStats   = "stats"
	kindFields  = "fields"
	// kindCatalogue lists the names of the logfmt fields.
	kindCatalogue = "catalogue"
)

// Query is a request that reads, or the selection of a delete request.
type Query struct {
	Kind string `json:",omitempty"`
	// Tenant is a viewer: one or several tenants, and perhaps a label policy.
	Tenant string
	Text   string
	// Search is what a delete request sends in place of Text, which is its LogQL.
	Search string `json:",omitempty"`
	// Window is the time that the query covers, or allWindows. Skip is left out at its beginning. A log query, a
	// catalogue or a delete request ends at Until after the beginning of the window, unless Until is 0.
	Window   int
	Skip     time.Duration `json:",omitempty"`
	Until    time.Duration `json:",omitempty"`
	Step     time.Duration `json:",omitempty"`
	Limit    int           `json:",omitempty"`
	Backward bool          `json:",omitempty"`
	// Exported sends a log query to the route of exports.
	Exported bool `json:",omitempty"`
	// Unflushed is set if the history flushes no selected line before the query.
	Unflushed bool `json:",omitempty"`
}

// Lines lie in a few short windows of time, so that queries and delete requests meet them. The first window is the
// time of the history itself. Lines of the other windows are late.
const (
	liveWindow = 0
	allWindows = -1
	windows    = 6
	windowSpan = 20 * time.Minute
)

// window returns the time range of a window.
func (c *Config) window(n int) (from, to time.Time) {
	midnight := c.Start.Truncate(day)
	switch n {
	case allWindows:
		return latest(midnight.Add(-6*day), c.keptFrom), time.Now().Truncate(time.Second).Add(time.Second)
	case liveWindow:
		return c.Start.Add(-5 * time.Minute), time.Now().Truncate(time.Second).Add(time.Second)
	}
	from = midnight.Add([]time.Duration{
		1: 8*time.Hour + 50*time.Minute,
		2: -day + 3*time.Hour,
		3: -2*day - 10*time.Minute, // across midnight
		4: -3*day + 5*time.Hour,
		5: -5*day + time.Hour,
	}[n])
	return from, from.Add(windowSpan)
}

// bounds returns the time range of a log query or a delete request.
func (c *Config) bounds(q *Query) (from, to time.Time) {
	from, to = c.window(q.Window)
	if q.Until > 0 && q.Window > liveWindow {
		to = from.Add(q.Until)
	}
	return from.Add(q.Skip), to
}

func (o Op) String() string {
	parts := []string{o.Kind}
	for _, m := range o.Members {
		parts = append(parts, fmt.Sprint("m", m))
	}
	if b := o.Batch; b != nil {
		parts = append(parts, fmt.Sprintf("batch %d: %d lines of %s in window %d", b.ID, b.Lines, b.Tenant, b.Window))
		parts = append(parts, b.Content)
	}
	if q := o.Query; q != nil {
		parts = append(parts, fmt.Sprintf("%s of %s in window %d: %s", q.Kind, q.Tenant, q.Window, q.Text))
	}
	if o.Settings != nil {
		parts = append(parts, fmt.Sprintf("%+v", *o.Settings))
	}
	if o.Expiry != nil {
		parts = append(parts, fmt.Sprintf("%+v", *o.Expiry))
	}
	if p := o.Period; p != nil {
		parts = append(parts, fmt.Sprintf("%s in %s, takes delete requests: %t, rules: %t",
			p.Index, p.Store, p.TakesDeletes, p.TakesRules))
	}
	if o.Item != nil {
		parts = append(parts, fmt.Sprintf("version %d of the %s %s", o.N, o.Item.Kind, o.Item.Name))
	}
	if o.Sleep > 0 {
		parts = append(parts, o.Sleep.String())
	}
	parts = append(parts, o.Fault, o.Direction)
	if o.Kind == opTrap {
		when := map[bool]string{false: "before", true: "after"}[o.After]
		parts = append(parts, fmt.Sprintf("%s write %d of class %s", when, o.N+1, o.Object))
	}
	return strings.Join(strings.Fields(strings.Join(parts, " ")), " ")
}

func (h *History) String() string {
	cfg, _ := json.Marshal(h.Config)
	var b strings.Builder
	b.Write(cfg)
	for i, op := range h.Ops {
		fmt.Fprintf(&b, "\n%3d %s", i, op)
	}
	return b.String()
}
