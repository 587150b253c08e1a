//go:build linux

package model

import (
	"slices"
	"time"
)

// The times that the cluster gets before more is demanded of it.
const (
	// calmAfter is the time from the end of the last fault until all answers must be complete and all pushes accepted.
	calmAfter = 45 * time.Second
	// failOver is the time from the death of spare replicas until answers must be complete again.
	failOver = 10 * time.Second
	// silentFailOver is the same time for spare replicas that are frozen or cut off.
	silentFailOver = 30 * time.Second
)

// faultClass is a set of kinds of faults. The guarantees differ between these kinds.
type faultClass int

const (
	classDeath         faultClass = 1 << iota // a process is killed
	classSilence                              // a member is stopped, frozen, or cut off so that no peer reaches it
	classBucketWrites                         // the bucket is slow or fails writes, but it can be read
	classBucketFailure                        // the bucket fails reads, too
	classDisk
	classOther // any other fault of the network, and the return of a member
)

// episode is what has gone wrong since the cluster was last calm.
type episode struct {
	faults faultClass
	// troubled has the members whose own process, disk or bucket had a fault.
	troubled map[int]bool
	// mayHoldAlone has the members that may have taken a push while they reached no peer.
	mayHoldAlone map[int]bool
}

func newEpisode() episode { return episode{troubled: map[int]bool{}, mayHoldAlone: map[int]bool{}} }

func (e *episode) hasOnly(allowed faultClass) bool { return e.faults&^allowed == 0 }

// classOf returns the class of an operation that begins or ends a fault.
func (w *world) classOf(op Op) faultClass {
	switch op.Kind {
	case opKill, opWipe, opLoseWAL, opRestore, opRename:
		return classDeath
	case opStop, opFreeze:
		return classSilence
	case opPartition:
		unreachable := op.Direction == bothWays || op.Direction == inbound && op.Fault != cutMutes
		if len(op.Members) > 0 && len(w.net.partition.cutOff) == 0 && unreachable {
			return classSilence
		}
	case opBucket:
		if op.Fault == "" || op.Fault == bucketSlow || op.Fault == bucketNoPuts || op.Fault == bucketNoChunks {
			return classBucketWrites
		}
		return classBucketFailure
	case opFill, opFree:
		return classDisk
	}
	return classOther
}

// disturb records an operation that is about to begin or end a fault.
func (w *world) disturb(op Op) {
	if w.calm() {
		w.episode = newEpisode()
	}
	w.disturbed = time.Now()
	w.episode.faults |= w.classOf(op)
	w.oracle.bucketReadable = w.episode.faults&(classBucketFailure|classDisk) == 0
	if op.Kind != opPartition && op.Kind != opSlow {
		for _, i := range op.Members {
			w.episode.troubled[i] = true
		}
	}
	if w.race != nil {
		for _, p := range w.race.pushes {
			w.episode.mayHoldAlone[p.member.index] = true
		}
	}
}

// hasFault reports whether any fault lasts.
func (w *world) hasFault() bool {
	if w.namesMayWarn(anyName) || w.mayHaveGap {
		return true
	}
	return len(w.net.partition.cutOff)+len(w.net.slow) > 0 || slices.ContainsFunc(w.members, func(m *member) bool {
		return !m.serving() && !w.cfg.isReader(m.index) || m.isFrozen() || m.full || m.bucketFault != ""
	})
}

// calm reports whether all members have been running without a fault for a while.
func (w *world) calm() bool { return !w.hasFault() && time.Since(w.disturbed) >= calmAfter }

// mustBeComplete reports whether the answers of a member may have neither warnings nor errors.
func (w *world) mustBeComplete(m *member) bool {
	switch e := &w.episode; {
	case w.namesMayWarn(anyName), w.mayHaveGap:
		return false
	case w.calm(), e.hasOnly(classBucketWrites):
		return true
	case e.hasOnly(classDeath):
		return time.Since(w.disturbed) >= failOver && w.canSpareMissing(m)
	case e.hasOnly(classDeath | classSilence):
		return min(time.Since(w.disturbed), time.Since(m.started)) >= silentFailOver && w.canSpareMissing(m)
	}
	return false
}

// canSpareMissing reports whether a member reaches a holder of every line: it misses fewer members or zones than there
// are replicas, and none that may be the only holder of a write. A lost replica counts as a missing member.
func (w *world) canSpareMissing(m *member) bool {
	cut := &w.net.partition
	if !m.serving() || cut.direction == inbound && cut.cutOff[m.ip] {
		return false
	}
	zones := map[int]bool{}
	for _, other := range w.members[:w.cfg.Members] {
		missing := !other.serving() || cut.crosses(m.ip, other.ip)
		if missing && (other.wasAlone || w.episode.mayHoldAlone[other.index]) {
			return false
		}
		if missing || other.lostReplicas {
			zones[w.sure.zone(other.index)] = true
		}
	}
	return len(zones)+len(w.deadNames) < w.sure.Replicas
}

// mustAccept reports whether a member may not refuse a push. It needs no peer while its own disk and bucket work, and
// no bucket while it reaches all peers.
func (w *world) mustAccept(m *member) bool {
	return w.calm() || !w.episode.troubled[m.index] || w.episode.hasOnly(classBucketWrites|classBucketFailure)
}
