//go:build linux

package model

import (
	"net/http"
	"net/url"
	"slices"
	"time"
)

const (
	// noticeDeadName is the time after which a member that has started knows that a name in the ring is dead.
	noticeDeadName = 80 * time.Second
	// removeDeadName is the time after which the ring has removed a dead name that causes no warning.
	removeDeadName = 6 * time.Minute
)

// deadName is a name whose disk no member has continued.
type deadName struct {
	id string
	// mayHoldAlone is set if the member may have been the only holder of a line.
	mayHoldAlone bool
	// outlived is set once all members have flushed.
	outlived bool
}

// leaveName records that a member which is down will not use its name again. A log that is whole leaves no dead name,
// unless the register has missed something.
func (w *world) leaveName(m *member) {
	orderly := w.episode.hasOnly(classDeath) && len(w.episode.troubled) == 1
	m.wasAlone = m.wasAlone || !orderly
	if m.lostReplicas || w.cfg.NoWAL || !orderly {
		w.deadNames = append(w.deadNames, &deadName{id: m.String(), mayHoldAlone: m.wasAlone})
	}
	// Placements have the old name, so any missing member may be their holder.
	if m.wasAlone {
		w.sure.Replicas = 1
	}
	m.lostReplicas = false
}

// namesMayWarn reports whether answers may have a warning although all members run, if some dead names count.
func (w *world) namesMayWarn(counts func(*deadName) bool) bool {
	missing := 0
	for _, name := range w.deadNames {
		if name.mayHoldAlone || w.sure.Replicas == 1 {
			return true
		}
		if counts(name) {
			missing++
		}
	}
	for _, m := range w.members {
		if m.lostReplicas && missing > 0 {
			missing++
		}
	}
	return missing >= w.sure.Replicas
}

func anyName(*deadName) bool { return true }

// settleNames ends the warnings because of dead names. Time has to do that if the names share no lines. Otherwise an
// operator forgets the names.
func (w *world) settleNames() {
	switch {
	case !w.namesMayWarn(anyName):
	case !w.namesMayWarn(func(name *deadName) bool { return !name.outlived }):
		time.Sleep(removeDeadName)
		w.deadNames = slices.DeleteFunc(w.deadNames, func(name *deadName) bool { return name.outlived })
		w.count("dead names settled by time")
	default:
		w.forgetNames()
	}
}

// forgetNames forgets all dead names. Any line may lack a replica then.
func (w *world) forgetNames() {
	time.Sleep(noticeDeadName)
	for _, m := range w.members[:w.cfg.Members] {
		m.lostReplicas = true
	}
	for _, name := range w.deadNames {
		r := w.send(w.members[0], "", http.MethodPost, "/ring", url.Values{"forget": {name.id}}, nil)
		w.trace("forget %s: %d", name.id, r.status)
	}
	w.deadNames = nil
	w.disturbed = time.Now()
}
