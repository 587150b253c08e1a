package logcli

import (
	"crypto/sha256"
	"encoding/json"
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
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/logfile"
)

const positionsVersion = 1

// positions is the content of a positions file. FORMAT.md describes it.
type positions struct {
	Version int                  `json:"version"`
	Paths   []string             `json:"paths"`
	Files   []logfile.Position   `json:"files"`
	Times   map[string]usedTimes `json:"times,omitempty"`
	// Unacknowledged is a request that must be acknowledged before Files and Times hold.
	Unacknowledged []savedStream `json:"unacknowledged,omitempty"`
}

type savedStream struct {
	Labels  string       `json:"labels"`
	Entries []savedEntry `json:"entries"`
}

type savedEntry struct {
	Time     int64       `json:"time"`
	Line     []byte      `json:"line"`
	Metadata [][2][]byte `json:"metadata,omitempty"`
}

func savedRequest(streams []wire.PushStream) []savedStream {
	var saved []savedStream
	for _, s := range streams {
		entries := make([]savedEntry, len(s.Entries))
		for i, e := range s.Entries {
			entries[i] = savedEntry{Time: e.Timestamp, Line: e.Line}
			for _, pair := range e.Metadata {
				entries[i].Metadata = append(entries[i].Metadata, [2][]byte{[]byte(pair.Name), []byte(pair.Value)})
			}
		}
		saved = append(saved, savedStream{Labels: s.Labels, Entries: entries})
	}
	return saved
}

func (p *positions) request() []wire.PushStream {
	var streams []wire.PushStream
	for _, s := range p.Unacknowledged {
		entries := make([]wire.PushEntry, len(s.Entries))
		for i, e := range s.Entries {
			entries[i] = wire.PushEntry{Timestamp: e.Time, Line: e.Line}
			for _, pair := range e.Metadata {
				name, value := string(pair[0]), string(pair[1])
				entries[i].Metadata = append(entries[i].Metadata, model.Pair{Name: name, Value: value})
			}
		}
		streams = append(streams, wire.PushStream{Labels: s.Labels, Entries: entries})
	}
	return streams
}

// errNoPositions is returned for a file that is damaged, or that is something else.
var errNoPositions = errors.New("it is damaged or no positions file")

func parsePositions(text []byte) (*positions, error) {
	var head struct{ Version int }
	if json.Unmarshal(text, &head) == nil && head.Version > positionsVersion {
		return nil, fmt.Errorf("it has version %d, of a later release", head.Version)
	}
	var p positions
	invalid := func(p logfile.Position) bool { return !p.IsValid() }
	if json.Unmarshal(text, &p) != nil || p.Version != positionsVersion || slices.ContainsFunc(p.Files, invalid) {
		return nil, errNoPositions
	}
	return &p, nil
}

// positionsFile is a positions file that this process has locked. Without a path, nothing is saved.
type positionsFile struct {
	path string
	lock fileutil.Releaser
}

var errPositionsInUse = errors.New("another push -follow uses it: stop that one, or name another file with -positions")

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
	entries, _ := os.ReadDir(filepath.Dir(path)) // What a kill has left behind only takes room.
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), filepath.Base(path)+".tmp-") {
			_ = os.Remove(filepath.Join(filepath.Dir(path), entry.Name()))
		}
	}
	return &positionsFile{path: path, lock: lock}, nil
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
			shortHash(p.client.Address(), p.client.Tenant(), formatLabels(p.flags.labels), p.flags.encodingName))
		path = family + "-" + shortHash(paths...) + ".json"
	}
	var file *positionsFile
	if err == nil {
		file, err = lockPositions(path)
	}
	switch {
	case err == nil && family != "":
		file.inherit(family, paths)
	case err == nil:
	case family == "" || errors.Is(err, errPositionsInUse):
		return nil, fmt.Errorf("cannot keep positions in %s: %w", path, err)
	default:
		p.io.Notef("cannot keep positions, so the next start reads all files again: %v; see -positions", err)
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
func (f *positionsFile) inherit(family string, paths []string) {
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
		named := func(p logfile.Position) bool { return p.IsNamedBy(paths) }
		taken := err == nil && slices.ContainsFunc(saved.Files, named) && os.Rename(path, f.path) == nil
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

func (f *positionsFile) save(p *positions) error {
	if f.path == "" {
		return nil
	}
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return atomicfile.Replace(f.path, text, 0o600)
}

// owns reports whether a path is the file, or one that belongs to it.
func (f *positionsFile) owns(path string) bool {
	rest, ok := strings.CutPrefix(path, f.path)
	return f.path != "" && ok &&
		(rest == "" || rest == ".lock" || rest == atomicfile.DamagedSuffix || strings.HasPrefix(rest, ".tmp-"))
}

func (f *positionsFile) close() {
	if f.lock != nil {
		_ = f.lock.Release() // The end of the process releases it, too.
	}
}
