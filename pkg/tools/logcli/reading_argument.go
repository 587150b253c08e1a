package logcli

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// subject is the argument of a reading command, as its notes need it.
type subject struct {
	// inStore is set if the lines come from a store.
	inStore bool
	// lines is the LogQL or the search that selects the lines. It is empty for all lines.
	lines string
	// search is the argument if it was read as a search, and literal if it could have been but was not.
	search  string
	literal string
	// advice has the notes on a search that came with its LogQL or its result.
	advice *client.Translation
	// namesAreLabels is set if names that a search would also look for in lines were taken for stream labels.
	namesAreLabels bool
}

// isLogQL reports whether a text goes to the store as it is. The store reports its errors, and a newer store may accept
// what this program cannot parse.
func isLogQL(text string) bool {
	_, err := syntax.ParseLog(text)
	return err == nil || search.IsLogQL(text)
}

func isSelector(text string) bool {
	_, err := syntax.ParseMatchers(text)
	return err == nil
}

// isName reports whether an argument is the name of a label or a field, and not a part of a search.
func isName(arg string) bool { return !strings.ContainsAny(arg, `:=<>{" `) }

// linesOf returns the LogQL of the arguments, which are a search, LogQL, or - for the standard input.
func (r *reading) linesOf(ctx context.Context, io *cli.IO, cl *client.Client, args ...string) (string, error) {
	text, err := queryText(io, args...)
	if err != nil {
		return "", err
	}
	if isLogQL(text) {
		return r.readAs(io, text, text), nil
	}

	// The store translates, because a store that knows no searches would misread their LogQL.
	found, err := cl.Search(ctx, text, r.span, false)
	if err != nil {
		return "", err
	}
	r.subject.search, r.subject.advice = text, &found
	return r.readAs(io, text, found.LogQL), nil
}

// logQLStart matches stages without a selector, and calls of functions.
var logQLStart = regexp.MustCompile(`^[\s(]*($|\||![=~]|\w+\(|\w+\s+(by|without)\s*\()`)

// literalLinesOf is linesOf for the commands query and tail, which take a text for a search only if it has no other
// meaning. Plain words are literal text, and a number is a metric query.
func (r *reading) literalLinesOf(ctx context.Context, io *cli.IO, cl *client.Client, args ...string) (string, error) {
	text, err := queryText(io, args...)
	if err != nil {
		return "", err
	}
	if isWords(text) {
		query, err := searchWords(ctx, cl, r.span, text)
		if err != nil {
			return "", err
		}
		r.subject.literal = text
		return r.readAs(io, text, query), nil
	}

	_, err = syntax.Parse(text)
	switch {
	case err != nil && !isLogQL(text) && !logQLStart.MatchString(text):
		query, searchErr := r.linesOf(ctx, io, cl, text)
		if !errors.Is(searchErr, client.ErrNoSearches) || !strings.Contains(text, "{") {
			return query, searchErr
		}
	case len(args) > 1:
		return "", cli.Usagef("unexpected argument %q: put quotation marks around a query that contains spaces",
			args[1])
	case err == nil && !isLogQL(text):
		r.subject.literal = text
	}
	return r.readAs(io, text, text), nil
}

const onlyLabels = "this command reads only the labels of streams"

