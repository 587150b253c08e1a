package logcli

import (
	"cmp"
	"context"
	"errors"
	"flag"

	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model/warn"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// givenLimit returns -limit if the command line has it, and else 0.
func (q *query) givenLimit() (limit int) {
	q.set.Visit(func(f *flag.Flag) {
		if f.Name == "limit" {
			limit = q.limit
		}
	})
	return limit
}

// pipes writes the result of a search that ends in a table or in sorted lines, and reports whether it was one.
// Otherwise it returns the text whose lines are to be listed.
func (q *query) pipes(
	ctx context.Context, io *cli.IO, cl *client.Client, text string,
) (rest string, done bool, _ error) {
	parsed, problem := search.Parse(text)
	if problem != nil {
		return text, false, nil //nolint:nilerr // The store reports the error: a newer one may accept more.
	}
	pipes := parsed.Pipes()
	switch {
	case q.tail && parsed.HasSubsearch():
		return "", true, errors.New(searchexpr.NeedsRange)
	case pipes.Written == nil:
		return text, false, nil
	case q.tail:
		return "", true, errors.New("pipes cannot be used in a live tail: remove them, or search a time range")
	case q.parts.prefix != "":
		return "", true, cli.Usagef("-part-path-prefix cannot be used with pipes")
	case !pipes.HasRows() && pipes.SortBy == "":
		// The first lines are listed page by page, so that there may be any number of them.
		q.limit = parsed.LimitWithin(q.givenLimit())
		q.asSearch, q.limitIsPipe = true, q.limit == pipes.Limit
		return parsed.WithoutPipes(), false, nil
	case q.context.wanted() || q.explain || q.stats || q.interval != 0 || q.step != 0:
		return "", true, cli.Usagef("-A, -B, -C, -explain, -stats, -interval and -step cannot be used with " +
			"pipes that sort or produce a table: run the search without these flags to see its LogQL, then use " +
			"them with that query")
	case parsed.StreamsFields():
		return "", true, q.listFields(ctx, io, cl, text, parsed)
	}
	return "", true, q.piped(ctx, io, cl, text, &pipes)
}

// listFields writes a row for each line. It fetches them page by page like any lines, so there may be any number.
func (q *query) listFields(ctx context.Context, io *cli.IO, cl *client.Client, text string, s *search.Query) error {
	q.writesTable = true
	p, err := q.linePrinter(io)
	if err != nil {
		return err
	}
	logQL, err := q.linesOf(ctx, io, cl, s.WithoutPipes())
	if err != nil {
		return err
	}
	lines, err := syntax.ParseLog(cmp.Or(s.LogQL(), logQL)) // Only the store can resolve a subsearch.
	if err != nil {
		return err
	}
	// The notes also reveal a misspelled field.
	q.subject.search, q.subject.advice = text, cmp.Or(q.subject.advice, &client.Translation{})
	zone, _ := search.ParseZone(search.OffsetsOf(p.location, q.span.Start, q.span.End)) // Offsets are always valid.
	p.fields = s.In(zone).FieldList(lines)

	q.limit = s.LimitWithin(q.givenLimit())
	q.limitIsPipe = q.limit == s.Pipes().Limit
	if pipes := s.Pipes(); pipes.SortsByTime {
		q.forward = !pipes.Descending
	}
	r := q.rangeOf(p.fields.Lines.String())
	r.Categorize = true
	return q.logs(ctx, io, cl, r, p)
}

func (q *query) piped(ctx context.Context, io *cli.IO, cl *client.Client, text string, pipes *searchexpr.Pipes) error {
	q.asSearch, q.writesTable = true, pipes.HasRows()
	p, err := q.linePrinter(io)
	if err != nil {
		return err
	}
	if p.mode == modeTable && !pipes.HasRows() {
		return cli.Usagef("-output=table only applies to tables and metric queries")
	}
	r := q.rangeOf(text)
	if pipes.HasRows() || pipes.Limit > 0 {
		r.Limit = q.givenLimit()
	}
	doubtsUnit := false
	cl = cl.OnWarning(func(warning string) { doubtsUnit = doubtsUnit || warn.DoubtsUnit(warning) })
	result, err := cl.Table(ctx, &r, !q.quiet)
	if err != nil {
		return err
	}

	q.subject = subject{inStore: true, lines: result.LogQL, advice: &result.Translation}
	found := len(result.Rows)+len(result.Entries) > 0
	if found {
		io.Page()
	}
	if pipes.HasRows() {
		if !pipes.IsTable() {
			q.readAs(io, text, result.LogQL)
		}
		for _, c := range result.Columns {
			if c.LogQL != "" && !q.quiet {
				io.Notef("%s is %s", c.Name, searchexpr.ShortenLists(c.LogQL))
			}
		}
		err = p.searchTable(&result.Result, pipes.Histogram != "" && pipes.Fields == nil)
	} else {
		p.searched = append(searchedFields(q.readAs(io, text, result.LogQL)), searchexpr.NameOf(pipes.SortBy))
		err = p.page(result.Entries)
	}
	if err != nil {
		return err
	}
	if result.Cut && len(result.Rows)+len(result.Entries) != r.Limit {
		q.incomplete.Store(true) // A limit of the store has cut the result, and a warning names it.
	} else if result.Cut && !q.quiet {
		io.Notef("stopped at -limit=%d, and there are more results; -limit=0 writes all", r.Limit)
	}
	const doubt = "the figures depend on a unit of durations that looks wrong: state it with duration_unit"
	switch err := q.check(found); {
	case !doubtsUnit:
		return err
	case q.failIfEmpty: // The exit code 3 would say that the result is known to be empty.
		return errors.New(doubt)
	}
	return cli.Findings(nil, 1, doubt)
}
