package admin

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"

	"logstore/pkg/deletes"
	"logstore/pkg/objstore/home"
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

// requestsOf reads the delete requests of a bucket.
func requestsOf(ctx context.Context, b *opened) (map[string]home.Item, error) {
	state, err := b.buckets.State()
	if err != nil {
		return nil, err
	}
	return state.Deletes.Items(ctx)
}

// copyRequests copies delete requests to another bucket, and prints a note if some are not processed yet.
func copyRequests(
	ctx context.Context, o *cli.IO, requests map[string]home.Item, from, to *opened, write bool,
) (int, error) {
	if pending := deletes.OnlyRequests(requests); pending > 0 {
		o.Notef("%s not carried out yet: the new configuration does it. Do not start the store with the old one any "+
			"more, or migrate again afterwards", plural(int64(pending), "delete request"))
	}
	if !write {
		return 0, nil
	}
	if len(requests) > 0 && from.cfg.Compactor.RetentionEnabled && !to.cfg.Compactor.RetentionEnabled {
		return 0, fmt.Errorf("%s cannot go along, and deleted lines could come back: the new configuration has no "+
			"delete requests; set compactor.retention_enabled",
			plural(int64(len(requests)), "delete request"))
	}
	source, _ := from.buckets.State() // requestsOf has opened it.
	target, err := to.buckets.State()
	if err != nil {
		return 0, err
	}
	copied, err := source.Deletes.Migrate(ctx, requests, target.Deletes, true)
	if err != nil {
		return 0, fmt.Errorf("cannot copy delete requests: %w", err)
	}
	return copied, nil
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
	for _, pair := range [][2]*home.Home{
		{sources.Retention, targets.Retention},
		{sources.SavedQueries, targets.SavedQueries},
		{sources.Rules, targets.Rules},
		{sources.Alerts, targets.Alerts},
	} {
		source, target := pair[0], pair[1]
		if source == nil {
			continue
		}
		items, err := source.Items(ctx)
		n := len(items)
		if err == nil && target != nil {
			n, err = source.Migrate(ctx, items, target, write)
		}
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
