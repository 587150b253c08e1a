package services

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/model"
	"logstore/pkg/model/warn"
	"logstore/pkg/querier"
)

// findStopped finds the services that have lines in the day before the range, but none in it, by the index alone.
// It returns the time of their last lines, rounded up.
func (r *reader) findStopped(ctx context.Context, names []string) map[string]time.Time {
	const step = 5 * time.Minute
	if len(names) >= MaxServices {
		return nil // A service that is not listed may well have lines.
	}
	active := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return Total(r.byName[name].Lines) == 0 })
	day := model.Interval{Start: r.Range.Start - int64(24*time.Hour), End: r.Range.Start}
	volumes, err := r.querier.Volume(ctx, querier.VolumeRequest{
		Matchers:     append(r.matchers(".+"), labels.MustNewMatcher(labels.MatchNotRegexp, r.label, anyOf(active))),
		Interval:     day,
		Step:         int64(step),
		Limit:        MaxServices - len(active),
		TargetLabels: []string{r.label},
	})
	// A tenant's limits may allow the range, but not a day.
	if err != nil && !errors.Is(err, querier.ErrLimit) {
		querier.Warn(ctx, warn.Remark, "Failed to load the services that have stopped: %s", err)
	}

	stopped := map[string]time.Time{}
	first := model.Covering(day.Start, day.Start, step)
	for _, v := range volumes {
		for i, bytes := range v.Bytes {
			if bytes > 0 {
				stopped[v.Labels.Get(r.label)] = time.Unix(0, min(day.End, first.End+int64(i)*int64(step))).UTC()
			}
		}
	}
	return stopped
}
