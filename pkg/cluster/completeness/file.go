package completeness

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"logstore/internal/atomicfile"
)

// fileVersion is the version of the file of placements.
const fileVersion = 1

// placementsFile is the content of Config.File. FORMAT.md describes it.
type placementsFile struct {
	Version        int              `json:"version"`
	Disk           string           `json:"disk"`
	Exposed        []Placement      `json:"exposed"`
	Departed       []savedDeparture `json:"departed,omitempty"`
	Registered     []string         `json:"registered,omitzero"`
	PeerHandedOver bool             `json:"peer_handed_over,omitempty"`
}

// savedDeparture is a departure, with its time in milliseconds since 1970.
type savedDeparture struct {
	ID       string `json:"id"`
	Zone     string `json:"zone,omitempty"`
	Dead     bool   `json:"dead,omitempty"`
	Crashed  bool   `json:"crashed,omitempty"`
	GivenUp  bool   `json:"given_up,omitempty"`
	Recorded bool   `json:"recorded,omitempty"`
	At       int64  `json:"at"`
}

// load reads the placements and departures of the last run.
func (l *Ledger) load() {
	l.disk, l.changed = rand.Text(), true
	var f placementsFile
	if l.cfg.File == "" || !atomicfile.Load(l.cfg.File, l.deps.Log, func(text []byte) error {
		if err := json.Unmarshal(text, &f); err != nil || f.Version == fileVersion {
			return err
		}
		return fmt.Errorf("unsupported file format: its version is %d, expected %d", f.Version, fileVersion)
	}) {
		return
	}
	for _, p := range f.Exposed {
		l.exposeLocked(p, l.started)
	}
	for _, d := range f.Departed {
		id, former := strings.CutSuffix(d.ID, lostDisk)
		if end := strings.LastIndexByte(id, ' '); former && end >= 0 {
			id = id[:end]
		}
		l.departed[d.ID] = departure{
			id:       id,
			zone:     d.Zone,
			at:       time.UnixMilli(d.At),
			dead:     d.Dead,
			crashed:  d.Crashed,
			givenUp:  d.GivenUp,
			recorded: d.Recorded,
		}
	}
	if f.PeerHandedOver {
		l.handOverAt = l.started
	}
	l.registered = f.Registered
	l.disk, l.changed = f.Disk, false
}

// save writes the placements of writes without hints, and the departures, if they have changed. It returns after the
// write of a concurrent call, too. After a failure the register keeps the placements, and the next change tries again.
func (l *Ledger) save() {
	l.saving.Lock()
	defer l.saving.Unlock()
	l.mu.Lock()
	if !l.changed || l.cfg.File == "" {
		l.mu.Unlock()
		return
	}
	l.changed = false
	f := placementsFile{Version: fileVersion, Disk: l.disk, Registered: l.registered}
	f.PeerHandedOver = !l.handOverAt.IsZero()
	for _, e := range l.own {
		if !e.newest.IsZero() {
			f.Exposed = append(f.Exposed, e.Placement)
		}
	}
	for id, d := range l.departed {
		f.Departed = append(f.Departed, savedDeparture{
			ID:       id,
			Zone:     d.zone,
			Dead:     d.dead,
			Crashed:  d.crashed,
			GivenUp:  d.givenUp,
			Recorded: d.recorded,
			At:       d.at.UnixMilli(),
		})
	}
	l.mu.Unlock()
	if err := atomicfile.Replace(l.cfg.File, encode(&f), 0o644); err != nil {
		l.deps.Log.Warn("cannot save locally which members hold under-replicated streams; the bucket "+
			"keeps this information", "err", err)
	}
}
