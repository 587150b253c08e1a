package compactor

import (
	"context"
	"slices"

	"logstore/pkg/compactor/marks"
	"logstore/pkg/format/schema"
)

// emptiedChunks returns the replaced chunks of a tenant of which no line is left. The rest of a chunk would be in a
// chunk of the same stream that overlaps it. The tables say whether there is one, so the result does not depend on
// which pass has replaced the chunk.
func (d *deleteState) emptiedChunks(
	ctx context.Context, tables []*table, tenant string, replaced []marks.Mark,
) ([]marks.Mark, error) {
	byStream := map[schema.SeriesID][]marks.Mark{}
	concerned := map[tableID]bool{}
	for _, m := range replaced {
		byStream[m.Series] = append(byStream[m.Series], m)
		for _, span := range d.periods.DayRanges(m.Name.From, m.Name.Through) {
			concerned[tableID{span.Period, span.Day}] = true
		}
	}

	for _, t := range tables {
		if !concerned[tableID{t.period, t.day}] {
			continue
		}
		err := d.tables.eachReferenced(ctx, t, []string{tenant}, func(left marks.Mark) {
			if chunks := byStream[left.Series]; len(chunks) > 0 {
				byStream[left.Series] = slices.DeleteFunc(chunks, func(m marks.Mark) bool {
					return m.Name.From <= left.Name.Through && left.Name.From <= m.Name.Through
				})
			}
		})
		if err != nil {
			return nil, err
		}
	}

	var emptied []marks.Mark
	for _, chunks := range byStream {
		emptied = append(emptied, chunks...)
	}
	return emptied, nil
}
