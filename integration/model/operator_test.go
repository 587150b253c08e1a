//go:build linux

package model

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// What operators do to disks and settings.
const (
	opLoseWAL   = "lose-wal"  // a kill, and the loss of the write-ahead log or of a part of it
	opSnapshot  = "snapshot"  // the disk is copied while the member runs or is down
	opRestore   = "restore"   // a kill, and the return of the disk to its snapshot
	opRename    = "rename"    // a kill; the next process has another name
	opConfigure = "configure" // processes that start from now on have other settings
)

// The faults of opLoseWAL.
const (
	walRemoved = "removed"
	walEmptied = "emptied"
	walCut     = "cut"
)

// Settings are the settings that an operator changes during a history.
type Settings struct {
	Replicas int
	Zones    bool
	// Pairs puts neighbours into the same zone.
	Pairs bool `json:",omitempty"`
	NoWAL bool `json:",omitempty"`
}

// snapshot is an earlier state of a disk.
type snapshot struct {
	disk disk
	// unflushed are the lines that the disk may have.
	unflushed []*line
}

// operateAtRest does something to the disk or the name of a member.
func (w *world) operateAtRest(m *member, op Op) {
	if w.cfg.Bucket == "local" || op.Kind == opRestore && m.snapshot == nil {
		return
	}
	w.count("operations: " + op.Kind)
	w.killAtRest(m)

	switch op.Kind {
	case opLoseWAL:
		w.loseWAL(m, op.Fault)
	case opRestore:
		m.disk = m.snapshot.disk
		w.replaceDisk(m)
		m.knows = 0
		m.copies++
		w.loseReplicas(m)
		for _, l := range m.snapshot.unflushed {
			// The disk brings back its lines, deleted ones included (docs/guarantees.md, "Limits").
			l.straggler = true
			l.flushed = false
			if l.presence == forbidden {
				l.presence = optional
			}
		}
	case opRename:
		w.leaveName(m)
		m.renames++
	}
}

func (w *world) loseWAL(m *member, fault string) {
	dir := filepath.Join(m.disk.dir, "wal")
	segments, err := filepath.Glob(filepath.Join(dir, "data", "*.wal"))
	w.must(err)

	switch {
	case fault == walRemoved:
		w.must(os.RemoveAll(dir))
	case fault == walEmptied:
		w.must(os.RemoveAll(filepath.Join(dir, "data")))
	case len(segments) > 0:
		w.must(os.Truncate(segments[len(segments)-1], 100))
	}
	w.loseReplicas(m)
}

func (w *world) snapshotAtRest(m *member) {
	to, err := newDisk(w.dir, w.cfg.DiskMB<<20)
	w.must(err)
	w.must(m.disk.copyTo(to))
	isFlushed := func(l *line) bool { return l.flushed }
	m.snapshot = &snapshot{disk: to, unflushed: slices.DeleteFunc(slices.Clone(w.oracle.all), isFlushed)}
}

// place stands for the files of a member's disk. The copies by which the test kills a process are the same files.
func (m *member) place() string { return fmt.Sprint(m.index, m.copies) }

func (w *world) configure(s Settings) {
	w.count("operations: " + opConfigure)
	w.sure.Replicas = min(w.sure.Replicas, s.Replicas)
	w.sure.Zones = w.sure.Zones && s.Zones && s.Pairs == w.sure.Pairs
	w.cfg.Settings = s
}

// noteFlushOfAll ends what lasts until all members have flushed.
func (w *world) noteFlushOfAll() {
	w.oracle.allFlushed()
	for _, m := range w.members {
		m.lostReplicas, m.wasAlone = false, false
	}
	for _, name := range w.deadNames {
		name.outlived = name.outlived || time.Since(w.disturbed) >= noticeDeadName
	}

	outdated := func(m *member) bool { return m.process != nil && m.settings != w.cfg.Settings }
	if !slices.ContainsFunc(w.members, outdated) {
		w.sure = w.cfg.Settings
	}
}

// runAlone lets the first member take a push as a single store, and kills it.
func (w *world) runAlone(b *Batch) {
	m := w.members[0]
	w.start(m, true)
	time.Sleep(3 * time.Second)
	w.push(m, b)
	w.atRest(func() { w.killAtRest(m) })
	m.wasAlone = true
	w.count("single stores joined")
}
