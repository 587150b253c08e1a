package querier_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/cluster/completeness"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/querier"
)

// failingSource fails a number of calls, then works.
type failingSource struct {
	*enginetest.Queryable
	err    error
	fails  int64
	failed atomic.Int64
}

func (s *failingSource) attempt() error {
	if s.failed.Load() >= s.fails {
		return nil
	}
	s.failed.Add(1)
	return fmt.Errorf("cannot look: %w", s.err)
}

func (s *failingSource) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	if err := s.attempt(); err != nil {
		return nil, err
	}
	return s.Queryable.Select(ctx, sel)
}

func (s *failingSource) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	if err := s.attempt(); err != nil {
		return nil, err
	}
	return s.Queryable.LabelNames(ctx, sel)
}

func (s *failingSource) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	if err := s.attempt(); err != nil {
		return nil, err
	}
	return s.Queryable.Series(ctx, sel)
}

// askAll returns a request of every kind. Each checks that it finds the only line, "x" of app a.
func askAll(t *testing.T, f *front) map[string]func() error {
	ctx, matchers := ofTenant(t), selector(t, `{app="a"}`)
	span := model.Interval{Start: f.now.UnixNano() - 3600*second, End: f.now.UnixNano() + 1}
	return map[string]func() error{
		"lines": func() error {
			res, err := f.q.Query(ctx, params(t, `{app="a"}`, span.Start, span.End).Request())
			if err == nil {
				require.Equal(t, 1, lines(t, res))
			}
			return err
		},
		"labels": func() error {
			names, err := f.q.LabelNames(ctx, querier.LabelRequest{Interval: span})
			if err == nil {
				require.Equal(t, []string{"app"}, names)
			}
			return err
		},
		"series": func() error {
			series, err := f.q.Series(ctx, [][]*labels.Matcher{matchers}, span)
			if err == nil {
				require.Len(t, series, 1)
			}
			return err
		},
		"stats": func() error {
			stats, err := f.q.IndexStats(ctx, matchers, span)
			if err == nil {
				require.EqualValues(t, 1, stats.Entries)
			}
			return err
		},
		"volume": func() error {
			volumes, err := f.q.Volume(ctx, querier.VolumeRequest{Matchers: matchers, Interval: span})
			if err == nil {
				require.EqualValues(t, 1, volumes[0].Total())
			}
			return err
		},
	}
}

// TestWhatIsTriedAgain counts the calls of a source that fails: one if a retry cannot help, otherwise as many as the
// configuration allows.
func TestWhatIsTriedAgain(t *testing.T) {
	gaveUp := fmt.Errorf("%w (%w after 6 attempts)", io.ErrUnexpectedEOF, objstore.ErrGaveUp)
	for _, tc := range []struct {
		err           error
		fails, failed int64
	}{
		{gaveUp, 1000, 1},
		{completeness.ErrIncomplete, 1000, 1},
		{&objstore.RequestError{Status: 403, Code: "AccessDenied"}, 1000, 1},
		{errors.New("a line was cut"), 1000, 1 + int64(querier.DefaultConfig.MaxRetries)},
		{errors.New("a line was cut"), 2, 2},
	} {
		for _, way := range []string{"lines", "labels", "series", "stats", "volume"} {
			synctest.Test(t, func(t *testing.T) {
				src := &failingSource{Queryable: enginetest.New(enginetest.Options{}), err: tc.err, fails: tc.fails}
				f := newFront(t, nil)
				f.use(t, func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) { d.Caches = querier.Caches{} }, src)
				src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: f.now.UnixNano() - 1, Line: "x"})
				err := askAll(t, f)[way]()
				require.Equal(t, tc.failed, src.failed.Load(), "%s: %v", way, tc.err)
				if tc.failed == tc.fails {
					require.NoError(t, err, way)
				} else {
					require.ErrorIs(t, err, tc.err, way)
				}
			})
		}
	}
}
