//go:build linux

package model

import (
	"net/http"
	"slices"
	"time"
)

// What operators do to the settings of expiry and to the stores.
const (
	opExpiry      = "expiry"       // processes that start from now on have another retention or size bound
	opAddPeriod   = "add-period"   // processes that start from now on have a further period
	opDropPeriod  = "drop-period"  // processes that start from now on lack the period that was added last
	opRollOut     = "roll-out"     // outdated processes restart, and time passes until the compactor has made a pass
	opNight       = "night"        // the cluster is down until a minute before the first midnight
	opWrongBucket = "wrong-bucket" // all members take pushes with another bucket, and return
)

const (
	// passMetric has the time at which the last successful pass of a member began.
	passMetric = "loki_compactor_apply_retention_last_successful_run_timestamp_seconds"
	// passWithin is the time in which a calm cluster must finish a pass. The lock of a dead member ends before.
	passWithin = 6 * time.Minute
)

func (w *world) changeExpiry(e Expiry) {
	w.count("operations: " + opExpiry)
	w.cfg.Expiry = e
	w.oracle.terms = append(w.oracle.terms, &term{Expiry: e})
	w.edition++
}

// rollOut restarts one outdated process after the other, by a stop or a kill. When it returns, queries must show the
// effect of a pass with the current settings, and no delete request may have been forgotten.
func (w *world) rollOut(end string) {
	if w.hasFault() {
		w.settle()
	}
	for _, m := range w.members {
		if m.process != nil && m.edition != w.edition {
			w.apply(Op{Kind: end, Members: []int{m.index}})
			w.startMembers([]int{m.index})
			time.Sleep(6 * time.Second)
		}
	}
	restarted := time.Now()
	w.settle()
	w.awaitPass(restarted)

	seen := time.Now()
	time.Sleep(2 * resyncInterval)
	if t := w.oracle.currentTerm(); t.seen.IsZero() {
		t.seen = seen
	}
	w.checkDeletesListed()
}

// isRolledOut reports whether all members but the readers have been started with the current settings.
func (w *world) isRolledOut() bool {
	isOutdated := func(m *member) bool { return m.edition != w.edition && !w.cfg.isReader(m.index) }
	return !slices.ContainsFunc(w.members, isOutdated)
}

// awaitPass waits until a pass of the compactor has succeeded that began after a certain time.
func (w *world) awaitPass(after time.Time) {
	for end := time.Now().Add(passWithin); time.Now().Before(end); time.Sleep(compactionInterval / 2) {
		for _, m := range w.members {
			if !m.serving() {
				continue
			}
			page := w.send(m, "", http.MethodGet, "/metrics", nil, nil).body
			if int64(metric(page, passMetric)) > after.Unix() {
				return
			}
		}
	}
	w.fail(stuck, "no pass of the compactor has succeeded for %s", passWithin)
}

// checkDeletesListed demands that all members list all acknowledged delete requests.
func (w *world) checkDeletesListed() {
	for _, request := range w.oracle.deletes {
		for _, m := range w.members {
			if !request.counts() || !m.serving() {
				continue
			}
			if w.statusOf(m, request) == "" {
				w.fail(unlisted, "%s does not list the delete request %s", m, request.query)
			}
			w.count("delete requests listed after a change")
		}
	}
}
