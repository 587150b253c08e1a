package logfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"syscall"
	"time"

	"logstore/internal/backoff"
)

const (
	// journalRunPause is the pause between scans for each run of journalctl, whose start takes about 10 ms of CPU time.
	journalRunPause = 200 * time.Millisecond
	// journalForgetTime is how long a position outlasts its file. A listing may miss a file that is being rotated.
	journalForgetTime = 10 * time.Minute
)

// journalScanner watches the headers of the journal's files, and queues their new entries. Its positions are ahead of
// those of its JournalFollower by the queue.
type journalScanner struct {
	program journalctl
	start   JournalPosition
	updates chan<- journalUpdate
	problem func(error)

	files map[string]JournalFilePosition
	// inBacklog is set until the first scan, unless an earlier command has read the old entries.
	inBacklog bool
	// absent has for the ID of a file when a listing first lacked it.
	absent map[string]time.Time
	// attempts has the last run for the ID of each file.
	attempts map[string]journalAttempt
	// toldListing is when a problem of the listing was last reported.
	toldListing time.Time
}

// journalAttempt is the result of a run of journalctl.
type journalAttempt struct {
	file     journalFile
	failures int
	retry    time.Time
}

func newJournalScanner(
	program journalctl, from JournalPosition, updates chan<- journalUpdate, problem func(error),
) *journalScanner {
	s := &journalScanner{
		program:   program,
		start:     from,
		updates:   updates,
		problem:   problem,
		files:     map[string]JournalFilePosition{},
		inBacklog: from.Since == 0,
		absent:    map[string]time.Time{},
		attempts:  map[string]journalAttempt{},
	}
	if len(from.Files) == 0 && from.Cursor != "" {
		s.inBacklog = from.Ties.newest() < from.Since
	}
	maps.Copy(s.files, from.Files)
	s.start.Since = cmp.Or(from.Since, time.Now().UnixNano())
	return s
}

func (s *journalScanner) run(ctx context.Context) {
	if s.start.Directory == "" && len(s.files) == 0 && !s.sharesFiles(ctx) {
		s.followMerged(ctx)
		return
	}
	for ctx.Err() == nil {
		pause := time.Duration(s.scan(ctx)) * journalRunPause
		_ = backoff.Sleep(ctx, min(max(pause, 2*PollInterval), settleTime)) // The loop sees the end of ctx.
	}
}

// sharesFiles reports whether both this process and journalctl can open a file of the machine's journal.
func (s *journalScanner) sharesFiles(ctx context.Context) bool {
	files, _ := listJournal("")
	return slices.ContainsFunc(files, func(file *journalFile) bool {
		options := []string{"--lines=1", "--file=" + literalPath.Replace(file.path)}
		return s.program.read(ctx, options, nil, func(Entry) error { return nil }) == nil
	})
}

