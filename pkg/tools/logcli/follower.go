package logcli

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"logstore/internal/backoff"
	"logstore/internal/english"
	"logstore/pkg/tools/client"
)

const (
	// rememberFor is how much older than the newest line a line may be that arrived during an interruption, and is still shown.
	rememberFor = 5 * time.Minute
	// rememberMost limits the lines kept for deduplication; beyond it rememberFor is shortened.
	rememberMost = 100_000
	// minBackoff and maxBackoff limit the backoff between reconnects; a tail that lasted for steadyAfter resets it.
	minBackoff  = 200 * time.Millisecond
	maxBackoff  = 15 * time.Second
	steadyAfter = 10 * time.Second
	// settle is how long to wait for the first frame of a new tail before missed lines are queried.
	settle = 500 * time.Millisecond
	// waitingFrames limits the frames that are buffered while lines are written or queried.
	waitingFrames = 4096
	// ahead is how far queries reach into the future, because of clock skew.
	ahead = time.Hour
)

// frames is an open tail.
type frames interface {
	Next(ctx context.Context) (*client.Frame, error)
	Close()
}

// follower keeps a tail open and shows each line once. There are two kinds of sources: tails, and queries for the past and
// for missed lines. Each source returns an entry once; so an entry is new if its source has returned it more often than it
// was shown.
type follower struct {
	dial  func(context.Context, client.TailRequest) (frames, error)
	fetch func(ctx context.Context, r client.Range, emit func([]client.Entry) error) error
	show  func([]client.Entry) error
	note  func(format string, args ...any)
	// afterPast, which may be nil, is called once the lines of the past have been shown.
	afterPast func()
	// request selects the lines of the past that are shown first.
	request client.TailRequest

	shown   map[entryKey]int // number of times shown, from horizon on
	tail    map[entryKey]int // number of times in the current tail, from horizon on
	newest  int64
	horizon int64
	opened  int // number of tails so far
}

