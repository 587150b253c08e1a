package rules

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/grafana/regexp"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

const (
	// maxLines is the most lines that a template gets from one call.
	maxLines = 50
	// maxLineBytes is the length at which a line is cut.
	maxLineBytes = 2048
	// maxLookups and maxLookupTime bound the lookups of lines in one evaluation of a group. They also end after half of
	// the group's interval. Templates get no lines after that.
	maxLookups    = 200
	maxLookupTime = 5 * time.Second
)

var errLookups = errors.New("the lookups of lines have used up their share of the evaluation")

// LogsFunc runs a log query. Its result is valid if the error is nil.
type LogsFunc func(ctx context.Context, p engine.Params) (engine.Result, error)

// Line is a log line in a template.
type Line struct {
	Line string
	Time time.Time
	// Labels are those of the stream, the structured metadata, and those that the query has parsed.
	Labels map[string]string
}

// String returns the text, so that a template can print a Line.
func (l Line) String() string { return l.Line }

// lineFinder looks up lines for the templates of one evaluation of a group. A lookup that fails finds no lines, so that
// the alert is sent without them.
type lineFinder struct {
	logs    LogsFunc
	lookups int
	left    time.Duration
	// err is the first failure.
	err error
}

func newLineFinder(logs LogsFunc, interval time.Duration) *lineFinder {
	return &lineFinder{logs: logs, left: min(maxLookupTime, interval/2)}
}

// lineSource is a log query with the window that ends at the time of an evaluation, less the offset.
type lineSource struct {
	query          *syntax.LogQuery
	window, offset time.Duration
}

// newest returns the newest lines of some sources, the newest first.
func (f *lineFinder) newest(ctx context.Context, sources []lineSource, at time.Time, limit int) []Line {
	limit = min(limit, maxLines)
	if limit <= 0 || f.logs == nil {
		return nil
	}
	var lines []Line
	for _, s := range sources {
		found, err := f.lookup(ctx, s, at, limit)
		if err != nil && f.err == nil {
			f.err = fmt.Errorf("%s: %w", s.query, err)
		}
		lines = append(lines, found...)
	}
	slices.SortStableFunc(lines, func(a, b Line) int {
		return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(a.Line, b.Line))
	})
	if len(sources) > 1 { // they may have lines in common
		lines = slices.CompactFunc(lines, func(a, b Line) bool { return a.Time.Equal(b.Time) && a.Line == b.Line })
	}
	return lines[:min(limit, len(lines))]
}

func (f *lineFinder) lookup(ctx context.Context, s lineSource, at time.Time, limit int) ([]Line, error) {
	if f.lookups++; f.lookups > maxLookups || f.left <= 0 {
		return nil, errLookups
	}
	ctx, cancel := context.WithTimeout(ctx, f.left)
	defer cancel()
	begin, end := time.Now(), at.Add(-s.offset).UnixNano()+1 // a window includes its end and not its start
	res, err := f.logs(ctx, engine.Params{
		Text: s.query.String(), Expr: s.query, Start: end - int64(s.window), End: end,
		Direction: model.Backward, Limit: limit,
	})
	f.left -= time.Since(begin)
	if err != nil {
		return nil, err
	}
	streams, _ := res.Value.(engine.Streams)
	var lines []Line
	for _, stream := range streams {
		set := stream.Labels.Map()
		for name, value := range set {
			set[name] = plainText(value)
		}
		for i := range stream.Entries {
			e := &stream.Entries[i]
			lines = append(lines, Line{Line: plainText(e.Line), Time: time.Unix(0, e.Timestamp).UTC(), Labels: set})
		}
	}
	return lines, nil
}

var colourCodes = regexp.MustCompile(`\x1b\[[0-9;?]*[A-Za-z]`)

// plainText returns a text cut to maxLineBytes, as valid UTF-8, without colour codes, and with a space for each control
// character other than a line feed or a tab.
func plainText(text string) string {
	rest := ""
	if len(text) > maxLineBytes {
		text, rest = text[:maxLineBytes], "…"
	}
	if strings.Contains(text, "\x1b") {
		text = colourCodes.ReplaceAllString(text, "")
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' || unicode.Is(unicode.Bidi_Control, r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(text, "?")) + rest
}
