package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"logstore/pkg/ruler"
	"logstore/pkg/store/fsck"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/migrate"
)

// migrated returns the output of a migration.
func migrated(r *migrate.Result, cfg migrate.Config) *rebuilt {
	out := &rebuilt{
		Indexed:     r.Indexed,
		Written:     cfg.Write,
		Withdrawn:   r.Withdrawn,
		State:       map[string]int{},
		Plan:        &r.Plan,
		Differences: r.Differences,
		LeftBehind:  r.LeftBehind,
		Expired:     r.Expired,
		Examined:    slices.DeleteFunc(slices.Clone(r.Examined), func(e fsck.Examined) bool { return e.Err != nil }),
		Trial:       r.IsTrial,
	}
	for _, s := range r.Plan.State {
		switch {
		case s.Action != migrate.Copy || len(s.Items) == 0:
		case s.Kind != fsck.DeletesKind:
			out.State[s.Kind] = len(s.Items)
		case cfg.Write:
			out.DeleteRequests = len(s.Items)
		}
	}
	return out
}

// unaccounted returns the number of chunks that fail a verification, because they are left behind. Unless the source is
// known to run, a new chunk may be the last one before a crash.
func (r *rebuilt) unaccounted() int {
	chunks, tooNew := r.LeftBehind.count()
	if r.Trial {
		return chunks - tooNew
	}
	return chunks
}

// coverage adds the stores and days that a verification has examined, and those that it has not.
func (t *text) coverage(r *rebuilt) {
	t.count(int64(r.Expired), "unindexed chunk", "left behind as expired, or as another store's")
	for _, e := range r.Examined {
		if e.From == "" {
			fmt.Fprintf(t, "examined: %s, which has no chunks of the selected days\n", e.Store)
		} else {
			fmt.Fprintf(t, "examined: %s, with chunks of %s to %s\n", e.Store, e.From, e.Through)
		}
	}
	for _, place := range r.Unexamined {
		fmt.Fprintf(t, "not examined: %s\n", place)
	}
}

// plan adds the decisions of a migration. Only a dry run shows those about each day.
func (t *text) plan(p *migrate.Plan, isWritten bool) {
	copied, removed, leftOut := "copied", "removed", "left out"
	if !isWritten {
		copied, removed, leftOut = "to copy", "to remove", "to leave out"
		for _, day := range p.Days {
			actions := append(actionsOf(day.Source, ""), actionsOf(day.Destination, " of the new store")...)
			fmt.Fprintf(t, "plan for %s of %s: %s\n", day.Day, day.Tenant, strings.Join(actions, ", "))
		}
	}
	lines := func(m migrate.Matches, rest string) {
		t.count(int64(m.Lines), "line", rest+namesOf(fsck.DeletesKind, m.Requests))
	}
	lines(p.LeftOut, leftOut+" that the new store has deleted by request")
	if p.LeftOut.Lines > 0 {
		t.WriteString("-copy-deleted copies them, unless the old store has the same request\n")
	}
	lines(p.Matching, copied+" despite a processed delete request of the new store")
	lines(p.Endangered, copied+" that a pending delete request of the new store will delete")
	lines(p.Exposed, copied+" without the pending delete request that hides them in the snapshot")
	t.count(int64(p.Removed), "line", removed+" from the new store, which the old one has deleted by request")

	for _, s := range p.State {
		items := func(keys []string, rest string) {
			// A store makes its own retention record and alert state.
			if s.Kind != fsck.RetentionKind && s.Kind != fsck.AlertsKind {
				t.count(int64(len(keys)), stateNouns[s.Kind], rest+namesOf(s.Kind, keys))
			}
		}
		switch s.Reason {
		case migrate.NewerState:
			items(s.Items, "of the snapshot left out, because the new store is in use; -take-state copies them")
		case migrate.NoHome:
			items(s.Items, "left behind, because the new configuration only reads rules from files; set "+
				"ruler.storage.type to filesystem or to a bucket, and migrate again")
		case migrate.DeletesDisabled:
			t.WriteString("-write would be refused, because the delete requests need compactor.retention_enabled\n")
		default:
			t.count(int64(len(s.Items)), stateNouns[s.Kind], copied)
			items(s.Removed, removed+" from the new store, as from the old one")
			items(s.Conflicts, "left out because the new store has another version; -take-state replaces it")
		}
	}
}

// findingsOf returns err, or else the error for copied lines that a pending request threatens or no longer hides.
func findingsOf(err error, p *migrate.Plan) error {
	err = cli.Findings(err, p.Endangered.Lines, "the new store hides %s from the old store, and will delete them: to "+
		"keep them, run logstore delete cancel there for %s", plural(int64(p.Endangered.Lines), "line"),
		strings.Join(p.Endangered.Requests, ", "))
	return cli.Findings(err, p.Exposed.Lines, "the new store shows %s that a delete request hid in the snapshot: "+
		"unless you cancelled that request, create it again, or run this command with -take-state",
		plural(int64(p.Exposed.Lines), "line"))
}

// actionsOf describes counts of chunks.
func actionsOf(counts map[migrate.Action]int, whose string) (actions []string) {
	for _, action := range []migrate.Action{migrate.Copy, migrate.Keep, migrate.Clean, migrate.Drop} {
		if n := int64(counts[action]); n > 0 {
			actions = append(actions, fmt.Sprintf("%s %s%s", action, plural(n, "chunk"), whose))
		}
	}
	return actions
}

// namesOf lists the first items of a kind, if people know them by their keys.
func namesOf(kind string, keys []string) string {
	const most = 10
	var names []string
	for _, key := range keys[:min(len(keys), most)] {
		switch kind {
		case fsck.DeletesKind:
			names = append(names, key)
		case fsck.RulesKind:
			names = append(names, cli.OneLine(ruler.GroupName(key)))
		default:
			return ""
		}
	}
	if len(keys) > most {
		names = append(names, "...")
	}
	return ": " + strings.Join(names, ", ")
}

// noteRuleFiles prints a note if the old configuration has rule files that the new one does not read.
func noteRuleFiles(ctx context.Context, o *cli.IO, from, to *opened) {
	before, _, _ := from.cfg.RulerStore() // Both configurations are valid.
	after, _, _ := to.cfg.RulerStore()
	if before.SameBucket(after) {
		return
	}
	if files, err := ruleFiles(ctx, from); err != nil {
		o.Notef("cannot look for rule files: %v", err)
	} else if len(files) > 0 {
		o.Notef("%s not copied, such as %s: put rule files where the new configuration reads them",
			plural(int64(len(files)), "rule file"), files[0])
	}
}
