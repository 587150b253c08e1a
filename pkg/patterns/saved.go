package patterns

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/atomicfile"
	"logstore/pkg/deletes"
	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/model/tenant"
)

// load reads the saved patterns, except for those of streams with delete requests.
func (s *Service) load() {
	file, err := os.Open(s.cfg.File)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}

	var streams []savedStream
	if err == nil {
		streams, err = decodeSaved(file)
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		to, failed := atomicfile.Quarantine(s.cfg.File)
		s.deps.Logger.Warn("cannot restore patterns", "quarantine", to, "err", errors.Join(err, failed))
	}

	kept := slices.DeleteFunc(streams, func(stream savedStream) bool {
		first, last := stream.bounds()
		return s.deps.Deletes != nil && s.deps.Deletes.KnownFilters(stream.Tenant).Touch(stream.Labels, first, last)
	})
	if len(kept) < len(streams) || len(kept) == 0 {
		s.removeFile()
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.saved = kept
}

// expire drops the streams whose counts are older than Config.Keep, and the file with the last stream.
func (s *Service) expire() {
	oldest := time.Now().Add(-s.cfg.Keep).UnixNano()
	dropped, left := s.drop(func(stream savedStream) bool {
		_, last := stream.bounds()
		return last < oldest
	})
	if dropped > 0 && left == 0 {
		s.removeFile()
	}
}

// Forget drops the saved patterns of the streams that a new delete request affects. It also removes the file, which may
// have text of the deleted lines. s may be nil.
func (s *Service) Forget(f *deletes.Filter) {
	if s == nil {
		return
	}

	dropped, _ := s.drop(func(stream savedStream) bool {
		first, last := stream.bounds()
		return stream.Tenant == f.Part.Tenant && f.MatchStream(stream.Labels) && first <= f.Last && last >= f.First
	})
	if dropped > 0 {
		s.removeFile()
	}
}

func (s *Service) drop(unwanted func(savedStream) bool) (dropped, left int) {
	s.mu.Lock()
	defer s.mu.Unlock()

	before := len(s.saved)
	s.saved = slices.DeleteFunc(s.saved, unwanted)
	return before - len(s.saved), len(s.saved)
}

func (s *Service) removeFile() {
	if err := os.Remove(s.cfg.File); err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.deps.Logger.Warn("cannot remove saved patterns", "err", err)
	}
}

// Saved returns the saved patterns of this member for the tenants of the context. It implements Ingested.
func (s *Service) Saved(ctx context.Context, matchers []*labels.Matcher, from, to, step int64) ([]Pattern, error) {
	ids, err := tenant.IDs(ctx)
	if err != nil {
		return nil, err
	}

	s.mu.Lock()
	streams := slices.Clone(s.saved)
	s.mu.Unlock()

	var found []Pattern
	for _, stream := range streams {
		refuses := func(m *labels.Matcher) bool { return !m.Matches(stream.Labels.Get(m.Name)) }
		allowed := slices.Contains(ids, stream.Tenant) && labelpolicy.From(ctx).Allows(stream.Tenant, stream.Labels)
		if !allowed || slices.ContainsFunc(matchers, refuses) {
			continue
		}

		retained := max(from, s.deps.Horizon(stream.Tenant))
		for i := range stream.Templates {
			if p := stream.Templates[i].pattern(retained, to, step); len(p.Samples) > 0 {
				found = append(found, p)
			}
		}
	}
	return found, nil
}
