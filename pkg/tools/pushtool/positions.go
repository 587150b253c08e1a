package pushtool

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/tsdb/fileutil"

	"logstore/internal/atomicfile"
	"logstore/internal/diskbudget"
	"logstore/pkg/objstore/filesystem"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
	"logstore/pkg/tools/logfile"
)

// positionsFile is a positions file that this process has locked. Without a path, nothing is saved.
type positionsFile struct {
	path string
	lock fileutil.Releaser
	// room is the number of bytes that may be appended before the file is written anew. It is 0 after an error.
	room int
}

var errPositionsInUse = errors.New("another push -follow is using it as its positions file: stop that process, or " +
	"choose another file with -positions")

func lockPositions(path string) (*positionsFile, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	// An error of Flock does not tell a file that cannot be written from one that is locked.
	probe, err := os.OpenFile(path+".lock", os.O_RDWR|os.O_CREATE, 0o600) //nolint:gosec // The user names it.
	if err != nil {
		return nil, err
	}
	_ = probe.Close() // Nothing was written.
	lock, _, err := fileutil.Flock(path + ".lock")
	if err != nil {
		return nil, errPositionsInUse
	}
	f := &positionsFile{path: path, lock: lock}
	for _, left := range f.beside(temporaryInfix) {
		if !strings.HasPrefix(left, path+copyInfix) {
			_ = os.Remove(left) // What a kill has left behind only takes room.
		}
	}
	return f, nil
}

const (
	temporaryInfix = ".tmp-"
	// copyInfix marks the unread rest of a deleted file. No mask has seen it, so it is named like a temporary file:
	// a release that does not know copies then removes it.
	copyInfix = temporaryInfix + "unread-"
)

// beside returns the paths that continue that of the file with an infix.
func (f *positionsFile) beside(infix string) (paths []string) {
	entries, _ := os.ReadDir(filepath.Dir(f.path)) // A directory that cannot be read has none.
	for _, entry := range entries {
		if path := filepath.Join(filepath.Dir(f.path), entry.Name()); strings.HasPrefix(path, f.path+infix) {
			paths = append(paths, path)
		}
	}
	return paths
}

// openPositions locks the file of -positions, or else the default file of the command. Without a place for the default
// file, the command goes on without positions.
func (p *pusher) openPositions(paths []string) (*positionsFile, error) {
	path, err := filepath.Abs(p.flags.positions)
	var family string
	if p.flags.positions == "" {
		var dir string
		dir, err = stateDirectory(p.io)
		// Offsets are those of the decoded text, so that they hold for one encoding only.
		family = filepath.Join(dir, "follow-"+
			shortHash(p.client.Address(), p.client.Tenant(), client.FormatLabels(p.flags.labels), p.flags.encodingName))
		sources := paths
		if p.flags.journal {
			sources = append(slices.Clip(paths), logfile.JournalLog+p.flags.journalDirectory)
		}
		path = family + "-" + shortHash(sources...) + ".json"
	}
	var file *positionsFile
	if err == nil {
		file, err = lockPositions(path)
	}
	switch {
	case err == nil && family != "":
		file.inherit(family, func(saved *positions) bool {
			return slices.ContainsFunc(saved.Files, func(p logfile.Position) bool { return p.IsNamedBy(paths) }) ||
				p.flags.journal && saved.Journal.Cursor != "" && saved.Journal.Directory == p.flags.journalDirectory
		})
	case err == nil:
	case family == "" || errors.Is(err, errPositionsInUse):
		return nil, fmt.Errorf("cannot keep positions in %s: %w", path, err)
	default:
		p.io.Notef("cannot keep positions, so the next start reads all files again: %v; choose a writable file "+
			"with -positions", err)
		return &positionsFile{}, nil
	}
	return file, nil
}

