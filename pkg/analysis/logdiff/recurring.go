package logdiff

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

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
	// A line is routine if it has never paused for more than routinePause in the routineTime before. The pause allows
	// for a quarter-hourly job that is late. A shorter time would make a routine of a busy hour of releases.
	routinePause = int64(16 * time.Minute)
	routineTime  = int64(75 * time.Minute)
	// maxRoutineSearches limits the queries of one comparison. Further events are listed unchecked.
	maxRoutineSearches = 50
)

// findRecurring marks the rare new patterns that also occurred in the hours before both time ranges, or in the lines of
// the other time range that the sample missed. A line that comes now and then is no change.
func (t *table) findRecurring(sampled bool) {
	var wrong, hidden bool
	var filters, queries []string
	for _, s := range t.order {
		for _, p := range s.patterns {
			switch {
			case len(p.lines) >= 2*minLines || t.tally(p.lines).other > 0:
			case isWrong(p.level):
				wrong, hidden = true, hidden || s.hidesErrors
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
	if hidden {
		queries = append(queries, sampler.HiddenErrors(t.req.Expr).String())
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
			t.markRecurring(t.search(query, span))
		}
	}
}

// searchLines returns the lines of a query. It ignores errors: an earlier time may be beyond the tenant's limits.
func searchLines(ctx context.Context, q *sampler.Source, query string, span TimeRange) engine.Streams {
	p := engine.LogRequest{
		Query:      engine.Query{Text: query, Start: span.Start, End: span.End},
		Limit:      maxEarlier,
		Categorize: true,
	}
	p.Unsplit = span.length() <= int64(maxUnsplit)
	res, _ := q.Query(ctx, p)
	streams, _ := res.Value.(engine.Streams)
	return streams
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

// isRoutine reports whether the line of an event recurs so often that it precedes almost any moment. The compared
// ranges may be too short to show that, so it searches the time before the event.
func (t *table) isRoutine(e *Event) bool {
	if e.pattern == nil || t.routineSearches >= maxRoutineSearches {
		return false
	}
	t.routineSearches++
	query := t.selected(t.services[e.Service]) + " |> " + strconv.Quote(e.pattern.message.Words())
	var entries []engine.LogEntry
	for _, stream := range t.search(query, TimeRange{e.at - routineTime, e.at + 1}) {
		entries = append(entries, stream.Entries...)
	}
	own := slices.IndexFunc(entries, func(l engine.LogEntry) bool { return l.Timestamp == e.at })
	if own < 0 {
		return false
	}
	// Whole lines are compared, because jobs may share a message and differ in a field.
	words := constantWords(entries[own].Line)
	times := []int64{e.at - routineTime}
	for _, l := range entries {
		if slices.Equal(words, constantWords(l.Line)) {
			times = append(times, l.Timestamp)
		}
	}
	slices.Sort(times)
	for i := 1; i < len(times); i++ {
		if times[i]-times[i-1] > routinePause {
			return false
		}
	}
	return true
}

// constantWords returns the words of a line that are neither numbers nor parts of IDs.
func constantWords(line string) []string {
	words := strings.FieldsFunc(line, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	return slices.DeleteFunc(words, func(word string) bool {
		return strings.ContainsFunc(word, unicode.IsDigit) || strings.Trim(word, "abcdef") == ""
	})
}
