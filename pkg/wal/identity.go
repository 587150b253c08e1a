package wal

import (
	"cmp"
	"errors"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/cespare/xxhash/v2"
)

const (
	// IdentityFile is the name of the identity's file, which each commit writes.
	IdentityFile = "identity"
	// anchorFile is empty and never changes, so that only a copy has another change time.
	anchorFile = "identity.anchor"
)

// IdentityConfig configures an Identity.
type IdentityConfig struct {
	// Dir has the identity file. Empty: there are no logs, and the identity ends with the process.
	Dir string
	// Place, if not empty, replaces what the system says about the files and the boot of the machine.
	Place string
	Log   *slog.Logger
}

// Mark is a point in the history of some logs.
type Mark struct {
	// ID stays the same for as long as the logs have provably lost no record.
	ID uint64 `json:"id,string"`
	// Position grows with each start, commit and truncation.
	Position uint64 `json:"position"`
}

// Identity says whether some logs still have all records that were acknowledged. The package comment has the rules. It
// is safe for concurrent use. The methods that the owner of the logs calls do nothing on a nil Identity.
type Identity struct {
	cfg IdentityConfig

	// mu is held while the file is written.
	mu    sync.Mutex
	logs  []*Log
	state identityState
	file  *os.File
	buf   []byte
	// active is set from Open until Close, and failed while the file cannot be written.
	active bool
	failed bool
	// sealed is set once Seal has synced the logs.
	sealed bool
}

// NewIdentity returns an identity with a new ID. It touches no file before Open.
func NewIdentity(cfg IdentityConfig) *Identity {
	return &Identity{cfg: cfg, state: identityState{id: rand.Uint64()}}
}

// Open continues the identity of the last run if the logs are as that run has left them. The logs must have the
// identity in their Config, and come in the same order in each run. A full disk is no error: the next run then finds no
// identity.
func (d *Identity) Open(logs ...*Log) {
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()

	d.logs = logs
	if err := d.continueLocked(); err != nil && !isAbsent(err) {
		d.cfg.Log.Warn("WAL may lack acknowledged lines from the previous run",
			"dir", d.cfg.Dir, "reason", err)
	}

	d.active = true
	d.saveLocked()
}

// continueLocked reads the identity file. It keeps the new ID if it returns an error.
func (d *Identity) continueLocked() error {
	text, err := os.ReadFile(filepath.Join(d.cfg.Dir, IdentityFile))
	if err != nil {
		return err
	}
	last, err := decodeIdentity(text)
	if err != nil {
		return err
	}

	d.state.note = last.note // It describes the records that are left, too.
	if !slices.EqualFunc(d.logs, last.extents, (*Log).has) {
		return errors.New("segments are missing or shorter than at the end of the last run")
	}
	if last.place != 0 && last.place != d.place() {
		return errors.New("the WAL was not closed cleanly, and it is a copy or the machine has since restarted")
	}

	d.state = last
	d.state.resumed = cmp.Or(last.resumed, last.position)
	return nil
}

// place is never 0.
func (d *Identity) place() uint64 {
	return xxhash.Sum64String(cmp.Or(d.cfg.Place, placeOf(d.cfg.Dir))) | 1
}

// saveLocked advances the position and writes the state. It overwrites the file in place, which needs no free space,
// with one write(2), which a crash of the process cannot tear.
func (d *Identity) saveLocked() {
	if !d.active {
		return
	}
	d.state.position++
	d.state.extents = d.state.extents[:0]
	for _, l := range d.logs {
		d.state.extents = append(d.state.extents, l.extent(0, math.MaxUint64))
	}

	err := d.openFileLocked()
	if err == nil {
		d.buf = d.state.encode(d.buf)
		_, err = d.file.WriteAt(d.buf, 0)
	}
	if err == nil && d.sealed {
		err = d.file.Sync()
	}
	if err != nil && !d.failed {
		d.cfg.Log.Warn("cannot write the identity of the WAL (a file used to detect lost data at startup), retrying",
			"err", err)
	}
	d.failed = err != nil
}