// streamsOf is linesOf for commands that read only the index. It returns a selector, which every store understands.
func (r *reading) streamsOf(ctx context.Context, io *cli.IO, cl *client.Client, args ...string) (string, error) {
	text, err := queryText(io, args...)
	if err != nil {
		return "", err
	}
	if isSelector(text) {
		return r.readAs(io, text, text), nil
	}
	translation, err := search.Translate(text)
	if err != nil {
		return "", err
	}
	query, err := syntax.ParseLog(translation.LogQL)
	if err != nil {
		return "", err
	}

	names, err := listLabels(ctx, cl, r.span, "", "")
	if err != nil {
		return "", err
	}
	matchers, leftOut := search.Streams(query, func(name string) bool { return slices.Contains(names, name) })
	if len(matchers) == 0 {
		// The streams with these labels may lie outside of the time range. In an empty store no name matches.
		storeIsEmpty := len(names) == 0 && !r.hasOtherLines(ctx, cl, search.Selector(nil))
		matchers, leftOut = search.Streams(query, func(name string) bool {
			return storeIsEmpty || r.hasOtherLines(ctx, cl, withLabel(nil, name))
		})
		if len(matchers) > 0 && len(names) > 0 {
			io.Warn(onlyLabels + ", and no stream in this time range has the labels used in " + text)
		}
	}
	r.subject.namesAreLabels = len(searchedFields(translation.LogQL)) > 0

	if len(leftOut) > 0 {
		problem := onlyLabels + ", so it cannot filter by " + strings.Join(leftOut, " ")
		if len(matchers) == 0 {
			return "", fmt.Errorf("%s: name a service or a label, as in service:web, or use logstore search", problem)
		}
		io.Warn(problem)
	}
	return r.readAs(io, text, search.Selector(matchers)), nil
}

// withLabel returns the selector of the streams that satisfy the matchers and have a label.
func withLabel(matchers []*labels.Matcher, name string) string {
	return search.Selector(append(matchers, labels.MustNewMatcher(labels.MatchRegexp, name, ".+")))
}

// hasOtherLines reports whether the store finds lines of a selector outside of the time range.
func (r *reading) hasOtherLines(ctx context.Context, cl *client.Client, selector string) bool {
	found, err := nearestLines(ctx, cl, subject{lines: selector}, r.span)
	return err == nil && (found.Before.Line != 0 || found.After.Line != 0)
}

// readAs records and returns the LogQL of a text. A note shows the LogQL if the user has not written it.
func (r *reading) readAs(io *cli.IO, text, logQL string) string {
	r.subject.inStore = true
	r.subject.lines = logQL
	if logQL != text && !r.quiet {
		io.Notef("the query is %s", searchexpr.ShortenLists(logQL))
	}
	return logQL
}

// noteArgument writes the store's notes on a search, or offers the search for a text that was taken literally.
// located says that the argument has matches outside of the time range.
func (r *reading) noteArgument(ctx context.Context, io *cli.IO, cl *client.Client, located bool) {
	if text := r.subject.literal; text != "" && (r.empty && !located || differsAsSearch(text)) {
		io.Notef("the argument is taken literally; to use search syntax such as field:value, OR and -word, add "+
			"-search or use: logstore search %s", shellQuoted(text))
	}
	if r.subject.namesAreLabels && r.empty {
		io.Notef("%s; logstore search also searches the fields of lines", onlyLabels)
	}

	found := r.subject.advice
	if r.subject.search != "" {
		checked, err := cl.Search(ctx, r.subject.search, r.span, true)
		if err != nil {
			io.Notef("cannot fetch hints about the search terms (the results are not affected): %v", err)
		}
		isKnown := func(note string) bool { return slices.Contains(found.Notes, note) }
		checked.Notes = slices.Concat(found.Notes, slices.DeleteFunc(checked.Notes, isKnown))
		found = &checked
	}
	if found == nil {
		return
	}
	for _, note := range found.Notes {
		if note != search.NoLines || !r.empty { // noteEmpty has said so.
			io.Notef("%s", note)
		}
	}
	for _, suggestion := range found.Suggestions {
		io.Notef("did you mean: %s %s", r.command, shellQuoted(suggestion))
	}
}

// differsAsSearch reports whether a literal text is a valid search that asks for something else.
func differsAsSearch(text string) bool {
	parsed, problem := searchexpr.Parse(text, 0)
	return problem == nil && (!isWords(text) || slices.ContainsFunc(parsed.Nodes, func(n *searchexpr.Node) bool {
		return n.Not || len(n.Words) != 1 || len(n.Words[0]) != 1
	}))
}

// shellQuoted returns a search as the last argument of a command.
func shellQuoted(text string) string {
	quoted := "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
	if strings.HasPrefix(text, "-") {
		return "-- " + quoted
	}
	return quoted
}
