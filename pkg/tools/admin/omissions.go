package admin

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/retention"
	"logstore/pkg/store/fsck"
	"logstore/pkg/store/memberdir"
)

// A migration and a backup copy what the bucket shows. This file finds the lines that it does not show.

func (b *opened) memberDir() memberdir.Dir {
	return memberdir.Dir{Prefix: b.cfg.Common.PathPrefix, WAL: b.cfg.Ingester.WAL.Dir}
}

// status asks the directory at the configured path about its store, and about lines of the days.
func (b *opened) status(ctx context.Context, evenIfRunning bool) memberdir.Status {
	return b.memberDir().Status(ctx, memberdir.Question{
		Bucket:        b.Bucket,
		Days:          b.days,
		Loki:          memberdir.FindLokiWALs(b.cfg.LokiDirectories()),
		EvenIfRunning: evenIfRunning,
	})
}

// unmounted describes each period of the days that has begun and not expired, and whose directory has nothing of a
// store. A store writes records to the directories of all periods, so such a directory is probably a mount point.
func (b *opened) unmounted(ctx context.Context, s *fsck.Store) (places []string, err error) {
	for i, p := range b.Periods {
		from, through := b.Periods.Bounds(i)
		in := b.Chunks[p.ObjectStore]
		if !in.Filesystem || p.From.After(time.Now()) || !b.days.Touch(model.ChunkRef{From: from, Through: through}) {
			continue
		}
		skipUnreadable, _ := objstore.SkipUnreadable()
		// The listing ends early only at a key of a store, or with an error that the copy meets, too.
		isEmpty := in.Bucket.List(ctx, "", func(o objstore.ObjectInfo) error {
			_, err := in.ParseChunkKey(o.Key)
			if err == nil || strings.HasPrefix(o.Key, p.PathPrefix) || strings.HasPrefix(o.Key, "__logstore__/") {
				return fs.SkipAll
			}
			return nil
		}, skipUnreadable) == nil
		if !isEmpty {
			continue
		}
		policies, sizeHorizon, err := s.Retention(ctx)
		if err != nil {
			return nil, err
		}
		isKept := slices.ContainsFunc(policies, func(policy retention.Policy) bool { return keeps(policy, through) })
		if isKept && through >= sizeHorizon && fsck.Date(schema.Day(through)) >= b.firstKeptDay() {
			places = append(places, fmt.Sprintf("the period from %s, whose %s is empty: mount its directory. If "+
				"it is empty on purpose, restart the store once", p.From.Format(time.DateOnly), in.Bucket.Name()))
		}
	}
	return places, nil
}

// keeps reports whether a policy still keeps any line of a time in milliseconds.
func keeps(policy retention.Policy, at int64) bool {
	all := append(slices.Collect(maps.Values(policy.Tenants)), policy.Defaults)
	return slices.ContainsFunc(all, func(r retention.Rules) bool {
		return r.Longest() == 0 || at >= time.Now().Add(-r.Longest()).UnixMilli()
	})
}
