package configtool

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"logstore/internal/blocks"
	"logstore/pkg/config"
	"logstore/pkg/config/bucketset"
	"logstore/pkg/config/componentconfig"
	"logstore/pkg/model/tenant"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/cloud"
	"logstore/pkg/retention"
	"logstore/pkg/store"
)

// ownPrefix begins the keys of the objects that Loki does not have.
const ownPrefix = "__logstore__/"

// lifecycleCheck compares the lifecycle rules of an object store with the objects that a configuration needs there.
type lifecycleCheck struct {
	cfg    *config.Config
	set    *componentconfig.Settings
	use    bucketUse
	where  config.ObjectStore
	bucket objstore.Bucket
	policy retention.Policy
}

// warnings returns a warning for each action of a rule that takes objects away while they are needed.
func (c *lifecycleCheck) warnings(ctx context.Context, timeout time.Duration) (warnings []string) {
	if c.use.rules && c.alsoHasLogs() {
		return nil // The check of the logs' store has covered all state in it.
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	overrides, err := c.cfg.Overrides()
	if err != nil {
		return nil // The preview of the retention reports the error.
	}
	c.policy = c.set.Compactor.Policy(overrides)

	for _, a := range cloud.LifecycleActions(ctx, c.bucket) {
		losses := slices.Concat(c.lostState(&a), c.lostLogs(ctx, &a))
		if len(losses) > 0 {
			warnings = append(warnings, fmt.Sprintf("%s: %s. Limit the rule to the chunks of one tenant, "+
				"with more days than that tenant's retention", describeAction(&a), strings.Join(losses, "; ")))
		}
	}
	return warnings
}

// alsoHasLogs reports whether a period keeps its chunks in the same bucket and under the same prefix.
func (c *lifecycleCheck) alsoHasLogs() bool {
	for i := range c.set.Periods {
		logs, err := c.cfg.ObjectStore(c.set.Periods[i].ObjectStore)
		if err == nil && logs.SameBucket(c.where) && logs.Prefix == c.where.Prefix {
			return true
		}
	}
	return false
}

func describeAction(a *cloud.LifecycleAction) string {
	rule, effect, when := "a lifecycle rule", "removes objects", "after "+blocks.FormatDuration(a.Age)
	if a.Rule != "" {
		rule = "the lifecycle rule " + strconv.Quote(a.Rule)
	}
	if a.Archive != "" {
		effect = "moves objects to " + a.Archive + ", where they cannot be read,"
	}
	if !a.Date.IsZero() {
		when = "from " + a.Date.Format(time.DateOnly) + " on"
	}
	return fmt.Sprintf("%s of %s %s %s", rule, a.Bucket, effect, when)
}

// overlaps reports whether some key begins with both prefixes.
func overlaps(a, b string) bool { return strings.HasPrefix(a, b) || strings.HasPrefix(b, a) }

// lostState describes the state that an action takes. State is needed at any age.
func (c *lifecycleCheck) lostState(a *cloud.LifecycleAction) []string {
	prefixes := bucketset.StateListings(c.cfg, c.where)
	if len(prefixes) > 0 {
		// The store's other records are kept beside its state.
		prefixes = slices.DeleteFunc(prefixes, func(p string) bool { return strings.HasPrefix(p, ownPrefix) })
		prefixes = append(prefixes, ownPrefix)
	}
	if c.cfg.Compactor.RetentionEnabled && c.use.name == c.cfg.Compactor.DeleteRequestStore {
		prefixes = append(prefixes, c.cfg.Compactor.DeleteRequestStoreKeyPrefix+"delete_requests/")
	}
	prefixes = slices.DeleteFunc(prefixes, func(p string) bool { return !overlaps(p, a.Prefix) })
	if len(prefixes) == 0 || strings.HasPrefix(a.Prefix, objstore.QuarantinePrefix) {
		return nil
	}
	slices.Sort(prefixes)
	return []string{"the store needs its state in " + strings.Join(prefixes, ", ") + " at any age"}
}

// lostLogs describes the index files and chunks that an action takes before the retention does.
func (c *lifecycleCheck) lostLogs(ctx context.Context, a *cloud.LifecycleAction) (losses []string) {
	add := func(objects string, period int, kept time.Duration) {
		periodExpired := kept > 0 && period+1 < len(c.set.Periods) && time.Since(c.set.Periods[period+1].From) > kept
		if periodExpired || kept > 0 && a.Age >= kept {
			return
		}
		loss := "the retention keeps " + objects + " forever"
		if kept > 0 {
			loss = "the retention keeps " + objects + " for " + blocks.FormatDuration(kept)
		}
		if !slices.Contains(losses, loss) {
			losses = append(losses, loss)
		}
	}

	for i, indexStore := range componentconfig.IndexStores(c.cfg) {
		p := &c.set.Periods[i]
		if indexStore == c.use.name && overlaps(p.PathPrefix+p.IndexPrefix, a.Prefix) {
			kept, _ := c.longestRetention("")
			add("index files", i, kept)
		}
		if p.ObjectStore != c.use.name {
			continue
		}
		if kept, ok := c.longestRetention(a.Prefix); ok && c.mayHaveChunks(ctx, a.Prefix) {
			add("chunks", i, kept)
		}
	}
	return losses
}

// longestRetention returns the longest retention of the tenants whose chunks may begin with a prefix; 0 is for ever.
// ok is false if there is no such tenant.
func (c *lifecycleCheck) longestRetention(prefix string) (kept time.Duration, ok bool) {
	tenants := []string{tenant.Default}
	if c.cfg.AuthEnabled {
		// Any name may be a tenant's. A name that no tenant can have stands for all tenants without overrides.
		name, _, whole := strings.Cut(prefix, "/")
		if !whole {
			name += "?"
		}
		tenants = append(slices.Collect(maps.Keys(c.policy.Tenants)), name)
	}
	var periods []time.Duration
	for _, id := range tenants {
		if overlaps(id+"/", prefix) {
			periods = append(periods, c.policy.For(id).Longest())
		}
	}
	if len(periods) == 0 || slices.Contains(periods, 0) {
		return 0, len(periods) > 0
	}
	return slices.Max(periods), true
}

// mayHaveChunks reports whether a prefix may be that of a tenant, and not that of the store's other objects or of
// another program. A prefix without objects may be a future tenant's.
func (c *lifecycleCheck) mayHaveChunks(ctx context.Context, prefix string) bool {
	if !strings.Contains(prefix, "/") {
		return true
	}
	others := []string{ownPrefix, "logstore/", "rules/", "ruler-state/"}
	for i := range c.set.Periods {
		others = append(others, c.set.Periods[i].PathPrefix)
	}
	if slices.ContainsFunc(others, func(other string) bool { return other != "" && strings.HasPrefix(prefix, other) }) {
		return false
	}

	errForeign := errors.New("the first object found under this prefix of the bucket is not a chunk")
	err := c.bucket.List(ctx, prefix, func(o objstore.ObjectInfo) error {
		if _, err := (store.ObjectStore{ChunkDelimiter: c.where.ChunkDelimiter()}).ParseChunkKey(o.Key); err != nil {
			return errForeign
		}
		return errListedEnough
	})
	return !errors.Is(err, errForeign)
}
