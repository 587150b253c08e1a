package admin

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"logstore/internal/bytesize"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/store/fsck"
	"logstore/pkg/tools/backup"
	"logstore/pkg/tools/cli"
)

// stateNouns name one item of each kind of state.
var stateNouns = map[string]string{
	fsck.DeletesKind:      "delete request",
	fsck.RetentionKind:    "retention record",
	fsck.SavedQueriesKind: "saved query",
	fsck.RulesKind:        "rule group",
	fsck.AlertsKind:       "alert state record",
}

// snapshot adds the problems and the content of a snapshot, and what has happened to it.
func (t *text) snapshot(s *backup.Summary, outcome string) {
	for _, p := range s.Problems {
		fmt.Fprintf(t, "lost or damaged chunk %s: %s\n", p.Key, p.Error)
	}
	fmt.Fprintf(t, "snapshot %s %s: %s (%s), %s", s.Name, outcome, plural(s.Chunks, "chunk"),
		bytesize.FormatIEC(s.Bytes), plural(int64(s.DeleteRequests), "delete request"))
	for _, kind := range slices.Sorted(maps.Keys(s.State)) {
		fmt.Fprintf(t, ", %s", plural(int64(s.State[kind]), cmp.Or(stateNouns[kind], kind)))
	}
	t.WriteString("\n")
}

// lostDays adds a line for each lost day.
func (t *text) lostDays(days []snapshot.LostDay) {
	for _, day := range days {
		fmt.Fprintf(t, "lost from the store: %s of tenant %s, which snapshot %s has\n",
			day.Day, day.Tenant, day.Snapshot)
	}
}

// backupResult is the output of a backup.
type backupResult struct {
	backup.Result
	LeftOut []string `json:"left_out"`
	// Expired has the unindexed chunks of the days whose index Loki's table manager removes.
	Expired leftBehind `json:"expired,omitempty"`
	// Unmounted describes the periods whose directories are empty.
	Unmounted []string `json:"unmounted,omitempty"`

	// isComplete is set if the store is known to have no other lines.
	isComplete bool
}

func (r *backupResult) write(o *cli.IO, asJSON bool) error {
	err := o.Result(asJSON, r, func(o *cli.IO) error {
		var out text
		outcome := "is written"
		if r.isComplete {
			outcome = "is complete"
		}
		out.snapshot(&r.Summary, outcome)
		fmt.Fprintf(&out, "%s copied (%s)\n", plural(r.Copied, "chunk"), bytesize.FormatIEC(r.CopiedBytes))
		r.describeRotation(&out)
		for _, what := range r.LeftOut {
			fmt.Fprintf(&out, "not included: %s\n", what)
		}
		if len(r.Expired) > 0 {
			fmt.Fprintf(&out, "expired by table_manager.retention_period: %s. Unless Loki wrote those days, run "+
				"logstore check\n", r.Expired)
		}
		if r.Unchecked > 0 {
			fmt.Fprintf(&out, "not checked: %s outside the store's index, which may be copies or expired; "+
				"logstore check reads them all\n", plural(int64(r.Unchecked), "chunk"))
		}
		return out.write(o)
	})
	findings := slices.Clone(r.Failures)
	for _, period := range r.Unmounted {
		findings = append(findings, "the snapshot lacks "+period)
	}
	if n := int64(len(r.Problems)); n > 0 {
		findings = append(findings, plural(n, "chunk")+" of the store could not be read: run logstore check")
	}
	if len(r.Lost) > 0 {
		findings = append(findings, r.adviceOnLoss())
	}
	return cli.Findings(err, len(findings), "%s", strings.Join(findings, "; "))
}

// describeRotation adds what has left the backup, and what has not.
func (r *backupResult) describeRotation(out *text) {
	out.count(int64(len(r.RemovedSnapshots)), "old snapshot", "removed")
	out.count(int64(r.RemovedChunks), "chunk", "removed that no snapshot needs")
	out.lostDays(r.Lost)
	for _, day := range r.GivenUp {
		fmt.Fprintf(out, "given up: %s of tenant %s\n", day.Day, day.Tenant)
	}
}

