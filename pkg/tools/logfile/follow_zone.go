package logfile

import (
	"regexp"
	"time"
)

// A program may write its times in another zone than the machine's, without naming it. Its new lines would then be
// stored hours from now, where no alert sees them. So a Follower compares the lines that it sees being written with its
// own clock, and adopts the offset of a log whose lines are off by whole quarter hours.
//
// The offset moves only the times that are passed on. Readers, ties and positions stay in the assumed zone, so
// rotations and copies are recognized as without it.

const (
	// zoneStep divides the offsets of all zones, and zoneTolerance is how far a new line may be from such an offset.
	zoneStep      = 15 * time.Minute
	zoneTolerance = time.Minute
	// zoneLines is the number of lines in a row that must show an offset.
	zoneLines = 3
	// markInterval is how often the size of a file is noted, and markLife is how long the bytes after it count as new.
	markInterval = 10 * time.Second
	markLife     = 4 * markInterval
)

// adoptedZone is the offset that a log has shown. The zero value is none.
type adoptedZone struct {
	// Offset is in seconds east of UTC.
	Offset int64 `json:"offset"`
	// Since is the time of the first line that got the offset. Older lines keep the assumed zone if they are read
	// again, so that the store discards them as duplicates.
	Since int64 `json:"since"`
}

// timeOf returns the time of an entry that has one of its own, in a file that was last changed at a time. The offset
// moves no entry past that time: such an entry is of another sender, who shares the file.
func (z adoptedZone) timeOf(e *Entry, changed time.Time) int64 {
	latest := max(e.Time, changed.Add(zoneTolerance).UnixNano())
	if at := e.wall - z.Offset*1e9; z.Since != 0 && e.wall != 0 && z.Since <= at && at <= latest {
		return at
	}
	return e.Time
}

// fixedZone returns the zone with an offset, named as the flag -timezone takes it.
func fixedZone(offset time.Duration) *time.Location {
	seconds := int(offset.Seconds())
	return time.FixedZone(time.Time{}.In(time.FixedZone("", seconds)).Format("UTC-07:00"), seconds)
}

// sizeMark says that the bytes of a file beyond a size were written after a time.
type sizeMark struct {
	size int64
	at   time.Time
}

func (m sizeMark) isNew(end int64) bool { return end > m.size && time.Since(m.at) < markLife }

// zoneWatch collects the evidence of one file. It is not saved, so the lines of a backlog or an outage are no evidence.
type zoneWatch struct {
	key   string
	older sizeMark
	newer sizeMark
	// judged is the end of the last entry that was looked at. An entry may be offered several times.
	judged int64
	// lines counts the entries in a row that have shown offset, and firstSize is the file's size at the first of them.
	offset    time.Duration
	lines     int
	firstSize int64
	// strayed is when a new line last fitted no zone. Old lines that are copied into the file pass through all offsets.
	strayed time.Time
	// shift is how far the last entry with a time of its own was moved. The entries that borrow its time move with it.
	shift int64
}

// look notes the present size of the file.
func (w *zoneWatch) look(size int64) {
	if time.Since(w.newer.at) >= markInterval {
		w.older = w.newer
		w.newer = sizeMark{size: size, at: time.Now()}
	}
}

// datedName matches the date in names such as app-2025-03-14.log, with a time of day or a count after it, and a Unix
// time in its place.
var datedName = regexp.MustCompile(
	`[._-](?:` + rotationDate + `|20\d\d\.\d\d\.\d\d|1[5-9]\d{8})([_T-]?\d\d){0,3}([._-]\d{1,3})?(\.[A-Za-z]+)$`)

// zoneKeyOf returns the key of a log in Follower.zones. The files of several days share it. Files that differ in
// another number, such as 10.0.0.1.log and 10.0.0.2.log, may be of several senders.
func zoneKeyOf(log string) string { return datedName.ReplaceAllString(log, "$5") }

func (t *followed) zoneKey() string {
	if t.watch.key == "" {
		t.watch.key = zoneKeyOf(t.Log)
	}
	return t.watch.key
}

// learnZone judges the next entry of a content, and sets the shift for it.
func (f *Follower) learnZone(t *followed, e *Entry) {
	w := &t.watch
	if e.borrowed || !f.cfg.Options.ZoneAssumed {
		return
	}
	end := t.endInFile(e)
	if e.wall != 0 && e.End > w.judged && !t.Content.Packed && (w.older.isNew(end) || w.newer.isNew(end)) {
		w.judged = e.End
		f.judgeZone(t, e)
	}
	w.shift = f.zones[t.zoneKey()].timeOf(e, t.changed) - e.Time
}

// judgeZone counts an entry without a zone that has just been written.
func (f *Follower) judgeZone(t *followed, e *Entry) {
	w := &t.watch
	ahead := time.Until(time.Unix(0, e.wall))
	offset := ahead.Round(zoneStep)
	written := e.wall - int64(offset)
	switch {
	case (ahead-offset).Abs() > zoneTolerance || offset < -12*time.Hour || offset > 14*time.Hour:
		w.lines, w.strayed = 0, time.Now()
	case written == e.Time: // One line that is right in the assumed zone is enough to go back to it.
		w.lines = 0
		delete(f.zones, t.zoneKey())
	case written == f.zones[t.zoneKey()].timeOf(e, t.changed) || time.Since(w.strayed) < zoneTolerance:
		w.lines = 0
	case w.lines == 0 || offset != w.offset:
		w.offset, w.lines, w.firstSize = offset, 1, t.Content.Size
	default:
		// The lines of a single write may be old ones that were held back.
		if w.lines++; w.lines >= zoneLines && t.Content.Size > w.firstSize {
			f.zones[t.zoneKey()] = adoptedZone{Offset: int64(offset.Seconds()), Since: written}
		}
	}
}

// guessesOf adds the adopted zone of a content to the guesses of its reader.
func (f *Follower) guessesOf(t *followed, r *Reader) Guesses {
	g := r.Guesses()
	if z, ok := f.zones[t.zoneKey()]; ok {
		g.AdoptedZone = fixedZone(time.Duration(z.Offset) * time.Second).String()
	}
	return g
}
