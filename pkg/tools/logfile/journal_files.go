package logfile

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const journalMagic = "LPKSHHRH"

// journalHeader is the beginning of a journal's file: https://systemd.io/JOURNAL_FILE_FORMAT.
type journalHeader struct {
	Magic    [8]byte
	_        [16]byte
	ID       [16]byte
	_        [32]byte
	Sequence [16]byte
	_        [64]byte
	Entries  uint64
	// Last is the number of the last entry. The numbers of a file increase, whatever its clock does.
	Last uint64
	_    [16]byte
	// FirstMicros and LastMicros are the times of the first and of the last entry.
	FirstMicros int64
	LastMicros  int64
}

// journalFile is a file of the journal as it was listed. Two values are equal if the file has not changed.
type journalFile struct {
	journalHeader
	path     string
	size     int64
	modified int64
}

// id names the file, also after a rotation.
func (f *journalFile) id() string { return hex.EncodeToString(f.ID[:]) }

func (f *journalFile) sequence() string { return hex.EncodeToString(f.Sequence[:]) }

func (f *journalFile) isInPlace() bool {
	now, err := statJournalFile(f.path)
	return err == nil && now.ID == f.ID
}

func statJournalFile(path string) (*journalFile, error) {
	file, _, err := openChecked(path, noWait, nil)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}

	found := &journalFile{path: path, size: info.Size(), modified: info.ModTime().UnixNano()}
	if found.size == 0 {
		return nil, fs.ErrNotExist // It is being created.
	}
	if binary.Read(file, binary.LittleEndian, &found.journalHeader) != nil || string(found.Magic[:]) != journalMagic {
		return nil, fmt.Errorf("%s is damaged, or is not a journal file", path)
	}
	return found, nil
}

// journalSubdirectory matches the directories that journalctl --merge enters: those of machines, and of remote hosts.
var journalSubdirectory = regexp.MustCompile(`^([0-9a-f]{32}|remote)$`)

// listJournal returns the files in a directory, or for "" those of the machine's journal, the oldest first.
func listJournal(directory string) (files []*journalFile, problems []error) {
	dirs := []string{directory}
	if directory == "" {
		dirs = []string{"/run/log/journal", "/var/log/journal"}
	}
	note := func(err error) {
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			problems = append(problems, err)
		}
	}

	for i, roots := 0, len(dirs); i < len(dirs); i++ {
		entries, err := os.ReadDir(dirs[i])
		note(err)
		for _, entry := range entries {
			switch path := filepath.Join(dirs[i], entry.Name()); {
			case i < roots && journalSubdirectory.MatchString(entry.Name()):
				dirs = append(dirs, path)
			case strings.HasSuffix(path, ".journal") || strings.HasSuffix(path, ".journal~"):
				file, err := statJournalFile(path)
				if note(err); err == nil {
					files = append(files, file)
				}
			}
		}
	}
	slices.SortFunc(files, func(a, b *journalFile) int {
		return cmp.Or(cmp.Compare(a.FirstMicros, b.FirstMicros), cmp.Compare(a.Last, b.Last))
	})
	return files, problems
}
