package logcli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

const (
	// nearestTimeout is longer than the time that the store allows itself.
	nearestTimeout = 15 * time.Second
	// lokiReach and lokiTimeout bound the search in a store that has only Loki's API.
	lokiReach   = 30 * 24 * time.Hour
	lokiTimeout = 5 * time.Second
)

// noteEmpty says that the time range has no lines of the subject, and where they are. It says nothing if the range has
// lines that gave no result. It reports whether it has named a line.
func (r *reading) noteEmpty(ctx context.Context, io *cli.IO, cl *client.Client) bool {
	// At another time, a subsearch would find other values.
	if expr, _ := syntax.Parse(r.subject.lines); syntax.RefuseFound(expr) != nil || isConstant(r.subject.lines) {
		return false
	}
	known := r.span
	if !r.listsLines {
		known.Start = known.End
	}
	nearest, err := nearestLines(ctx, cl, r.subject, known)
	if line := nearest.Before.Line; line != 0 && !time.Unix(0, line).Before(r.span.Start) {
		return false
	}

	parts := []string{"nothing since " + r.clock(r.span.Start)}
	if time.Since(r.span.End).Abs() > time.Minute {
		parts[0] = fmt.Sprintf("nothing from %s to %s", r.clock(r.span.Start), r.clock(r.span.End))
	}
	describe := func(side search.Side, line, beyond string) {
		if side.Line != 0 {
			at := time.Unix(0, side.Line)
			parts = append(parts, fmt.Sprintf("%s %s (try %s)", line, r.clock(at), r.flagsToReach(at)))
		} else if side.Stopped != "" {
			at := time.Unix(0, side.Searched)
			parts = append(parts, fmt.Sprintf("not searched %s %s (%s)", beyond, r.clock(at), side.Stopped))
		}
	}
	describe(nearest.Before, "newest line", "before")
	describe(nearest.After, "next line", "after")

	if err != nil {
		parts = append(parts, "cannot check for lines outside the time range: "+err.Error())
	} else if len(parts) == 1 {
		parts[0] = "no lines match, in this or any other time range"
	}
	io.Notef("%s", strings.Join(parts, "; "))
	return nearest.Before.Line != 0 || nearest.After.Line != 0
}

// isConstant reports whether a query reads no lines, as vector(1) does.
func isConstant(query string) bool {
	_, err := syntax.Parse(query)
	return err == nil && !strings.Contains(query, "{")
}

// nearestLines asks the store for the lines around a time range that is known to have none.
func nearestLines(ctx context.Context, cl *client.Client, s subject, known client.TimeRange) (search.Nearest, error) {
	ctx, cancel := context.WithTimeout(ctx, nearestTimeout)
	defer cancel()

	query := s.lines
	if isWords(s.literal) { // The selector of words fits only the streams of the time range.
		query = search.Selector(nil) + wordFilters(s.literal)
	}
	nearest, err := cl.Nearest(ctx, query, known)

	_, refused := errors.AsType[*client.StatusError](err)
	if _, parseErr := syntax.ParseLog(s.lines); refused && parseErr == nil {
		nearest.Before, err = newestInLoki(ctx, cl, s.lines, known.Start)
	}
	return nearest, err
}

// newestInLoki looks for the last line before a time with a plain log query.
func newestInLoki(ctx context.Context, cl *client.Client, query string, end time.Time) (search.Side, error) {
	ctx, cancel := context.WithTimeout(ctx, lokiTimeout)
	defer cancel()

	before := client.Range{Query: query, Start: end.Add(-lokiReach), End: end, Limit: 1, Direction: client.Backward}
	side := search.Side{Searched: before.Start.UnixNano(), Stopped: "try a longer -since"}
	err := (&pager{client: cl, query: before, batch: 1}).run(ctx, func(page []client.Entry) error {
		if len(page) > 0 {
			side = search.Side{Line: page[0].Timestamp}
		}
		return nil
	})
	if err != nil {
		return search.Side{}, err
	}
	return side, nil
}

// flagsToReach returns the flags that move the time range to a line. A longer range could exceed max_query_length.
func (r *reading) flagsToReach(line time.Time) string {
	start := line.In(r.noteZone).Truncate(time.Second)
	end := start.Add(time.Second)
	if r.instant {
		return "-now=" + end.Format(time.RFC3339)
	}

	length := max(r.span.End.Sub(r.span.Start), time.Second)
	if line.Before(r.span.Start) {
		start = end.Add(-length)
	} else {
		end = start.Add(length)
	}
	return fmt.Sprintf("-from=%s -to=%s", start.Format(time.RFC3339), end.Format(time.RFC3339))
}

// clock formats a time for a note, with its date unless that is today.
func (r *reading) clock(t time.Time) string {
	today := time.Now().In(r.noteZone).Format("2006-01-02 ")
	return strings.TrimPrefix(t.In(r.noteZone).Format("2006-01-02 15:04"), today)
}