func (d *Identity) openFileLocked() error {
	if d.file != nil {
		return nil
	}
	anchor, err := os.OpenFile(filepath.Join(d.cfg.Dir, anchorFile), os.O_CREATE|os.O_RDONLY, 0o644)
	if err != nil {
		return err
	}
	_ = anchor.Close() // Nothing was written.

	d.file, err = os.OpenFile(filepath.Join(d.cfg.Dir, IdentityFile), os.O_CREATE|os.O_WRONLY, 0o644)
	d.state.place = d.place()
	return err
}

func (d *Identity) closeFileLocked() {
	if d.file != nil {
		_ = d.file.Close() // If the last write is lost, the next run does not trust the logs.
		d.file = nil
	}
}

// update changes the state, and writes it.
func (d *Identity) update(change func()) {
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()

	change()
	d.saveLocked()
}

// advance writes the extents of the logs: after a commit, and before the removal of a segment.
func (d *Identity) advance() { d.update(func() {}) }

// Renew gives the logs a new ID, so that they reach no earlier mark.
func (d *Identity) Renew() { d.update(func() { d.state.id = rand.Uint64() }) }

// Reopen writes the files again after somebody else has removed or replaced them.
func (d *Identity) Reopen() { d.update(d.closeFileLocked) }

// Seal syncs the logs and marks them as closed, so that the next run trusts them after a kill and a reboot or a copy.
// From now on the caller may append only records that a copy can lack without harm. These are synced, too: a power
// failure must not leave the logs shorter than their extents.
func (d *Identity) Seal() {
	if d == nil {
		return
	}
	d.mu.Lock()
	logs, isDue := d.logs, d.active && !d.sealed
	d.mu.Unlock()
	if !isDue {
		return
	}

	err := OS.SyncDir(d.cfg.Dir)
	for _, l := range logs {
		err = errors.Join(err, l.makeDurable())
	}
	if err != nil {
		d.cfg.Log.Warn("cannot sync the WAL to disk during shutdown; if the process is killed before it finishes, "+
			"the next start may treat the WAL as incomplete", "err", err)
		return
	}
	d.update(func() { d.state.place, d.sealed = 0, true })
}

// Close records that the logs are closed, so that they may be moved or copied.
func (d *Identity) Close() {
	d.update(func() { d.state.place = 0 })
	d.update(func() {
		d.active = false
		d.closeFileLocked()
	})
}

// Mark returns the present point. The caller keeps it on another disk, and gives it to Reaches in a later run.
func (d *Identity) Mark() Mark {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.state.resumed != 0 {
		d.state.resumed = 0
		d.saveLocked()
	}
	return Mark{ID: d.state.id, Position: d.state.position}
}

// Reaches reports whether the logs have come by a mark, so that they are no copy from before it. What the logs have got
// in runs without a call of Mark does not count: an old copy could catch up that way.
func (d *Identity) Reaches(m Mark) bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	return m.ID == d.state.id && m.Position <= cmp.Or(d.state.resumed, d.state.position)
}

// Note returns the last argument of SetNote, which may be from an earlier run. It must not be modified.
func (d *Identity) Note() []byte {
	d.mu.Lock()
	defer d.mu.Unlock()

	return d.state.note
}

// SetNote stores a short text with the logs, and retains it.
func (d *Identity) SetNote(note []byte) { d.update(func() { d.state.note = note }) }

// extent describes the segments between two numbers. It leaves out segments without records, which Open removes.
func (l *Log) extent(first, last uint64) (e extent) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, s := range l.segments {
		if first <= s.number && s.number <= last && s.size > segmentHeaderSize {
			e = extent{first: cmp.Or(e.first, s.number), last: s.number, bytes: e.bytes + uint64(s.size)}
		}
	}
	return e
}

// has reports whether the log has all bytes of an extent. After a crash it may have one more commit.
func (l *Log) has(want extent) bool {
	got := l.extent(want.first, want.last)
	return got.first == want.first && got.last == want.last && got.bytes >= want.bytes
}
