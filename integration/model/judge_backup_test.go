//go:build linux

package model

import (
	"encoding/json"
	"slices"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/tools/cli"
)

// findings are what a command must report. It must exit with 3 if there are any, and otherwise with 0.
type findings struct {
	// lost is sorted by tenant and day.
	lost    []lostDay
	damaged []model.ChunkRef
}

// lostDay is a tenant's day that the store has lost, and the last snapshot that has it.
type lostDay struct{ Tenant, Day, Snapshot string }

// summary is what backup and restore say about a snapshot with -json.
type summary struct {
	Snapshot string
	Problems []struct{ Key string }
	Lost     []lostDay `json:"lost_days"`
	// Snapshots has the output of -list and -verify, oldest first.
	Snapshots []summary
}

// summaryOf runs a command line with -json. The command must finish its work, with or without findings.
func (w *world) summaryOf(c *command, args ...string) (s summary, o *outcome) {
	o = c.execute(append(args, "-json")...)
	if o.code != cli.ExitOK && o.code != cli.ExitFindings {
		w.fail(commandFailed, "%s", o)
	}
	w.must(json.Unmarshal(o.stdout.Bytes(), &s))
	return s, o
}

// judgeFindings demands that a command has reported exactly some findings about a snapshot.
func (w *world) judgeFindings(s summary, o *outcome, want findings) {
	var damaged []model.ChunkRef
	for _, p := range s.Problems {
		name, err := schema.ParseChunkKey(p.Key)
		w.must(err)
		damaged = append(damaged, name.ChunkRef)
	}
	code := cli.ExitOK
	if len(want.lost)+len(want.damaged) > 0 {
		code = cli.ExitFindings
	}
	if o.code != code || !slices.Equal(s.Lost, want.lost) || !slices.Equal(damaged, want.damaged) {
		w.fail(misreported, "the lost days are %v and the damaged chunks %v, but %s", want.lost, want.damaged, o)
	}
}

// snapshots returns the names of the snapshots, oldest first.
func (w *world) snapshots(c *command) (names []string) {
	file := c.configFile(backupBucket)
	var isEmpty bool
	w.atRest(func() { isEmpty = len(w.keysAtRest(volume{Bucket: w.s3[backupBucket]}, "snapshots/")) == 0 })
	if isEmpty {
		return nil
	}
	list, _ := w.summaryOf(c, "backup", "-list", "-to.config.file="+file)
	for _, s := range list.Snapshots {
		names = append(names, s.Snapshot)
	}
	return names
}

// judgeBackup runs a backup and returns the name of its snapshot. Whatever the findings are, the snapshot must be
// written. The newest snapshots must stay, and of the older ones only those that have a lost day.
func (w *world) judgeBackup(want findings) string {
	c := w.newCommand()
	before := w.snapshots(c)
	s, o := w.summaryOf(c, c.backupLine()...)
	w.judgeFindings(s, o, want)

	var kept []string
	for i, name := range before {
		isHeld := slices.ContainsFunc(want.lost, func(day lostDay) bool { return day.Snapshot == name })
		if isHeld || i > len(before)-keptSnapshots {
			kept = append(kept, name)
		}
	}
	kept = append(kept, s.Snapshot)
	if after := w.snapshots(c); !slices.Equal(after, kept) {
		w.fail(badRotation, "the backup has the snapshots %v and not %v, after %s", after, kept, o)
	}
	w.count("backups judged")
	return s.Snapshot
}

// judgeVerification runs backup -verify, which must find exactly some damaged chunks in the newest snapshot.
func (w *world) judgeVerification(damaged ...model.ChunkRef) {
	c := w.newCommand()
	list, o := w.summaryOf(c, "backup", "-verify", "-to.config.file="+c.configFile(backupBucket))
	w.judgeFindings(list.Snapshots[len(list.Snapshots)-1], o, findings{damaged: damaged})
}
