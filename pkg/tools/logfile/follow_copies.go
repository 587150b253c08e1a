package logfile

import (
	"bytes"
	"cmp"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// kinship says how likely a file with the bytes of a content is its copy, and not another log that begins alike.
type kinship int

const (
	unrelated kinship = iota
	// distantKin has a rotated name of the log, in a directory that is not known to have files of the log.
	distantKin
	// nearKin has any other name, and lies in or below the log's directory or is named by a path.
	nearKin
	// samePath has taken the place of the content's file.
	samePath
	// rotatedKin has a rotated name of the log, in one of the log's directories.
	rotatedKin
)

// kinshipOf returns the kinship of a file with a content that is not listed.
func (t *followed) kinshipOf(c *candidate) kinship {
	switch {
	case t.Skipped && c.standing == named:
		return unrelated // Nothing of the content was sent, and this file is to be read.
	case c.isRotatedFrom(t.Log):
		return rotatedKin
	case c.Path == t.Path:
		// The IDs of all files may change with a restart of the machine, and rsync replaces a file by a longer copy.
		// But a job may write the same few lines without a time in each run.
		longerCopy := t.condition != truncated && c.Size > t.Content.Size
		if !t.isVerified() || t.Time != 0 || t.Content.Size >= windowSize || longerCopy {
			return samePath
		}
		return unrelated
	case IsPacked(c.Path) && c.isRenumbered(t.Log):
		return nearKin // app.1.log was first seen under that name, and has become app.2.log.gz.
	case c.ofKnownLog || c.Modified.Add(freshTime).UnixNano() < t.Content.Modified:
		return unrelated
	}

	written := cmp.Or(t.Target, t.Log)
	name := filepath.Base(written)
	near := c.standing == named || isBelow(c.Path, filepath.Dir(written)) || isBelow(c.Path, filepath.Dir(t.Log))
	alike := c.standing == named ||
		strings.Contains(filepath.Base(c.Path), strings.TrimSuffix(name, filepath.Ext(name)))
	kin := nearKin
	switch {
	case near && (IsPacked(c.Path) || alike && t.Path == t.Log && isFile(t.Log)):
	case alike && (near || t.isAround(c.Path)) && t.hasRotatedName(c.Path):
		kin = distantKin
	default:
		return unrelated
	}

	// A directory that has a log of the same name has the copies of that log.
	if other := filepath.Join(filepath.Dir(c.Path), name); other != written && other != t.Log && isFile(other) {
		return unrelated
	}
	return kin
}

// isRenumbered reports whether the name of a file differs from that of a log by the number or the date in both names.
func (c *candidate) isRenumbered(log string) bool {
	return slices.ContainsFunc(c.origins, func(origin string) bool {
		return strings.HasPrefix(log, strings.TrimSuffix(origin, filepath.Ext(origin))) && withoutInfix(log) == origin
	})
}

// isAround reports whether a path lies below the parent of the directory in which the log is written.
func (p *Position) isAround(path string) bool {
	return isBelow(path, filepath.Dir(filepath.Dir(cmp.Or(p.Target, p.Log))))
}

func isBelow(path, dir string) bool { return strings.HasPrefix(path, dir+string(filepath.Separator)) }

// hasRotatedName reports whether the name of a file is a rotated form of the name under which the log is written.
func (p *Position) hasRotatedName(path string) bool {
	return slices.Contains(formerNames(filepath.Base(path)), filepath.Base(cmp.Or(p.Target, p.Log)))
}

// bestCopy returns the index of the candidate that has the bytes of a content, or -1. Of several such files it prefers
// the closest kin, then the complete copy, then the oldest file.
func (f *Follower) bestCopy(t *followed, candidates []*candidate) int {
	best, bestKin, bestMatch := -1, distantKin, noMatch
	for i, c := range candidates {
		kin := t.kinshipOf(c)
		if kin < bestKin {
			continue
		}
		m := t.compare(c)
		// Only its first line speaks for a partial copy. So a second listing must show that there is no better one.
		if m == noMatch || m == partialMatch && (t.location != missing || f.isCopyOfAnother(t, c)) {
			continue
		}
		if best < 0 || cmp.Or(int(kin-bestKin), m-bestMatch, candidates[best].Modified.Compare(c.Modified)) > 0 {
			best, bestKin, bestMatch = i, kin, m
		}
	}
	return best
}

// isCopyOfAnother reports whether a file has all bytes of another content of a log, whose file has gone or is about to.
func (f *Follower) isCopyOfAnother(t *followed, c *candidate) bool {
	return slices.ContainsFunc(f.files, func(other *followed) bool {
		going := !other.isListed() || other.Path != other.Log && IsPacked(c.Path)
		return other != t && other.Log == t.Log && going && other.compare(c) == fullMatch
	})
}

// moveToCopy moves a content that is not listed to the candidate that has its bytes, and returns the index of that
// candidate, or -1. A deleted file that is open may still be written, so its content moves only to its own path.
func (f *Follower) moveToCopy(t *followed, candidates []*candidate) int {
	replaces := func(c *candidate) bool { return t.condition == deleted && c.Path == t.Path }
	if t.file != nil && !slices.ContainsFunc(candidates, replaces) {
		return -1
	}
	best := f.bestCopy(t, candidates)
	if best < 0 || t.file != nil && !replaces(candidates[best]) {
		return -1
	}
	c := candidates[best]
	file, info, err := openFile(c.Path, c.id, t.linkOwners())
	if err != nil {
		return best // The next scan finds it again.
	}
	content, err := fingerprintOf(file, info)
	if err != nil {
		_ = file.Close() // It was only read.
		return best
	}
	f.closeFile(t)
	if t.reader != nil {
		t.reader.cutOff, t.reader.replaced = true, true
	}
	t.Drained = t.Drained && content.Packed == t.Content.Packed && content.Size == t.Content.Size
	t.Path, t.ID, t.Content, t.file = c.Path, c.id, content, file
	t.location, t.condition, t.progress = listed, unverified, behind
	f.open++
	f.observe(t)
	f.keepBudget(t)
	return best
}

// How well a file matches a content.
const (
	noMatch = iota
	// partialMatch is a copy that was made before the last lines were written.
	partialMatch
	fullMatch
)

func (t *followed) compare(c *candidate) int {
	file, _, err := openFile(c.Path, c.id, t.linkOwners())
	if err != nil {
		return noMatch
	}
	defer file.Close()
	return t.compareOpen(c, file)
}

func (t *followed) compareOpen(c *candidate, file *os.File) int {
	unpack := !t.Content.Packed && isPackedFile(file)
	if !t.Content.beginsText(textOf(file, unpack)) {
		return noMatch
	}
	size, whole := c.Size, false
	if unpack {
		size, whole = t.Content.isInText(textOf(file, true))
	} else {
		whole, _ = t.Content.isIn(file) // A file that cannot be read is no copy.
	}
	switch {
	case whole:
		return fullMatch
	case size >= t.Content.Size || t.Content.Packed || !c.isRotatedFrom(t.Log) && !t.hasRotatedName(c.Path):
		return noMatch
	case t.condition == truncated || c.Modified.UnixNano() <= t.Content.Modified:
		return partialMatch
	}
	return noMatch // It is a later file of a log whose files all begin with the same line.
}

// magicSize is the number of bytes that tell compressed data from a text.
const magicSize = 6

func isPackedFile(file *os.File) bool {
	var magic [magicSize]byte
	n, _ := file.ReadAt(magic[:], 0) // A short file has no magic.
	return isPackedHead(magic[:n])
}

// copyTime is how long a copy with a rotated name may be unchanged before its original goes or is truncated.
const copyTime = 20 * time.Second

// possibleCopy is an open file that no content has claimed.
type possibleCopy struct {
	*candidate
	file    *os.File
	content fingerprint
	// head is the first window of the text, as far as it can be read.
	head []byte
}

// isOriginal reports whether a file may be a copy of a content, complete or not. A wrong yes only delays the file.
func (f *Follower) isOriginal(t *followed, c *possibleCopy) bool {
	alike := t.Content.beginsText(bytes.NewReader(c.head))
	switch {
	case t.Content.Packed || c.Path == t.Log || t.Skipped && c.standing == named:
		return false
	case !t.isListed():
		// A compressed file is not unpacked in each scan. moveToCopy compares the rest.
		return alike && t.kinshipOf(c.candidate) != unrelated &&
			(c.content.Packed || t.compareOpen(c.candidate, c.file) != noMatch)
	case !c.isRotatedFrom(t.Log) && (!alike || t.Serial == 0 || c.ofKnownLog && !c.content.Packed):
		return false // Without a rotated name, a copy appears after its original, and belongs to no other log.
	}
	defer f.keepBudget(t)
	// If the original was truncated before the comparison, the next scan moves the content to the copy.
	return f.reopen(t) == nil && (c.isBeginningOf(t.file) || !f.observe(t))
}

func (c *possibleCopy) isBeginningOf(original *os.File) bool {
	if c.content.Packed {
		own, err := windowBefore(original, int64(len(c.head)))
		return err == nil && bytes.Equal(own, c.head)
	}
	holds, _ := c.content.isIn(original) // A file that cannot be read has no copies.
	return holds
}

// suspect is a file that waits because it may be a copy.
type suspect struct {
	// original is the content that it begins. later is set if it has appeared after that content, and begun no other.
	original *followed
	later    bool
	// goal is the size that the original had at first. A file that goes on growing from there is written beside it.
	goal int64
	// size is the size of the file, up to the goal, and since is when it was first seen with that size.
	size  int64
	since time.Time
}

// waits reports whether a file may yet take the place of a content, and adds it to suspects if so. A copy that has come
// to rest beside its original is a file of its own.
func (f *Follower) waits(c *possibleCopy, suspects map[fileID]suspect) bool {
	c.head, _ = io.ReadAll(io.LimitReader(textOf(c.file, c.content.Packed), windowSize)) // It may be incomplete.
	i := slices.IndexFunc(f.files, func(t *followed) bool { return f.isOriginal(t, c) })
	if i < 0 {
		return false
	}
	t := f.files[i]
	s, known := f.suspects[c.id]
	if s.original != t {
		s.original, s.later, s.goal = t, !known && t.Serial != 0, t.Content.Size
	}
	if size := min(c.content.Size, s.goal); !known || size != s.size {
		s.size, s.since = size, time.Now()
	}

	// No file can have been rotated from a log whose current file has stayed in place.
	certain := s.later && t.isCurrent() && !c.content.Packed
	rest := time.Since(s.since)
	if !t.isListed() || rest < settleTime || c.isRotatedFrom(t.Log) && (certain || rest < copyTime) {
		suspects[c.id] = s
		return true
	}
	if len(c.head) > 0 {
		c.begins = t.Path
	}
	return false
}
