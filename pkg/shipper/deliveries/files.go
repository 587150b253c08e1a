package deliveries

import "slices"

// A crash leaves index files that are not uploaded. Their chunks are in the bucket of the run that has crashed. In
// another bucket their rows would lead nowhere, and the first bucket would never get them. So these files wait on the
// disk while their delivery is a stray.

// Fate says what to do with an index file of an earlier run.
type Fate uint8

const (
	// UploadUnknown means that no delivery to the configured bucket covers the file, so AddDay must follow the upload.
	UploadUnknown Fate = iota
	// Upload means that the file belongs to a delivery to the configured bucket.
	Upload
	// Hold means that the bucket lacks the chunks of the file.
	Hold
	// Discard means that an operator has had the chunks indexed, or has given them up.
	Discard
)

// assign gives each file that no delivery has to the last delivery with lines of its day.
func (t *Tracker) assign(files []LocalFile) {
	for _, e := range t.own {
		e.Files = slices.DeleteFunc(e.Files, func(name string) bool {
			return !slices.ContainsFunc(files, func(f LocalFile) bool { return f.Name == name })
		})
	}
	for _, f := range files {
		if t.ownerLocked(f.Name) != nil {
			continue
		}
		for _, e := range slices.Backward(t.own) {
			if e.hasDay(f.Day) {
				e.Files, t.changed = append(e.Files, f.Name), true
				break
			}
		}
	}
}

func (t *Tracker) ownerLocked(file string) *entry {
	for _, e := range t.own {
		if slices.Contains(e.Files, file) {
			return e
		}
	}
	return nil
}

// FateOf returns what to do with a file that New has got, or that another member has transferred.
func (t *Tracker) FateOf(file LocalFile) Fate {
	if t == nil {
		return Upload
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch e := t.ownerLocked(file.Name); {
	case slices.Contains(t.obsolete, file.Name):
		return Discard
	case e == nil:
		return UploadUnknown
	case e.in == "" && (e.lacks == nil || slices.Contains(e.lacks, file.Day)):
		return Hold
	case e.in != e.Bucket:
		return UploadUnknown
	}
	return Upload
}