// stateDirectory follows the XDG Base Directory Specification. A service often has no $HOME.
func stateDirectory(io *cli.IO) (string, error) {
	if dir, _ := io.Env("XDG_STATE_HOME"); filepath.IsAbs(dir) {
		return filepath.Join(dir, "logstore"), nil
	}
	home, _ := io.Env("HOME")
	if home == "" {
		me, err := user.Current()
		if err != nil || me.HomeDir == "" {
			return "", errors.New("there is no home directory")
		}
		home = me.HomeDir
	}
	return filepath.Abs(filepath.Join(home, ".local", "state", "logstore"))
}

func shortHash(texts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(texts, "\x00")))
	return fmt.Sprintf("%x", sum[:8])
}

// inherit takes over the file of a stopped command that pushed some of the same files to the same streams, unless there
// is a file already. So a path can be added to a command without a repetition of the other lines.
func (f *positionsFile) inherit(family string, overlaps func(*positions) bool) {
	if _, err := os.Stat(f.path); !errors.Is(err, fs.ErrNotExist) {
		return
	}
	entries, _ := os.ReadDir(filepath.Dir(family)) // Then there is nothing to inherit.
	for _, entry := range entries {
		path := filepath.Join(filepath.Dir(family), entry.Name())
		if !strings.HasPrefix(path, family) || filepath.Ext(path) != ".json" {
			continue
		}
		other, err := lockPositions(path)
		if err != nil {
			continue
		}
		saved, err := other.load()
		taken := err == nil && overlaps(saved) && os.Rename(path, f.path) == nil
		if other.close(); taken {
			return
		}
	}
}

// load returns no positions if the file does not exist or is empty.
func (f *positionsFile) load() (*positions, error) {
	text, err := os.ReadFile(f.path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(text) == 0 {
		return &positions{}, nil
	} else if err != nil {
		return nil, err
	}
	return parsePositions(text)
}

// minRoom is the size of the changes that a small positions file takes.
const minRoom = 4 << 20

// save replaces the file by one record. The next replacement is due when the changes are larger than that record, so
// that the bytes written are proportional to the changes.
func (f *positionsFile) save(p *positions) error {
	if f.path == "" {
		return nil
	}
	f.room = 0
	text, err := p.line()
	if err == nil {
		err = atomicfile.Replace(f.path, text, 0o600)
	}
	if err == nil {
		f.room = max(minRoom, len(text))
	}
	return err
}

func (f *positionsFile) takesChanges() bool { return f.room > 0 }

// append adds a record of changes, unless it is empty.
func (f *positionsFile) append(change *positions) error {
	text, err := change.line()
	if string(text) == "{}\n" {
		return nil
	}
	if err == nil {
		err = appendDurably(f.path, text)
	}
	f.room -= len(text)
	if err != nil {
		f.room = 0
	}
	return err
}

func appendDurably(path string, text []byte) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0) //nolint:gosec // The user names it.
	if err != nil {
		return err
	}
	_, err = file.Write(text)
	return errors.Join(err, file.Sync(), file.Close())
}

// owns reports whether a path is the file, or one that belongs to it.
func (f *positionsFile) owns(path string) bool {
	rest, ok := strings.CutPrefix(path, f.path)
	return f.path != "" && ok &&
		(rest == "" || rest == ".lock" || rest == atomicfile.DamagedSuffix || strings.HasPrefix(rest, temporaryInfix))
}

// maxCopies bounds the size of all copies.
const maxCopies = 1 << 30

// roomForCopies returns the bytes that may be added to them. Half of the free disk stays, also for the positions.
func (f *positionsFile) roomForCopies() int64 {
	if f.path == "" {
		return 0
	}
	room := int64(maxCopies)
	for _, path := range f.beside(copyInfix) {
		if info, err := os.Stat(path); err == nil {
			room -= diskbudget.Occupied(info)
		}
	}
	if used, size, err := filesystem.DiskSpace(filepath.Dir(f.path)); err == nil {
		return min(room, (size-used)/2)
	}
	return room
}

func (f *positionsFile) close() {
	if f.lock != nil {
		_ = f.lock.Release() // The end of the process releases it, too.
	}
}
