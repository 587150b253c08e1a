package compactor

import (
	"context"
	"slices"

	"logstore/pkg/objstore"
)

// withWork returns the jobs whose tables may need work, and makes them the backlog. It lists the files of all tables of
// a period together, so a table that needs nothing costs no request of its own. The jobs list their tables again.
func (c *tableCompactor) withWork(ctx context.Context, jobs []*tableJob) []*tableJob {
	idle := map[*tableJob]bool{}
	for period := range c.buckets.periods {
		var prefixes []string
		for _, j := range jobs {
			if j.t.period == period {
				prefixes = append(prefixes, j.t.prefix())
			}
		}
		listed, err := objstore.ListDirectories(ctx, c.buckets.of(period), prefixes)
		if err != nil {
			continue // Each job reports the error of its own listing.
		}
		for _, j := range jobs {
			if t := j.t; t.period == period {
				t.take(listed[t.prefix()], j.manifests)
				idle[j] = len(t.late) == 0 && len(j.manifests.unread(t.p, t.name)) == 0 && !j.needs().any()
			}
		}
	}
	jobs = slices.DeleteFunc(jobs, func(j *tableJob) bool { return idle[j] })
	waiting := make([]string, len(jobs))
	for i, j := range jobs {
		waiting[i] = j.t.prefix()
	}
	c.backlog.Set(waiting...)
	return jobs
}
