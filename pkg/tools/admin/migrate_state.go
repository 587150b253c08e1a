package admin

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"

	"logstore/pkg/tools/cli"
)

// copiedState has the number of objects of each kind of state that migrate copies.
type copiedState map[string]int

// stateNouns name one object of each kind of state.
var stateNouns = map[string]string{
	"retention":     "retention record",
	"saved-queries": "saved query",
	"rules":         "rule group",
	"alerts":        "alert state record",
}

// copyState copies all state apart from the delete requests. Without write it only counts.
func copyState(ctx context.Context, o *cli.IO, from, to *opened, write bool) (copiedState, error) {
	sources, err := from.buckets.State()
	if err != nil {
		return nil, err
	}
	targets, err := to.buckets.State()
	if err != nil {
		return nil, err
	}
	copied := copiedState{}
	for i, source := range sources.Mirrors() {
		target := targets.Mirrors()[i]
		if source == nil {
			continue
		}
		n, err := source.CopyTo(ctx, target, write)
		switch {
		case err != nil:
			return copied, fmt.Errorf("cannot copy the state of the store: %w", err)
		case n == 0:
		case target == nil && write:
			o.Notef("%s left behind: the new configuration only reads rules from files. Set ruler.storage.type to "+
				"filesystem or to a bucket, and migrate again", plural(int64(n), stateNouns[source.Kind()]))
		default:
			copied[source.Kind()] = n
		}
	}
	noteRuleFiles(ctx, o, from, to)
	return copied, nil
}

// noteRuleFiles prints a note if the old configuration has rule files that the new one does not read.
func noteRuleFiles(ctx context.Context, o *cli.IO, from, to *opened) {
	before, _, _ := from.cfg.RulerStore() // Both configurations are valid.
	after, _, _ := to.cfg.RulerStore()
	if _, err := os.Stat(before.Directory); before.SameBucket(after) || !before.Shared() && err != nil {
		return
	}
	store, err := from.buckets.RuleStore(!from.cfg.AuthEnabled)
	if err != nil {
		o.Notef("cannot look for rule files: %v", err)
		return
	}
	if files := store.Files(ctx); len(files) > 0 {
		o.Notef("%s not copied, such as %s: put rule files where the new configuration reads them",
			plural(int64(len(files)), "rule file"), files[0])
	}
}

// describe adds a line for each kind of state.
func (c copiedState) describe(out *text, written bool) {
	did := "to copy"
	if written {
		did = "copied"
	}
	for _, kind := range slices.Sorted(maps.Keys(c)) {
		out.count(int64(c[kind]), stateNouns[kind], did)
	}
}
