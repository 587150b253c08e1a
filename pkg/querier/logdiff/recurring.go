package logdiff

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"logstore/pkg/logql/engine"
	sampler "logstore/pkg/logql/sample"
	"logstore/pkg/logql/searchexpr"
)

const (
	// maxEarlier limits the lines that one search for recurring patterns reads.
	maxEarlier = 11_000
	// maxSearched limits the patterns, other than warnings and errors, that are searched for.
	maxSearched = 20
	// maxUnsplit is the longest range that is searched in one run. Each split would wait for the bucket again.
	maxUnsplit = 6 * time.Hour
)

// findRecurring marks the rare new patterns that also occurred in the hours before both time ranges, or in the lines of
// the other time range that the sample missed. A line that comes now and then is no change.
func (t *table) findRecurring(ctx context.Context, q *sampler.Source, sampled bool) error {
	var wrong bool
	var filters, queries []string
	for _, s := range t.order {
		for _, p := range s.patterns {
			switch {
			case len(p.lines) >= 2*minLines || t.tally(p.lines).other > 0:
			case isWrong(p.level):
				wrong = true
			case p.event != nil && len(queries) < maxSearched:
				queries = append(queries, t.selected(s)+p.event.stages())
			case p.event == nil && len(filters) < maxSearched:
				filters = append(filters, strconv.Quote(p.message.Words()))
			default:
				p.recurring = sampled // The sample alone does not show that the pattern is new.
			}
		}
	}
	if wrong {
		queries = append(queries, fmt.Sprintf("%s | %s=~%q", t.req.Query, levelLabel, wrongLevels))
	}
	if len(filters) > 0 {
		queries = append(queries, t.req.Query+" |> "+strings.Join(filters, " or "))
	}
	end, length := min(t.req.Now.Start, t.req.Other.Start), t.req.Now.length()
	spans := []TimeRange{{end - min(6*length, max(length, int64(6*time.Hour))), end}}
	if sampled {
		spans = append(spans, t.req.Other)
	}
	for _, query := range queries {
		for _, span := range spans {
			p := engine.LogRequest{
				Query:      engine.Query{Text: query, Start: span.Start, End: span.End},
				Limit:      maxEarlier,
				Categorize: true,
			}
			p.Unsplit = span.length() <= int64(maxUnsplit)
			res, err := q.Query(ctx, p)
			// Other errors are ignored: the earlier time may be beyond the tenant's limits.
			if err != nil && ctx.Err() != nil {
				return err
			}
			streams, _ := res.Value.(engine.Streams)
			t.markRecurring(streams)
		}
	}
	return nil
}

// markRecurring marks the rare patterns that some earlier lines have.
func (t *table) markRecurring(streams engine.Streams) {
	for i := range streams {
		name := searchexpr.ServiceOf(streams[i].Labels)
		s := t.services[name]
		for j := 0; s != nil && j < len(streams[i].Entries); j++ {
			e := t.parse(streams[i].Labels, &streams[i].Entries[j])
			if p, _ := s.patternOf(&e, false); p != nil && len(p.lines) < 2*minLines {
				p.recurring = true
			}
		}
	}
}
