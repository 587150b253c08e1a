package fsck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"logstore/internal/atomicfile"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/lokiwal"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
)

const (
	// damageMark follows the segments in the note of a damaged log, and precedes the error.
	damageMark = "damaged: "
	// onceUnknown ends the note that earlier releases wrote on a sound log of Loki 2.7 or 2.8, which is read again. No
	// other log is: that would gain nothing, and could bring back lines that were deleted since.
	onceUnknown = "unknown record type 4"
	// comparedStreams is the number of streams whose last line is looked up in their chunks.
	comparedStreams = 32
)

// nanoseconds matches the part of a segment's time in a listing that tar does not restore.
var nanoseconds = regexp.MustCompile(`(?m)\d{9}$`)

// LokiWAL is a write-ahead log that Loki has left. Loki keeps it whether or not it has flushed at its shutdown, so only
// the bucket tells whether lines are missing.
type LokiWAL struct {
	Dir string
	// IsIndex is set for the tsdb files that Loki has built for an upload. They are to its index what the log is to its
	// chunks, and are found, checked and noted in the same way (loki_index.go).
	IsIndex bool
	// Newest is the file that was written last, at LastWrite.
	Newest    string
	LastWrite time.Time
	// Damage says why a replay, of this or an earlier run, could not read all lines.
	Damage error

	// segments are the paths of the files, oldest first, and listing has their names, sizes and times.
	segments []string
	listing  string
	note     string
	isNoted  bool
}

// Load lists the files in Dir, and reads the note on them at a path. It returns false if there are none, or if they are
// noted as read without damage.
func (w *LokiWAL) Load(note string) bool {
	w.note = note
	w.list()
	noted, _ := os.ReadFile(w.note) // Without a note, the log is checked.
	listing, damage, isDamaged := strings.Cut(string(noted), damageMark)
	isFinal := !strings.HasSuffix(damage, onceUnknown)
	isSame := nanoseconds.ReplaceAllString(listing, "") == nanoseconds.ReplaceAllString(w.listing, "")
	if w.isNoted = w.Damage != nil || isSame && isFinal; w.isNoted && isDamaged {
		w.Damage = cmp.Or(w.Damage, errors.New(damage))
	}
	return w.Newest != "" && (!w.isNoted || w.Damage != nil)
}

// list finds the segments. A directory that may not be listed counts as damaged.
func (w *LokiWAL) list() {
	see := func(path string, info fs.FileInfo) {
		if !info.ModTime().Before(w.LastWrite) {
			w.Newest, w.LastWrite = path, info.ModTime()
		}
	}
	pattern := "checkpoint.*[0-9]"
	if w.IsIndex {
		pattern = "*[0-9]" // the tables
	}
	subdirectories, _ := fs.Glob(os.DirFS(w.Dir), pattern) // Only a bad pattern is an error.
	for _, sub := range append(subdirectories, ".") {
		dir := filepath.Join(w.Dir, sub)
		entries, err := os.ReadDir(dir)
		if info, statErr := os.Stat(dir); statErr == nil && errors.Is(err, fs.ErrPermission) {
			w.Damage = err
			see(dir, info)
		}
		for _, e := range entries {
			name, path := filepath.ToSlash(filepath.Join(sub, e.Name())), filepath.Join(dir, e.Name())
			isSegment := len(e.Name()) == 8 && strings.Trim(e.Name(), "0123456789") == ""
			if w.IsIndex {
				isSegment = tsdb.IsFile(e.Name())
			}
			if info, err := os.Stat(path); isSegment && err == nil && info.Size() > 0 {
				w.segments = append(w.segments, path)
				w.listing += fmt.Sprintln(name, info.Size(), info.ModTime().UnixNano())
				see(path, info)
			}
		}
	}
}

// Noun says what the files are, for messages.
func (w *LokiWAL) Noun() string {
	if w.IsIndex {
		return "index"
	}
	return "write-ahead log"
}

// IsNoted reports whether an earlier run has replayed what can be read of the log.
func (w *LokiWAL) IsNoted() bool { return w.isNoted }

// Note records that the bucket has all lines of the log that can be read. It records nothing if a file could not be
// opened or read, because that may succeed at the next start.
func (w *LokiWAL) Note() error {
	text := w.listing
	if w.Damage != nil {
		if !errors.Is(w.Damage, lokiwal.ErrUnreadable) {
			return nil
		}
		text += damageMark + w.Damage.Error()
	}
	return atomicfile.Replace(w.note, []byte(text), 0o644)
}

// Replay calls emit with chunks that have the lines of the log, and sets Damage. It fails only if ctx ends.
func (w *LokiWAL) Replay(ctx context.Context, emit func(*chunk.Chunk)) error {
	replay := lokiwal.NewReplay(emit)
	err := w.eachSegment(ctx, replay.ReadSegment)
	if err = cmp.Or(err, replay.Finish()); ctx.Err() == nil {
		w.Damage = err
	}
	return ctx.Err()
}

