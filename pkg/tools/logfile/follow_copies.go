package logfile

import (
	"bytes"
	"cmp"
	"io"
	"math"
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
		var tail uint32
		size, tail = tailOf(textOf(file, true), t.Content.Size)
		whole = size == t.Content.Size && tail == t.Content.Tail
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

// possibleCopy is an open file that no content has claimed.
type possibleCopy struct {
	*candidate
	file    *os.File
	content fingerprint
	// head is the beginning of the text, if the file is compressed.
	head []byte
	// since is when the file was first seen.
	since time.Time
}

// isOriginal reports whether a file is a copy of a content, or the beginning of a copy that is being made.
func (f *Follower) isOriginal(t *followed, c *possibleCopy) bool {
	beside := t.Path != t.Log && strings.TrimSuffix(c.Path, filepath.Ext(c.Path)) == t.Path
	switch {
	case t.Content.Packed:
		return false
	case c.content.Packed && (beside || !t.isListed() && t.file != nil):
		// The original is about to go, and moveToCopy compares the rest then.
		return t.Content.beginsText(bytes.NewReader(c.head)) || beside && len(c.head) < t.Content.HeadSize
	case !t.isListed():
		// The copy may have been compressed and removed since it was opened.
		return t.kinshipOf(c.candidate) != unrelated && c.Path != t.Log && t.compareOpen(c.candidate, c.file) != noMatch
	case filepath.Ext(c.Path) == ".tmp" && c.isRotatedFrom(t.Log) && !t.Skipped && time.Since(t.found) < settleTime:
		// logrotate's renamecopy removes NAME.tmp when it has copied it, and one scan may have found both files.
	case !c.isRotatedFrom(t.Log) || t.Path != t.Log && !c.content.Packed:
		// The names do not say that this is a copy, so it waits only for a short time.
		if c.content.Head != t.Content.Head || c.content.Size == 0 || c.Path == t.Log || !c.mayBeCopying(t) {
			return false
		}
	case !t.found.Before(c.since) && time.Since(c.since) > settleTime:
		return false // Files that were found together may be equal by chance. An original would have gone by now.
	}
	defer f.keepBudget(t)
	// If the original was truncated before the comparison, the next scan moves the content to the copy.
	return f.reopen(t) == nil && (c.isBeginningOf(t.file) || !f.observe(t))
}

// mayBeCopying reports whether a file has appeared after a content, and so lately that it may be a copy in the making.
func (c *possibleCopy) mayBeCopying(t *followed) bool {
	return t.Serial != 0 && t.found.Before(c.since) && time.Since(c.since) < settleTime
}

// headOf returns the first window of the text of a compressed file, as far as it can be read.
func headOf(packed *os.File) []byte {
	head, _ := io.ReadAll(io.LimitReader(textOf(packed, true), windowSize)) // The file may be incomplete.
	return head
}

func (c *possibleCopy) isBeginningOf(original *os.File) bool {
	content := c.content
	if content.Packed {
		if own, err := windowBefore(original, int64(len(c.head))); err != nil || !bytes.Equal(own, c.head) {
			return false
		}
		content = fingerprint{}
		content.Size, content.Tail = tailOf(textOf(c.file, true), math.MaxInt64)
	}
	holds, _ := content.isIn(original) // A file that cannot be read has no copies.
	return holds
}
