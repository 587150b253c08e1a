package logfile

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"time"

	"logstore/internal/backoff"
)

// JournalLog is the Log of the journal's entries. The Log of a file is an absolute path.
const JournalLog = "journal"

// JournalPosition says how far a journal of systemd has been read.
type JournalPosition struct {
	// Directory has the files of the journal. It is empty for the journal of the machine.
	Directory string `json:"directory,omitempty"`
	// Cursor names the last entry that was taken.
	Cursor string `json:"cursor,omitempty"`
	// Since is when the journal was first followed, in nanoseconds since 1970.
	Since int64 `json:"since"`
	Ties  Ties  `json:"ties,omitzero"`
}

// JournalFollower reads the entries of systemd's journal from journalctl, each entry once. Run may be concurrent with
// the other methods. While no entries are taken, journalctl waits at its pipe and the entries stay in the journal.
type JournalFollower struct {
	program string
	start   JournalPosition
	problem func(error)
	entries chan Entry

	position JournalPosition
	// head is the entry that Read has passed last, if it is not taken yet.
	head *Entry
}

// NewJournalFollower returns a follower of the entries after a position. problem is called by Run with the messages
// and the failures of journalctl.
func NewJournalFollower(from JournalPosition, problem func(error)) (*JournalFollower, error) {
	program, err := exec.LookPath("journalctl")
	if err == nil && from.Directory != "" {
		_, err = os.ReadDir(from.Directory)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot follow the journal: %w", err)
	}

	from.Since = cmp.Or(from.Since, time.Now().UnixNano())
	return &JournalFollower{
		program:  program,
		start:    from,
		problem:  problem,
		entries:  make(chan Entry, 256),
		position: from,
	}, nil
}

// Position returns the position after the entries that have been taken.
func (j *JournalFollower) Position() JournalPosition { return j.position }

// Run runs journalctl until ctx ends, and starts it again whenever it ends.
func (j *JournalFollower) Run(ctx context.Context) {
	cursor := j.start.Cursor
	for failures := 0; ctx.Err() == nil; failures++ {
		last, err := j.runOnce(ctx, cursor)
		if ctx.Err() != nil {
			return
		}
		if last != cursor {
			cursor = last
			failures = 0
		}
		j.problem(fmt.Errorf("journalctl has ended, and is started again: %w", err))
		_ = backoff.Sleep(ctx, backoff.Exponential(time.Second, time.Minute, failures)) // The loop sees the end of ctx.
	}
}

// runOnce queues the entries after a cursor until journalctl ends. It returns the cursor of the last queued entry.
func (j *JournalFollower) runOnce(ctx context.Context, cursor string) (string, error) {
	// Without --merge, --follow keeps to the last boot, even after a cursor. --after-cursor would skip an entry if the
	// entry of the cursor has been removed.
	args := []string{"--follow", "--no-tail", "--merge", "--all", "--output=export"}
	if cursor != "" {
		args = append(args, "--cursor="+cursor)
	}
	if j.start.Directory != "" {
		args = append(args, "--directory="+j.start.Directory)
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	cmd := exec.CommandContext(ctx, j.program, args...) //nolint:gosec // Each value is a part of one option.
	cmd.Stderr = journalMessages(j.problem)
	cmd.WaitDelay = time.Second
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return cursor, err
	}
	context.AfterFunc(ctx, func() { _ = out.Close() }) // A child of a wrapper may keep the pipe open.

	cursor, err = j.queue(ctx, out, cursor)
	if !errors.Is(err, io.ErrUnexpectedEOF) {
		cancel()
		_ = cmd.Wait() // It was killed because of err.
		return cursor, err
	}
	return cursor, cmp.Or(cmd.Wait(), err)
}

// queue parses the output of journalctl. An entry that the end of the output cuts short is not queued.
func (j *JournalFollower) queue(ctx context.Context, out io.Reader, cursor string) (string, error) {
	endless := io.MultiReader(out, readerFunc(func([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }))
	r := &Reader{lines: newLines(endless, sampleSize, false)}
	r.lines.binary = true
	r.lines.cut = true
	r.read = r.nextOfJournal
	for {
		e, err := r.Next()
		if err != nil {
			return cursor, err
		}
		if e.cursor == cursor {
			continue
		}
		select {
		case j.entries <- e:
			cursor = e.cursor
		case <-ctx.Done():
			return cursor, ctx.Err()
		}
	}
}

// journalMessages reports what journalctl writes to its standard error, such as the hint that it lacks permissions.
type journalMessages func(error)

func (report journalMessages) Write(p []byte) (int, error) {
	report(fmt.Errorf("journalctl: %s", bytes.Join(bytes.Fields(p), []byte{' '})))
	return len(p), nil
}

// journalTurn is how long Read waits for journalctl to write further entries.
const journalTurn = 20 * time.Millisecond

// Read passes entries as Follower.Read does.
func (j *JournalFollower) Read(take func(FollowedEntry) Verdict) (more bool) {
	if j.head == nil && len(j.entries) == 0 {
		return false
	}

	end := time.After(journalTurn)
	for range turnSize {
		if j.head == nil {
			select {
			case e := <-j.entries:
				j.head = &e
			case <-end:
				return true
			}
		}
		e := FollowedEntry{Entry: *j.head, Log: JournalLog, Tie: j.position.Ties.next(j.head.Time)}
		e.Live = max(e.Time, j.position.Ties.newest()) >= j.position.Since // The clock may have been set back.
		if verdict := take(e); verdict != Taken {
			return verdict == Full
		}
		j.position.Cursor = e.cursor
		j.position.Ties.record(e.Time, e.Tie)
		j.head = nil
	}
	return true
}