// run reconnects until an error is permanent.
func (f *follower) run(ctx context.Context) error {
	f.shown = map[entryKey]int{}
	if err := f.past(ctx); err != nil {
		return err
	}
	if f.afterPast != nil {
		f.afterPast()
	}
	retry := backoff.Backoff{Min: minBackoff, Max: maxBackoff}
	for {
		began := time.Now()
		err := f.session(ctx)
		if time.Since(began) > steadyAfter {
			retry.Reset()
		}
		if ctx.Err() != nil || f.final(err, time.Since(began)) {
			return err
		}
		pause := retry.Next()
		if !isDurationLimit(err) {
			f.note("%v; reconnecting in %s", err, pause.Round(10*time.Millisecond))
		}
		if err := backoff.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// final reports whether a reconnect is useless.
func (f *follower) final(err error, lasted time.Duration) bool {
	var refused *client.StatusError
	var ended *client.TailEnded
	switch {
	case errors.As(err, &refused) && refused.Status/100 == 4:
		return f.opened == 0 || refused.Status != http.StatusTooManyRequests && refused.Status != http.StatusRequestTimeout
	case errors.As(err, &ended):
		return f.opened == 1 && lasted < 5*time.Second // limits are reported right after the start
	}
	return f.opened == 0 || errors.Is(err, errShow)
}

// errShow is wrapped by failures to write, which a reconnect does not solve.
var errShow = errors.New("cannot write")

// past shows the newest existing lines. Older ones are not queried later.
func (f *follower) past(ctx context.Context) error {
	f.horizon = f.request.Start.UnixNano()
	var found []client.Entry
	r := client.Range{Query: f.request.Query, Start: f.request.Start, End: time.Now().Add(ahead), Direction: client.Backward, Limit: f.request.Limit}
	err := f.fetch(ctx, r, func(page []client.Entry) error { found = append(found, page...); return nil })
	if err != nil || len(found) == 0 {
		return err
	}
	slices.Reverse(found)
	var skipped map[entryKey]int
	if len(found) >= f.request.Limit {
		// The limit may have cut the lines of one timestamp. The earlier ones count as shown, or else the query for
		// missed lines would show them after the later ones.
		f.horizon = found[0].Timestamp
		if skipped, err = f.countUpTo(ctx, keyOf(found[0])); err != nil {
			return err
		}
	}
	err = f.take(found, map[entryKey]int{})
	maps.Copy(f.shown, skipped)
	return err
}

// countUpTo returns how often the store has an entry, and each entry that precedes it within its timestamp.
func (f *follower) countUpTo(ctx context.Context, last entryKey) (map[entryKey]int, error) {
	at := time.Unix(0, last.at)
	r := client.Range{Query: f.request.Query, Start: at, End: at.Add(1), Direction: client.Backward}
	all, upTo := map[entryKey]int{}, map[entryKey]int{}
	err := f.fetch(ctx, r, func(page []client.Entry) error {
		for _, e := range page {
			k := keyOf(e)
			if all[k]++; all[last] > 0 {
				upTo[k] = all[k]
			}
		}
		return nil
	})
	return upTo, err
}

// session opens a tail, queries the lines before it, and shows its lines until it fails.
func (f *follower) session(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r := f.request
	r.Start, r.Limit = time.Now().Add(-time.Minute), 1 // clocks differ
	t, err := f.dial(ctx, r)
	if err != nil {
		return err
	}
	defer t.Close()
	f.opened++
	f.tail = map[entryKey]int{}
	in := make(chan *client.Frame, waitingFrames)
	broke := make(chan error, 1)
	go func() {
		defer close(in)
		for {
			frame, err := t.Next(ctx)
			if err != nil {
				broke <- err
				return
			}
			select {
			case in <- frame:
			case <-ctx.Done():
				broke <- ctx.Err()
				return
			}
		}
	}()
	if err := f.catchUp(ctx, in); err != nil {
		return err
	}
	for frame := range in {
		if err := f.frame(ctx, frame); err != nil {
			return err
		}
	}
	return <-broke
}

// resume returns the time since which lines may have been missed.
func (f *follower) resume() int64 {
	if f.newest == 0 {
		return f.horizon
	}
	return max(f.horizon, f.newest-int64(rememberFor))
}

// catchUp queries missed lines when the new tail is certainly open, since it delivers all later lines.
func (f *follower) catchUp(ctx context.Context, in <-chan *client.Frame) error {
	var first *client.Frame
	select {
	case first = <-in: // nil if the tail failed
	case <-time.After(settle):
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := f.query(ctx, f.resume()); err != nil || first == nil {
		return err
	}
	return f.frame(ctx, first)
}

// query shows the lines since a time that were not shown yet.
func (f *follower) query(ctx context.Context, from int64) error {
	brought := map[entryKey]int{}
	r := client.Range{Query: f.request.Query, Start: time.Unix(0, from), End: time.Now().Add(ahead), Direction: client.Forward}
	return f.fetch(ctx, r, func(page []client.Entry) error { return f.take(page, brought) })
}

func (f *follower) frame(ctx context.Context, frame *client.Frame) error {
	entries := frame.Entries()
	slices.SortStableFunc(entries, func(a, b client.Entry) int { return cmp.Compare(a.Timestamp, b.Timestamp) })
	if err := f.take(entries, f.tail); err != nil {
		return err
	}
	return f.dropped(ctx, frame.Dropped)
}

// dropped queries the lines that the store dropped because frames were read too slowly.
func (f *follower) dropped(ctx context.Context, list []client.Dropped) error {
	if len(list) == 0 {
		return nil
	}
	oldest := f.newest
	for _, d := range list {
		if at, err := strconv.ParseInt(d.Timestamp, 10, 64); err == nil {
			oldest = min(oldest, at)
		}
	}
	f.note("the tail fell behind and the store skipped %s; catching up", english.Plural(len(list), "line"))
	return f.query(ctx, max(oldest, f.horizon))
}

// take shows the new entries. brought counts the entries of their source.
func (f *follower) take(entries []client.Entry, brought map[entryKey]int) error {
	fresh := entries[:0:0]
	for _, e := range entries {
		if e.Timestamp < f.horizon {
			fresh = append(fresh, e) // too old for deduplication; missed lines are not queried from there either
			continue
		}
		k := keyOf(e)
		if brought[k]++; brought[k] <= f.shown[k] {
			continue
		}
		f.shown[k]++
		fresh = append(fresh, e)
		f.newest = max(f.newest, e.Timestamp)
	}
	if err := f.show(fresh); err != nil {
		return errors.Join(errShow, err)
	}
	f.forget()
	return nil
}

// forget removes old keys when there are too many.
func (f *follower) forget() {
	if len(f.shown) <= rememberMost {
		return
	}
	times := make([]int64, 0, len(f.shown))
	for k := range f.shown {
		times = append(times, k.at)
	}
	slices.Sort(times)
	f.horizon = max(f.horizon, f.newest-int64(rememberFor), times[len(times)/2])
	for _, m := range []map[entryKey]int{f.shown, f.tail} {
		maps.DeleteFunc(m, func(k entryKey, _ int) bool { return k.at < f.horizon })
	}
}

// isDurationLimit reports whether the store ended a tail because of its maximum duration.
func isDurationLimit(err error) bool {
	var ended *client.TailEnded
	return errors.As(err, &ended) && strings.Contains(ended.Reason, "max duration")
}
