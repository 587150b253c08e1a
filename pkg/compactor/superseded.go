package compactor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper"
)

// supersededFiles removes the index files that manifests supersede, and then the manifests. Its state is in the bucket.
type supersededFiles struct {
	cfg     *Config
	buckets indexBuckets
	next    *nextPass
	logger  *slog.Logger
	metrics *metrics
	status  *status
	now     func() time.Time
}

// removeDue removes the superseded index files that are due. It takes the manifests that it removes out of all.
func (s *supersededFiles) removeDue(ctx context.Context, term *leader.Term, all bucketManifests) error {
	pending := 0
	var errs []error
	for _, b := range s.buckets.all() {
		left, err := s.removeFrom(ctx, term, b, all[b])
		all[b], errs = left, append(errs, err)
		s.next.wakeFor(left, s.cfg.Staleness, s.now())
		for _, m := range left {
			if m.Removed == 0 {
				pending += len(m.Superseded)
			}
		}
	}
	s.status.update(func(status *Status) { status.Pending = pending })
	return errors.Join(errs...)
}

// removeFrom removes the files that are due, and later, when no reader can have them in a listing any more, their
// manifests. It returns the remaining manifests. The files are removed only if those that replace them exist: a bucket
// that was restored from a backup may lack them. The short forms of all files that are gone are removed last.
func (s *supersededFiles) removeFrom(
	ctx context.Context, term *leader.Term, b objstore.Bucket, all manifests,
) (manifests, error) {
	var left manifests
	var errs []error
	for _, m := range all {
		done := false
		due := !left.holdBack(m) && m.isDue(s.cfg.Staleness, s.now())
		if m.unread == nil && (due || m.isRevoked(term)) {
			var err error
			done, err = s.apply(ctx, term, b, m, all)
			errs = append(errs, err) // A failure does not stop the others.
		}
		if !done {
			left = append(left, m)
		}
	}
	for i := range s.buckets.periods {
		if s.buckets.of(i) == b {
			errs = append(errs, shipper.RemoveStrayShortForms(ctx, b, &s.buckets.periods[i]))
		}
	}
	return left, errors.Join(errs...)
}

// apply removes the superseded files of a manifest that is due, or the manifest. It reports whether the manifest was
// removed.
func (s *supersededFiles) apply(
	ctx context.Context, term *leader.Term, b objstore.Bucket, m *manifest, all manifests,
) (gone bool, err error) {
	if err := errors.Join(ctx.Err(), term.CheckHeld()); err != nil {
		return false, err
	}
	remove := m.Removed > 0 || m.isRevoked(term)
	if !remove {
		missing, err := missingFile(ctx, b, m, all)
		if err != nil {
			return false, err
		}
		if missing != "" {
			s.logger.Error("compacted index file missing, merging its sources again", "key", missing,
				"table", m.Table)
			remove = true
		}
	}
	if remove {
		if err := b.Delete(ctx, m.key); err != nil {
			return false, fmt.Errorf("cannot remove the compactor's record of replaced index files: %w", err)
		}
		return true, nil
	}
	if err := s.removeFiles(ctx, term, b, m); err != nil {
		return false, err
	}
	m.Removed = s.now().UnixMilli()
	return false, m.write(ctx, b)
}

func (s *supersededFiles) removeFiles(ctx context.Context, term *leader.Term, b objstore.Bucket, m *manifest) error {
	err := objstore.EachKey(ctx, m.Superseded, func(ctx context.Context, key string) error {
		if err := term.CheckHeld(); err != nil {
			return err
		}
		if err := b.Delete(ctx, key); err != nil {
			return fmt.Errorf("cannot remove a superseded index file: %w", err)
		}
		s.metrics.filesRemoved.Inc()
		return pointFileRemoved.Hit()
	})
	if err != nil {
		return err
	}
	s.logger.Info("superseded index files deleted", "table", m.Table, "files", len(m.Superseded),
		"after", time.Duration(s.now().UnixMilli()-m.Created)*time.Millisecond)
	return nil
}

// missingFile returns a published file of the manifest whose rows are not in the bucket. A file that a later manifest
// supersedes may be gone, unless that manifest lacks a file, too.
func missingFile(ctx context.Context, b objstore.Bucket, m *manifest, all manifests) (string, error) {
	gone, err := objstore.Absent(ctx, b, m.Published)
	if err != nil {
		return "", err
	}
	others := slices.DeleteFunc(slices.Clone(all), func(other *manifest) bool { return other == m })
	complete := map[*manifest]bool{}
	for _, key := range gone {
		i := slices.IndexFunc(others, func(other *manifest) bool { return slices.Contains(other.Superseded, key) })
		if i < 0 {
			return key, nil
		}
		if later := others[i]; !complete[later] {
			if key, err := missingFile(ctx, b, later, others); key != "" || err != nil {
				return key, err
			}
			complete[later] = true
		}
	}
	return "", nil
}

// repairManifests quarantines the damaged manifests whose tables were rewritten or do not exist.
func (s *supersededFiles) repairManifests(ctx context.Context, all bucketManifests, tables []*table) error {
	var errs []error
	for b, ms := range all {
		for _, m := range ms {
			isItsTable := func(t *table) bool { return t.bucket == b && m.concerns(t.p, t.name) }
			switch {
			case m.unread == nil:
			case !isDamaged(m.unread):
				errs = append(errs, m.unread)
			case m.repaired || !slices.ContainsFunc(tables, isItsTable):
				errs = append(errs, quarantine(ctx, s.logger, b, m.key, m.unread))
			}
		}
	}
	return errors.Join(errs...)
}

// isRevoked reports whether a manifest publishes a revoked file. That takes two leaders at the same time, such as two
// processes with one ID. The manifest is void then, and the files that it supersedes still count.
func (m *manifest) isRevoked(term *leader.Term) bool {
	return slices.ContainsFunc(m.Published, func(key string) bool { return term.Revoked[key] })
}
