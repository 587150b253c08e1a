package compactor

import (
	"context"
	"slices"

	"logstore/pkg/format/schema"
)

// emptiedChunks returns the replaced chunks of a tenant of which no line is left. The rest of a chunk would be in a
// chunk of the same stream that overlaps it. The tables say whether there is one, so the result does not depend on
// which pass has replaced the chunk.
func (c *Compactor) emptiedChunks(
	ctx context.Context, tenant string, replaced []mark, tables []*table,
) ([]mark, error) {
	byStream := map[schema.SeriesID][]mark{}
	concerned := map[tableID]bool{}
	for _, m := range replaced {
		byStream[m.series] = append(byStream[m.series], m)
		for _, span := range c.periods.DayRanges(m.name.From, m.name.Through) {
			concerned[tableID{span.Period, span.Day}] = true
		}
	}

	for _, t := range tables {
		if !concerned[tableID{t.period, t.day}] {
			continue
		}
		err := c.eachReferenced(ctx, t, []string{tenant}, func(left mark) {
			if marks := byStream[left.series]; len(marks) > 0 {
				byStream[left.series] = slices.DeleteFunc(marks, func(m mark) bool {
					return m.name.From <= left.name.Through && left.name.From <= m.name.Through
				})
			}
		})
		if err != nil {
			return nil, err
		}
	}

	var emptied []mark
	for _, marks := range byStream {
		emptied = append(emptied, marks...)
	}
	return emptied, nil
}
