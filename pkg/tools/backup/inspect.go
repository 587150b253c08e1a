package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/model"
	"logstore/pkg/objstore/home"
	"logstore/pkg/store/fsck"
)

// Summary describes a snapshot.
type Summary struct {
	Name           string    `json:"snapshot"`
	Started        time.Time `json:"started,omitzero"`
	Flushed        bool      `json:"flushed"`
	Chunks         int64     `json:"chunks"`
	Bytes          int64     `json:"bytes"`
	DeleteRequests int       `json:"delete_requests"`
	// FirstDay is the earliest day on which a chunk ends.
	FirstDay int64 `json:"-"`
	// State has the number of items of each other kind of state.
	State map[string]int `json:"state,omitempty"`
	// Problems are the chunks that a restore cannot bring back, or only in part.
	Problems []snapshot.Problem `json:"problems,omitempty"`
	// Lost are the days that the store had lost, and that an earlier snapshot has.
	Lost []snapshot.LostDay `json:"lost_days,omitempty"`
	// Error is set if the snapshot itself cannot be read.
	Error string `json:"error,omitempty"`
}

// count adds a chunk.
func (s *Summary) count(c snapshot.Chunk) {
	if day := schema.Day(c.Through); s.Chunks == 0 || day < s.FirstDay {
		s.FirstDay = day
	}
	s.Chunks++
	s.Bytes += c.Size
}

// describe adds all but the chunks.
func (s *Summary) describe(name string, snap *snapshot.Snapshot) {
	s.Name, s.Started, s.Flushed, s.Problems = name, snap.Started, snap.Flushed, slices.Clone(snap.Problems)
	s.Lost = slices.DeleteFunc(slices.Clone(snap.Lost), func(day snapshot.LostDay) bool { return day.Pending })
	requests := itemsOf(snap, fsck.DeletesKind)
	deletes.OnlyRequests(requests)
	s.DeleteRequests, s.State = len(requests), map[string]int{}
	for kind, items := range snap.State {
		if kind != fsck.DeletesKind && len(items) > 0 {
			s.State[kind] = len(items)
		}
	}
}

// itemsOf returns a copy of the items of a kind of state.
func itemsOf(snap *snapshot.Snapshot, kind string) map[string]home.Item {
	items := map[string]home.Item{}
	for key, item := range snap.State[kind] {
		items[key] = home.Item(item)
	}
	return items
}

// addProblem adds a problem, unless the snapshot knows of one for that chunk.
func (s *Summary) addProblem(known []snapshot.Problem, p snapshot.Problem) {
	if !slices.ContainsFunc(known, func(q snapshot.Problem) bool { return q.Key == p.Key }) {
		s.Problems = append(s.Problems, p)
	}
}

// List describes all snapshots, oldest first.
func (s *Set) List(ctx context.Context) ([]Summary, error) {
	return s.summarize(ctx, func(snapshot.Chunk) {})
}

// summarize is List, and calls each with the chunks of all snapshots.
func (s *Set) summarize(ctx context.Context, each func(snapshot.Chunk)) ([]Summary, error) {
	names, err := s.requireSnapshots(ctx)
	if err != nil {
		return nil, err
	}
	list := make([]Summary, len(names))
	for i, name := range names {
		snap, err := s.read(ctx, name, func(c snapshot.Chunk) {
			list[i].count(c)
			each(c)
		})
		switch {
		case errors.Is(err, snapshot.ErrDamaged), errors.Is(err, snapshot.ErrVersion):
			list[i] = Summary{Name: name, Error: err.Error()}
		case err != nil:
			return nil, err
		default:
			list[i].describe(name, snap)
		}
	}
	return list, nil
}

// Verify is List, but also reads each chunk once. It adds the chunks that cannot be read to the problems of their
// snapshots, and tells the next backup of them.
func (s *Set) Verify(ctx context.Context, parallel int, reporter fsck.Reporter) ([]Summary, error) {
	// A wrong destination gets no lease.
	if _, err := s.requireSnapshots(ctx); err != nil {
		return nil, err
	}
	defer s.holdForReading(ctx)()
	chunks, added := newInventory(), 0
	list, err := s.summarize(ctx, func(c snapshot.Chunk) {
		chunks.add(c, 0)
		// The snapshots share most chunks, and add finds only the sorted ones.
		if added++; added%sortEvery == 0 {
			chunks.sort()
		}
	})
	if err != nil {
		return nil, err
	}
	chunks.sort()
	unread, err := s.readAll(ctx, chunks, parallel, reporter)
	if err != nil || len(unread) == 0 {
		return list, err
	}

	var keys []string
	for ref := range unread {
		keys = append(keys, snapshot.Chunk{ChunkRef: ref}.Name().Key())
	}
	advice := "the next backup replaces %s if the store has the chunk"
	if s.noteDamage(ctx, keys) != nil {
		advice = "remove %s, and the next backup copies it if the store has it"
	}
	for i := range list {
		summary, known := &list[i], list[i].Problems
		if summary.Error != "" {
			continue
		}
		_, err := s.read(ctx, summary.Name, func(c snapshot.Chunk) {
			if err := unread[c.ChunkRef]; err != nil {
				reason := err.Error() + "; " + fmt.Sprintf(advice, s.keyOf(c))
				summary.addProblem(known, snapshot.Problem{Key: c.Name().Key(), Error: reason})
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return list, nil
}

// sortEvery is the number of chunks after which Verify sorts its inventory.
const sortEvery = 1 << 16

// readAll reads chunks, and returns the errors of those that have a fault.
func (s *Set) readAll(
	ctx context.Context, chunks *inventory, parallel int, reporter fsck.Reporter,
) (map[model.ChunkRef]error, error) {
	progress, end := reporter.Begin("verifying")
	defer end()
	for _, entries := range chunks.days {
		progress.Add(len(entries), 0)
	}
	var mu sync.Mutex
	var faults fsck.Faults
	unread := map[model.ChunkRef]error{}
	for _, day := range chunks.sortedDays() {
		err := fsck.InParallel(ctx, parallel, chunks.days[day], func(ctx context.Context, e entry) error {
			defer progress.Add(0, 1)
			fetched, err := s.chunks.Fetch(ctx, e.Name())
			if err != nil {
				return err
			}
			faults.Add(fetched)
			mu.Lock()
			defer mu.Unlock()
			if fetched.Fault != fsck.NoFault {
				unread[e.ChunkRef] = fetched.Err
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return unread, faults.Err()
}