// eachSegment calls read with all segments, and returns the first error.
func (w *LokiWAL) eachSegment(ctx context.Context, read func(io.Reader) error) (failed error) {
	for i, path := range w.segments {
		file, err := os.Open(path)
		if err == nil {
			err = cmp.Or(read(file), file.Close())
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		// Loki gives a checkpoint its name when it is complete.
		mayBeTorn := i == len(w.segments)-1 && filepath.Dir(path) == filepath.Clean(w.Dir)
		if err != nil && failed == nil && (!mayBeTorn || !errors.Is(err, lokiwal.ErrTorn)) {
			failed = fmt.Errorf("cannot read %s: %w", path, err)
		}
	}
	return failed
}

// Check returns nil if the bucket has the lines of the log. Otherwise, and in doubt, the error says what to do. The
// temporary copies of index files go into a new directory below b.Dir.
func (w *LokiWAL) Check(ctx context.Context, b Bucket) error {
	if w.IsIndex {
		return w.checkIndex(ctx, b)
	}
	missing, all, err := 0, 0, w.Damage
	if err == nil {
		missing, all, err = w.unflushed(ctx, &b)
	}
	switch {
	case err != nil:
		return fmt.Errorf("%s contains a write-ahead log written by Loki, which may have lines that the bucket lacks: "+
			"%w. To flush those lines to the bucket, run Loki once more with -ingester.flush-on-shutdown=true, "+
			"and stop it", w.Dir, err)
	case missing > 0:
		return fmt.Errorf("%s contains a write-ahead log written by Loki: the bucket lacks the last lines of %d of "+
			"its %d streams. Keep the log until the store has started, and has replayed it", w.Dir, missing, all)
	}
	return nil
}

// unflushed counts the streams of the log whose ends are not in the bucket.
//
// Loki flushes the chunks of a stream in order, so the index must have a chunk with each stream's newest timestamp.
// That misses lines that were pushed late, into the time of a flushed chunk. So the streams that were written last must
// also have their last lines in their chunks.
func (w *LokiWAL) unflushed(ctx context.Context, b *Bucket) (missing, all int, err error) {
	var log lokiwal.Log
	if err := w.eachSegment(ctx, log.ReadSegment); err != nil {
		return 0, 0, err
	}
	streams := log.Streams
	if b.Dir, err = os.MkdirTemp(b.Dir, "logstore-check-"); err != nil {
		return 0, 0, err
	}
	defer os.RemoveAll(b.Dir)
	chunks, err := b.chunksAtEnds(ctx, streams)
	if err != nil {
		return 0, 0, err
	}

	lastFirst := func(x, y lokiwal.StreamID) int { return cmp.Compare(streams[y].Order, streams[x].Order) }
	for i, id := range slices.SortedFunc(maps.Keys(streams), lastFirst) {
		end := streams[id]
		found := slices.ContainsFunc(chunks[id], func(c schema.ChunkName) bool { return spans(c, end.Newest) })
		if found && i < comparedStreams {
			if found, err = b.hasLastLine(ctx, chunks[id], end); err != nil {
				return 0, 0, err
			}
		}
		if !found {
			missing++
		}
	}
	return missing, len(streams), nil
}

// chunksAtEnds returns the indexed chunks of each stream that span its newest or its last entry.
func (b *Bucket) chunksAtEnds(
	ctx context.Context, streams map[lokiwal.StreamID]lokiwal.End,
) (map[lokiwal.StreamID][]schema.ChunkName, error) {
	days := Days{From: AllDays.Through, Through: AllDays.From}
	for _, end := range streams {
		days.From = min(days.From, schema.Day(millis(end.Last)))
		days.Through = max(days.Through, schema.Day(millis(end.Newest)))
	}
	indexed, err := b.Indexed(ctx, days, func(int64, int64) {})

	chunks := map[lokiwal.StreamID][]schema.ChunkName{}
	for _, c := range indexed {
		id := lokiwal.StreamID{Tenant: c.Tenant, Fingerprint: c.Fingerprint}
		if end, logged := streams[id]; logged && (spans(c, end.Newest) || spans(c, end.Last)) {
			chunks[id] = append(chunks[id], c)
		}
	}
	return chunks, err
}

// hasLastLine reports whether one of the chunks has the last entry of a stream.
func (b *Bucket) hasLastLine(ctx context.Context, names []schema.ChunkName, end lokiwal.End) (bool, error) {
	var chunks []*chunk.Chunk
	for _, name := range names {
		c, _, err := b.Open(ctx, name)
		if err != nil {
			return false, err
		}
		chunks = append(chunks, c)
	}

	entries := chunk.Iterate(chunks...)
	defer entries.Close()
	for entries.Next() {
		if entries.Timestamp() == end.Last && xxhash.Sum64(entries.Line()) == end.LastLine {
			return true, nil
		}
	}
	return false, entries.Err()
}

func spans(c schema.ChunkName, nanos int64) bool {
	return c.From <= millis(nanos) && millis(nanos) <= c.Through
}

func millis(nanos int64) int64 { return nanos / int64(time.Millisecond) }
