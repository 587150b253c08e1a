package logfile

import (
	"bytes"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// moveToCopy moves a content that has no file to the candidate that has its bytes, and returns the index of that
// candidate, or -1.
func (f *Follower) moveToCopy(t *followed, candidates []*candidate, logs map[string]bool) int {
	best, bestMatch := -1, noMatch
	for i, c := range candidates {
		// The IDs of all files may change with a restart of the machine, or when a volume is mounted again.
		remounted := !t.verified && c.Path == t.Path
		// Some programs compress a file under another name, or into another directory.
		stray := IsPacked(c.Path) && !slices.ContainsFunc(c.origins, func(log string) bool { return logs[log] })
		if !remounted && !stray && !c.isRotatedFrom(t.Log) {
			continue
		}
		m := t.compare(c)
		if m > bestMatch || m == bestMatch && best >= 0 && c.Modified.Before(candidates[best].Modified) {
			best, bestMatch = i, m
		}
	}
	if best < 0 {
		return -1
	}
	c := candidates[best]
	file, info, err := openFile(c.Path, c.id)
	if err != nil {
		return best // The next scan finds it again.
	}
	content, err := fingerprintOf(file, info)
	if err != nil {
		_ = file.Close() // It was only read.
		return best
	}
	if t.reader != nil {
		t.reader.cutOff, t.reader.replaced = true, true
	}
	t.Drained = t.Drained && content.Packed == t.Content.Packed && content.Size == t.Content.Size
	t.Path, t.ID, t.Content, t.file = c.Path, c.id, content, file
	t.listed, t.verified, t.deleted, t.truncated, t.caughtUp = true, false, false, false, false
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
	file, _, err := openFile(c.Path, c.id)
	if err != nil {
		return noMatch
	}
	defer file.Close()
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
	case size >= t.Content.Size || t.Content.Packed || !c.isRotatedFrom(t.Log):
		return noMatch
	case t.truncated || c.Modified.UnixNano() <= t.Content.Modified:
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

// possibleCopy is an open file with the name of a rotated one, which no content has claimed.
type possibleCopy struct {
	*candidate
	file   *os.File
	packed bool
	// since is when the file was first seen.
	since time.Time
}

// isOriginal reports whether a file is a copy of a content, or the beginning of a copy that is being made.
func (f *Follower) isOriginal(t *followed, c *possibleCopy) bool {
	beside := t.Path != t.Log && strings.TrimSuffix(c.Path, filepath.Ext(c.Path)) == t.Path
	switch {
	case t.Content.Packed:
		return false
	case c.packed && (beside || !t.listed && t.file != nil):
		// The original is about to go, and moveToCopy compares the rest then.
		return t.Content.beginsText(textOf(c.file, true)) || beside && len(headOf(c.file)) < t.Content.HeadSize
	case !c.isRotatedFrom(t.Log):
		return false
	case !t.listed:
		return t.compare(c.candidate) != noMatch
	case t.Path != t.Log && !c.packed:
		return false
	case !t.found.Before(c.since) && time.Since(c.since) > settleTime:
		return false // Files that were found together may be equal by chance. An original would have gone by now.
	}
	defer f.keepBudget(t)
	// If the original was truncated before the comparison, the next scan moves the content to the copy.
	return f.reopen(t) == nil && (c.isBeginningOf(t.file) || !f.observe(t))
}

// headOf returns the first window of the text of a compressed file, as far as it can be read.
func headOf(packed *os.File) []byte {
	head, _ := io.ReadAll(io.LimitReader(textOf(packed, true), windowSize)) // The file may be incomplete.
	return head
}

func (c *possibleCopy) isBeginningOf(original *os.File) bool {
	info, err := c.file.Stat()
	if err != nil {
		return false
	}
	content, err := fingerprintOf(c.file, info)
	if err != nil {
		return false
	}
	if c.packed {
		head := headOf(c.file)
		if own, err := windowBefore(original, int64(len(head))); err != nil || !bytes.Equal(own, head) {
			return false
		}
		content = fingerprint{}
		content.Size, content.Tail = tailOf(textOf(c.file, true), math.MaxInt64)
	}
	holds, _ := content.isIn(original) // A file that cannot be read has no copies.
	return holds
}
