package logfile

import (
	"cmp"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// scan matches the files that are there with the contents that are followed. The steps rely on their order:
//
//  1. The files are listed.
//  2. A content stays with the file that has its ID, if that file still has its fingerprint. This covers renames, and
//     detects truncations and reused IDs.
//  3. A content without a file moves to its copy: the result of copytruncate or of a compression.
//  4. A file that is a copy of a content which still has its own file is left alone. The original is about to go.
//  5. Every other file is a new content.
func (f *Follower) scan() {
	l := f.list()
	known := map[string]bool{}
	for _, t := range f.files {
		known[t.Log] = true
		f.match(t, l)
	}
	unknown := slices.SortedFunc(maps.Values(l.files), func(a, b *candidate) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), strings.Compare(a.Path, b.Path))
	})
	unknown = slices.DeleteFunc(unknown, func(c *candidate) bool { return c.stranger })
	for _, t := range f.files {
		if !t.listed && t.file == nil && t.Content.Size > 0 {
			if i := f.moveToCopy(t, unknown, l.logs); i >= 0 {
				unknown = slices.Delete(unknown, i, i+1)
			}
		}
	}
	old, suspects := len(f.files), map[fileID]time.Time{}
	for _, c := range unknown {
		history := c.sibling && !f.scanned && !f.cfg.SamePaths && !known[c.log]
		if err := f.add(c, history, suspects); err != nil && !errors.Is(err, errMoved) {
			l.skip(err)
		}
	}
	f.scanned, f.suspects = true, suspects
	f.order(old)
	for _, err := range l.errors {
		f.tell(err, time.Hour)
	}
}

// rank puts originals before their copies. It is 0 for a file that is no copy, by its name.
func (c *candidate) rank() int {
	switch {
	case IsPacked(c.Path) || filepath.Ext(c.Path) == ".tmp": // The kubelet compresses into a .tmp file.
		return 2
	case len(c.origins) > 0:
		return 1
	}
	return 0
}

// match updates a content from the listed file with its ID, and takes that file off the listing if it has the content.
func (f *Follower) match(t *followed, l *listing) {
	c := l.files[t.ID]
	if c != nil && t.file == nil && t.Content.Size == 0 && c.Path != t.Path {
		c, t.ID = nil, fileID{} // No fingerprint tells whether the ID was reused.
	}
	if t.listed = c != nil; t.listed || l.hides(t.Path) {
		t.seen = time.Now()
	}
	path := t.Path
	if t.listed {
		t.Path = c.Path
		if !t.verified || !t.isUnchanged(c.Size, c.Modified) {
			if err := f.reopen(t); err != nil && !errors.Is(err, errMoved) {
				l.skip(err)
			}
		}
	}
	if t.file != nil && !f.observe(t) {
		t.Path = path
		return
	}
	delete(l.files, t.ID)
	f.keepBudget(t)
}

// add follows a file as a new content, unless it is a copy. The lines of a file that is history are not read.
func (f *Follower) add(c *candidate, history bool, suspects map[fileID]time.Time) error {
	file, info, err := openFile(c.Path, c.id)
	if err != nil {
		return err
	}
	now := time.Now()
	since, ok := f.suspects[c.id]
	if !ok {
		since = now
	}
	copied := possibleCopy{candidate: c, file: file, packed: isPackedFile(file), since: since}
	isOriginal := func(t *followed) bool { return f.isOriginal(t, &copied) }
	tooShort := info.Size() == 0 || IsPacked(c.Path) && info.Size() < magicSize
	if c.rank() > 0 && (tooShort || slices.ContainsFunc(f.files, isOriginal)) {
		suspects[c.id] = since
		return file.Close()
	}
	t := &followed{Position: Position{Log: c.log, Path: c.Path, ID: c.id, Skipped: history}, file: file}
	t.found, t.listed = now, true
	f.open++
	f.observe(t)
	f.keepBudget(t)
	f.files = append(f.files, t)
	return nil
}

// order sorts the files from an index on by age, and puts the files that are not rotated last.
func (f *Follower) order(from int) {
	slices.SortFunc(f.files[from:], func(a, b *followed) int {
		return cmp.Or(cmp.Compare(a.Content.Modified, b.Content.Modified), strings.Compare(b.Path, a.Path))
	})
	var rotated, current []*followed
	for _, t := range f.files {
		if t.listed && t.Path == t.Log {
			current = append(current, t)
		} else {
			rotated = append(rotated, t)
		}
	}
	f.files = slices.Concat(rotated, current)
	newer := map[string]bool{}
	for _, t := range slices.Backward(f.files) {
		t.superseded = newer[t.Log]
		newer[t.Log] = newer[t.Log] || t.listed
	}
}
