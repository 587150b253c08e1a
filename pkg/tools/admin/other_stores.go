package admin

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"logstore/pkg/shipper"
	"logstore/pkg/store"
	"logstore/pkg/store/fsck"
	"logstore/pkg/tools/migrate"
)

// A configuration may lack a period, and with it an object store. So a verification looks into the stores that the file
// names, and believes the bucket if that records older days or other stores.

// withoutStore is the way past an object store that is no part of the source. Without -write, the copy of the file
// cannot change the destination.
const withoutStore = "remove its settings from a copy of the file, and run -verify on that copy without -write"

// uses reports whether a period has its chunks in the object store with a name.
func (b *opened) uses(name string) bool {
	for _, in := range b.Chunks {
		if in.Bucket.Name() == name {
			return true
		}
	}
	return false
}

// otherStores opens the object stores that the file names, and that neither its periods nor those of to use.
func (b *opened) otherStores(to *opened) (others []store.ObjectStore, failed []fsck.Examined) {
	for _, name := range b.cfg.ObjectStoreNames() {
		if b.cfg.IsDefaultDirectory(name) {
			continue
		}
		switch in, err := b.buckets.ChunksIn(name); {
		case err != nil:
			failed = append(failed, fsck.Examined{Store: b.cfg.BlockOf(name), Err: err})
		case !b.uses(in.Bucket.Name()) && !to.uses(in.Bucket.Name()):
			others = append(others, in)
		}
	}
	return others, failed
}

// unexamined describes each place that may have lines of the source, and that the audit has not seen.
func (b *opened) unexamined(
	ctx context.Context, deps migrate.Deps, to *opened, stores []fsck.Examined,
) ([]string, error) {
	s := deps.From
	places, err := b.unmounted(ctx, s)
	if err != nil {
		return nil, err
	}
	var oldest string
	hasOtherStore := false
	for _, e := range stores {
		if e.Err != nil {
			places = append(places, fmt.Sprintf("%s, which no period uses: %v. Make it readable. If it never had "+
				"logs of this store, %s", e.Store, e.Err, withoutStore))
		}
		if e.Oldest != "" {
			hasOtherStore = hasOtherStore || oldest != ""
			oldest = min(cmp.Or(oldest, e.Oldest), e.Oldest)
		}
	}

	uploaded, err := shipper.RecentlyUploadedDays(ctx, b.NewestIndex())
	if err != nil {
		return nil, err
	}
	if _, err := s.ID(ctx); err != nil {
		return nil, err
	}
	// The state moves to the object store of each new period. A store without chunks may be an empty mount point,
	// unless it has a record of that move.
	state := s.Home(fsck.RetentionKind)
	for _, in := range slices.Concat(slices.Collect(maps.Values(b.Chunks)), deps.Others) {
		hasOtherStore = hasOtherStore || state.IsNamedBy(ctx, in.Bucket)
	}
	// The first period may have been edited, so the days in doubt end only with the oldest chunk.
	lacksFormerStore := state.View().Epoch > 0 && !hasOtherStore && fsck.Date(max(b.days.From, 0)) < oldest
	first := b.Periods[0].From.UTC().Format(time.DateOnly)
	oldest = cmp.Or(oldest, first)
	isEarlier := func(day int64) bool { return b.days.Contains(day) && fsck.Date(day) < min(first, oldest) }
	if lacksFormerStore || slices.ContainsFunc(uploaded, isEarlier) {
		places = append(places, fmt.Sprintf("the days before %[1]s. The bucket records that the store has used "+
			"another object store. Add its period to -config.file, or mount its directory. If those days are not "+
			"needed, pass -from=%[1]s", oldest))
	}

	strays := fsck.Report{ByKind: map[fsck.Kind]int{}}
	err = b.reportStrays(ctx, &strays)
	for _, p := range strays.Problems {
		if !to.uses(p.Key) {
			places = append(places, p.Detail)
		}
	}
	return places, err
}