func (s *journalScanner) queue(ctx context.Context, update journalUpdate) error {
	maps.Copy(s.files, update.files)
	select {
	case s.updates <- update:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// scan queues the new entries of all files, and returns how often it has run journalctl.
func (s *journalScanner) scan(ctx context.Context) (runs int) {
	files, problems := listJournal(s.start.Directory)
	if len(problems) > 0 && time.Since(s.toldListing) > time.Hour {
		s.toldListing = time.Now()
		advice := ""
		if errors.Is(problems[0], syscall.EACCES) {
			advice = "; add the user to the group systemd-journal to read the whole journal"
		}
		s.problem(fmt.Errorf("skipped %d of the journal's files: %w%s", len(problems), problems[0], advice))
	}

	// The new files get their positions together, since the cursor no longer counts once a file has one.
	found, err := s.adopt(ctx, files)
	if err != nil {
		return 0 // The next scan tries again.
	}
	update := journalUpdate{files: found, forgotten: s.forget(files)}
	if len(found)+len(update.forgotten) > 0 && s.queue(ctx, update) != nil {
		return 0
	}

	for _, file := range files {
		if !s.isDue(file) {
			continue
		}
		runs++
		err := s.read(ctx, file)
		if ctx.Err() != nil || errors.Is(err, errMoved) {
			break
		}
		s.recordAttempt(file, err)
	}
	return runs
}

// adopt returns the first positions of the files that have none.
func (s *journalScanner) adopt(ctx context.Context, files []*journalFile) (map[string]JournalFilePosition, error) {
	found := map[string]JournalFilePosition{}
	for _, file := range files {
		if _, known := s.files[file.id()]; known {
			continue
		}
		var p JournalFilePosition
		if len(s.files) == 0 && s.start.Cursor != "" {
			var err error
			if p.Number, err = s.locateCursor(ctx, file); err != nil {
				return nil, err
			}
			p.Time = s.start.Ties.last()
			p.Tie = s.start.Ties.next(p.Time) - 1
		}
		if s.inBacklog || file.modified < s.start.Since {
			p.Backlog = file.Last
		}
		found[file.id()] = p
	}
	s.inBacklog = false
	return found, nil
}

// locateCursor returns the number up to which a file was read by a command that had one cursor for all files.
func (s *journalScanner) locateCursor(ctx context.Context, file *journalFile) (uint64, error) {
	if sequence, number := parseCursor(s.start.Cursor); sequence == file.sequence() {
		return min(number, file.Last), nil
	}

	next := file.Last + 1
	err := s.program.readFile(ctx, file, s.start.Cursor, func(e Entry) error {
		_, next = parseCursor(e.cursor)
		return errStopped
	})
	switch {
	case ctx.Err() != nil || errors.Is(err, errMoved):
		return 0, cmp.Or(ctx.Err(), err)
	case err != nil && !errors.Is(err, errStopped) && file.LastMicros*1000 > s.start.Ties.last():
		return 0, nil // The file is unreadable and has new entries. A repetition is better than a loss.
	}
	return min(next-1, file.Last), nil
}

// forget drops the files that have gone for good, and returns their IDs.
func (s *journalScanner) forget(files []*journalFile) (ids []string) {
	if len(files) == 0 {
		return nil // The directory may not be mounted.
	}
	present := map[string]bool{}
	for _, file := range files {
		present[file.id()] = true
	}

	absent := map[string]time.Time{}
	for id := range s.files {
		switch since := cmp.Or(s.absent[id], time.Now()); {
		case present[id]:
		case time.Since(since) < journalForgetTime:
			absent[id] = since
		default:
			ids = append(ids, id)
			delete(s.files, id)
			delete(s.attempts, id)
		}
	}
	s.absent = absent
	return ids
}

// isDue reports whether a run of journalctl may give new entries of a file. The last number alone does not tell: an
// entry without a message moves no position.
func (s *journalScanner) isDue(file *journalFile) bool {
	last := s.attempts[file.id()]
	retries := last.failures > 0 && time.Now().After(last.retry)
	return file.Last > s.files[file.id()].Number && (last.file != *file || retries)
}

func (s *journalScanner) recordAttempt(file *journalFile, err error) {
	attempt := journalAttempt{file: *file}
	if err != nil {
		failures := s.attempts[file.id()].failures
		if failures == 0 {
			s.problem(fmt.Errorf("cannot read %s: %w", file.path, err))
		}
		attempt.failures = failures + 1
		attempt.retry = time.Now().Add(backoff.Exponential(time.Second, time.Hour, failures))
	}
	s.attempts[file.id()] = attempt
}

// read queues the entries of a file after its position.
func (s *journalScanner) read(ctx context.Context, file *journalFile) error {
	id := file.id()
	p := s.files[id]
	return s.program.readFile(ctx, file, formatCursor(file.sequence(), p.Number+1), func(e Entry) error {
		_, number := parseCursor(e.cursor)
		if number == 0 {
			return fmt.Errorf("the journal cursor %q has no sequence number", e.cursor)
		} else if number <= p.Number {
			return nil
		}

		p.Tie = s.nextTie(p, number, e.Time)
		p.Number, p.Time = number, e.Time
		entry := &FollowedEntry{Entry: e, Log: JournalLog, Tie: p.Tie, Live: number > p.Backlog}
		return s.queue(ctx, journalUpdate{entry: entry, files: map[string]JournalFilePosition{id: p}})
	})
}

// nextTie returns the tie of the entry after a position. It counts only the entries directly before that one. So the
// entries that journald copies from /run to /var get the same timestamps again, and the store keeps them once.
func (s *journalScanner) nextTie(p JournalFilePosition, number uint64, at int64) int64 {
	if p.Number == 0 { // A rotation may fall between entries of one time.
		for _, other := range s.files {
			if other.Number == number-1 && other.Time == at {
				p = other
			}
		}
	}
	if p.Time == at {
		return p.Tie + 1
	}
	return 0
}

// followMerged leaves it to journalctl to find and to merge the files, until ctx ends. It is the way out if the two
// share no file: journalctl may be a wrapper that enters the host, or can say which right is missing.
func (s *journalScanner) followMerged(ctx context.Context) {
	p := s.start
	for failures := 0; ctx.Err() == nil; failures++ {
		// Without --merge, --follow keeps to the last boot, even after a cursor. --after-cursor would skip an entry if
		// the entry of the cursor has been removed.
		options := []string{"--follow", "--no-tail", "--merge"}
		if p.Cursor != "" {
			options = append(options, "--cursor="+p.Cursor)
		}
		err := s.program.read(ctx, options, journalMessages(s.problem), func(e Entry) error {
			if e.cursor == p.Cursor {
				return nil
			}
			failures = 0
			live := max(e.Time, p.Ties.newest()) >= p.Since // The clock may have been set back.
			update := journalUpdate{
				entry: &FollowedEntry{Entry: e, Log: JournalLog, Tie: p.Ties.next(e.Time), Live: live},
			}
			p.apply(&update)
			return s.queue(ctx, update)
		})
		if ctx.Err() == nil {
			s.problem(fmt.Errorf("journalctl exited, restarting it: %w", cmp.Or(err, io.ErrUnexpectedEOF)))
		}
		_ = backoff.Sleep(ctx, backoff.Exponential(time.Second, time.Minute, failures)) // The loop sees the end of ctx.
	}
}
