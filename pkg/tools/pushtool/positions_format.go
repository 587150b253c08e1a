package pushtool

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"logstore/pkg/model"
	"logstore/pkg/push/wire"
	"logstore/pkg/tools/logfile"
)

// The versions of a positions file.
const (
	// closedVersion is a single record, which release 0.5 can read.
	closedVersion = 1
	// openVersion is a record that may be followed by records of changes.
	openVersion = 2
)

// positions is a record of a positions file: the whole state, or its changes. FORMAT.md describes it.
type positions struct {
	Version int                     `json:"version,omitempty"`
	Paths   []string                `json:"paths,omitempty"`
	Files   []logfile.Position      `json:"files,omitempty"`
	Journal logfile.JournalPosition `json:"journal,omitzero"`
	// MachineLabel is pusher.machineLabel, in the first record.
	MachineLabel string `json:"machine_label,omitempty"`
	// Times is written only by release 0.5, in place of the ties of each file.
	Times map[string]usedTimes `json:"times,omitempty"`
	// Unacknowledged has the entries before the positions that the store may lack.
	Unacknowledged []savedParcel `json:"unacknowledged,omitempty"`
	// Forgotten and Settled have the serials of the files and of the parcels that a change removes.
	Forgotten []int64 `json:"forgotten,omitempty"`
	Settled   []int64 `json:"settled,omitempty"`
}

type savedParcel struct {
	Serial  int64        `json:"serial,omitempty"`
	Log     string       `json:"log,omitempty"`
	Live    bool         `json:"live,omitempty"`
	Labels  string       `json:"labels"`
	Entries []savedEntry `json:"entries"`
}

type savedEntry struct {
	Time     int64       `json:"time"`
	Line     []byte      `json:"line"`
	Metadata [][2][]byte `json:"metadata,omitempty"`
}

func (p *parcel) saved() savedParcel {
	entries := make([]savedEntry, len(p.Entries))
	for i, e := range p.Entries {
		entries[i] = savedEntry{Time: e.Timestamp, Line: e.Line}
		for _, pair := range e.Metadata {
			entries[i].Metadata = append(entries[i].Metadata, [2][]byte{[]byte(pair.Name), []byte(pair.Value)})
		}
	}
	return savedParcel{Serial: p.serial, Log: p.log, Live: p.live, Labels: p.Labels, Entries: entries}
}

func (p *savedParcel) stream() wire.PushStream {
	entries := make([]wire.PushEntry, len(p.Entries))
	for i, e := range p.Entries {
		entries[i] = wire.PushEntry{Timestamp: e.Time, Line: e.Line}
		for _, pair := range e.Metadata {
			entries[i].Metadata = append(entries[i].Metadata, model.Pair{Name: string(pair[0]), Value: string(pair[1])})
		}
	}
	return wire.PushStream{Labels: p.Labels, Entries: entries}
}

// line returns the bytes of a record.
func (p *positions) line() ([]byte, error) {
	text, err := json.Marshal(p)
	return append(text, '\n'), err
}

// errNoPositions is returned for a file that is damaged, or that is something else.
var errNoPositions = errors.New("the file is damaged or is not a positions file")

// parsePositions returns the state after all records of a file.
func parsePositions(text []byte) (*positions, error) {
	var p positions
	first := json.NewDecoder(bytes.NewReader(text))
	err := first.Decode(&p) // A member of another type does not keep the version from being set.
	changes := text[first.InputOffset():]
	if len(changes) > 0 && changes[0] > ' ' {
		return nil, errNoPositions
	}
	if p.Version > openVersion {
		return nil, fmt.Errorf("the file has format version %d, written by a later release", p.Version)
	}
	if err == nil && p.Version == openVersion {
		err = p.apply(bytes.TrimSpace(changes))
	}

	invalid := slices.ContainsFunc(p.Files, func(p logfile.Position) bool { return !p.IsValid() }) ||
		slices.ContainsFunc(p.Unacknowledged, func(p savedParcel) bool { return len(p.Entries) == 0 })
	if err != nil || p.Version < closedVersion || invalid {
		return nil, errNoPositions
	}
	return &p, nil
}

// apply applies records of changes. A crash may have cut off the last record, whose entries were then not sent yet.
func (p *positions) apply(changes []byte) error {
	records := []positions{*p}
	for line := range bytes.Lines(changes) {
		var change positions
		if err := json.Unmarshal(line, &change); err == nil {
			records = append(records, change)
		} else if bytes.HasSuffix(line, []byte{'\n'}) {
			return err
		}
	}

	files := map[int64]logfile.Position{}
	parcels := map[int64]savedParcel{}
	journalFiles := map[string]logfile.JournalFilePosition{}
	for i := range records {
		r := &records[i]
		for _, file := range r.Files {
			files[file.Serial] = file
		}
		for _, parcel := range r.Unacknowledged {
			parcels[parcel.Serial] = parcel
		}
		for _, serial := range r.Forgotten {
			delete(files, serial)
		}
		for _, serial := range r.Settled {
			delete(parcels, serial)
		}
		if r.Journal.Since != 0 {
			p.Journal = r.Journal
			maps.Copy(journalFiles, r.Journal.Files)
		}
	}
	if len(journalFiles) > 0 {
		p.Journal.Files = journalFiles
	}
	p.Files = bySerial(files)
	p.Unacknowledged = bySerial(parcels)
	return nil
}

func bySerial[T any](values map[int64]T) (sorted []T) {
	for _, serial := range slices.Sorted(maps.Keys(values)) {
		sorted = append(sorted, values[serial])
	}
	return sorted
}

// savedState is what the records of a positions file add up to. The zero value is that of an empty file.
type savedState struct {
	files   map[int64]*logfile.Position
	parcels map[int64]bool
	journal logfile.JournalPosition
}

// advance moves to another state, and returns the record of the changes.
func (s *savedState) advance(files []logfile.Position, parcels []*parcel, journal logfile.JournalPosition) *positions {
	change := &positions{}
	next := savedState{
		files:   make(map[int64]*logfile.Position, len(files)),
		parcels: map[int64]bool{},
		journal: journal,
	}
	for i := range files {
		file := &files[i]
		if old := s.files[file.Serial]; old == nil || *old != *file {
			change.Files = append(change.Files, *file)
		}
		next.files[file.Serial] = file
		delete(s.files, file.Serial)
	}
	for _, p := range parcels {
		if !s.parcels[p.serial] {
			change.Unacknowledged = append(change.Unacknowledged, p.saved())
		}
		next.parcels[p.serial] = true
		delete(s.parcels, p.serial)
	}
	change.Journal = journalChange(s.journal, journal)

	change.Forgotten = slices.Sorted(maps.Keys(s.files))
	change.Settled = slices.Sorted(maps.Keys(s.parcels))
	*s = next
	return change
}

// journalChange returns a position with only the files that have changed, or the zero value if nothing has. The files
// that have gone stay in the positions file until it is replaced.
func journalChange(old, now logfile.JournalPosition) logfile.JournalPosition {
	now.Files = maps.Clone(now.Files)
	maps.DeleteFunc(now.Files, func(id string, p logfile.JournalFilePosition) bool {
		saved, ok := old.Files[id]
		return ok && saved == p
	})
	if len(now.Files) == 0 && now.Cursor == old.Cursor && now.Since == old.Since {
		return logfile.JournalPosition{}
	}
	return now
}