func (r *backupResult) adviceOnLoss() string {
	if slices.ContainsFunc(r.Lost, func(lost snapshot.LostDay) bool { return lost.Day == snapshot.RulesDay }) {
		return "the store has lost rules, as if their bucket was emptied. The last snapshot with all that is listed " +
			"as lost stays until you restore it, or accept the loss with -accept-loss"
	}
	return fmt.Sprintf("the store has lost lines of %s, and no retention or delete request explains it. One possible "+
		"cause is that the retention period was raised after they had expired. The last snapshot with these lines "+
		"stays until you restore them, or accept the loss with -accept-loss",
		plural(int64(len(r.Lost)), "day"))
}

// snapshotList is the output of -list and -verify.
type snapshotList struct {
	Snapshots []backup.Summary `json:"snapshots"`
	Verified  bool             `json:"verified"`
}

func (l *snapshotList) write(o *cli.IO, asJSON bool) error {
	rows := [][]string{{"snapshot", "chunks", "size", "delete requests", "flushed", "problems"}}
	var below text
	faulty := 0
	for _, s := range l.Snapshots {
		if s.Error != "" || (l.Verified && len(s.Problems) > 0) {
			faulty++
		}
		flushed := map[bool]string{true: "yes", false: "no"}[s.Flushed]
		rows = append(rows, []string{
			s.Name, fmt.Sprint(s.Chunks), bytesize.FormatIEC(s.Bytes), fmt.Sprint(s.DeleteRequests), flushed,
			cmp.Or(s.Error, fmt.Sprint(len(s.Problems))),
		})
		for _, p := range s.Problems {
			fmt.Fprintf(&below, "snapshot %s: lost or damaged chunk %s: %s\n", s.Name, p.Key, p.Error)
		}
	}
	below.lostDays(l.Snapshots[len(l.Snapshots)-1].Lost)
	if l.Verified && faulty == 0 {
		below.WriteString("verified: all snapshots have all their chunks\n")
	}
	err := o.Result(asJSON, l, func(o *cli.IO) error { return errors.Join(o.Table(rows...), below.write(o)) })
	return cli.Findings(err, faulty, "%s cannot be restored in full", plural(int64(faulty), "snapshot"))
}

func writeRestored(o *cli.IO, r *backup.Restored, asJSON bool) error {
	err := o.Result(asJSON, r, func(o *cli.IO) error {
		var out text
		outcome := "is restored"
		if r.AlreadyRestored {
			outcome = "was restored before, and nothing is written"
		}
		if !r.Selection.IsZero() {
			outcome += " (" + r.Selection.String() + ")"
		}
		out.snapshot(&r.Summary, outcome)
		out.lostDays(r.Lost)
		out.review(&r.RequestReview)
		return out.write(o)
	})
	findings := r.Failures
	if n := int64(len(r.Problems)); n > 0 {
		findings = append(findings, plural(n, "chunk")+" could not be restored in full")
	}
	return cli.Findings(err, len(findings), "%s", strings.Join(findings, "; "))
}

// review adds the requests, and what to do about them.
func (t *text) review(v *backup.RequestReview) {
	list := func(requests []backup.ReviewedRequest, doubt, heading string) {
		if len(requests) > 0 {
			fmt.Fprintf(t, "\n%s\n", heading)
		}
		for _, r := range requests {
			fmt.Fprintf(t, "  %s of tenant %s (%s), from %s to %s: %s\n",
				r.ID, r.Tenant, r.Status, r.Start, r.End, cli.OneLine(r.Query))
			if r.MissingFrom != "" {
				fmt.Fprintf(t, "    It is gone from snapshot %s.%s\n", r.MissingFrom, doubt)
			}
		}
	}
	const noProof = " It stays, because the lines of the later snapshots do not prove\n" +
		"    that it was cancelled. The backup keeps its lines."
	list(v.Pending, noProof,
		"These delete requests are pending. They hide their lines, and the store may process them\n"+
			"as soon as it starts. To stop one, start the store with deletion_mode: filter-only in\n"+
			"limits_config, and run logstore delete cancel -force ID.")
	list(v.Cancelled, "", "These pending delete requests are not restored, because they were cancelled. Their\n"+
		"lines are visible. Recreate the requests that you still need with logstore delete create.")
	list(v.Later, "", "Only later snapshots have these delete requests, so their lines were restored. Recreate the "+
		"requests\n"+
		"that you still need with logstore delete create.")
	t.WriteString("\nDelete requests that were made after the newest snapshot are not known: create them again.\n")
}
