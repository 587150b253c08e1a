package logcli

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"logstore/pkg/ingestrules"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// contextWithin is how far from a match its context is looked for, also outside of the time range of the query.
const contextWithin = 24 * time.Hour

// neighbours finds the lines around an entry in its stream, by plain log queries.
type neighbours struct {
	client        *client.Client
	before, after int
	// backward is set if the newest matches come first.
	backward bool
	// names are the labels that streams have. Stores that do not categorize labels mix others in with them.
	names []string
}

// newContextWriter prepares the context of a query's matches.
func newContextWriter(
	ctx context.Context, cl *client.Client, r client.Range, flags *contextFlags, p *printer,
) (*contextWriter, error) {
	n := &neighbours{client: cl, backward: r.Direction == client.Backward}
	n.before, n.after = flags.lines()
	err := inParts(client.TimeRange{Start: r.Start, End: r.End}, time.Millisecond, r.Direction,
		func(part client.TimeRange) error {
			names, err := cl.Labels(ctx, "", part)
			n.names = append(n.names, names...)
			return err
		})
	if err != nil {
		return nil, err
	}
	n.names = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(n.names))),
		func(name string) bool {
			return name == writeapi.ShardLabel || name == ingestrules.RetentionLabel || name == "__name__"
		})
	if q, err := syntax.ParseLog(r.Query); err == nil && slices.ContainsFunc(q.Stages, n.hidesStream) {
		return nil, cli.Usagef("-A, -B and -C find the stream of a match by its labels, which a drop, keep or " +
			"label_format stage changes: remove that stage, and choose labels with -include-label or -exclude-label")
	}
	return &contextWriter{
		finder:  n,
		printer: p,
		found:   map[entryKey]client.Entry{},
		written: map[string]map[entryKey]bool{},
	}, nil
}

// hidesStream reports whether a stage may remove or change a label of a stream.
func (n *neighbours) hidesStream(stage syntax.Stage) bool {
	has := func(name string) bool { return slices.Contains(n.names, name) }
	switch s := stage.(type) {
	case *syntax.Keep:
		return true
	case *syntax.Drop:
		return slices.ContainsFunc(s.Items, func(item syntax.LabelItem) bool { return has(item.Name) })
	case *syntax.Extract:
		return has(s.Label)
	case *syntax.LabelFormat:
		return slices.ContainsFunc(s.Ops, func(op syntax.LabelFormatOp) bool {
			return has(op.Name) || op.Rename && has(op.Value)
		})
	}
	return false
}

// streamOf returns the labels of an entry's stream.
func (n *neighbours) streamOf(e client.Entry) map[string]string {
	stream := map[string]string{}
	maps.Copy(stream, e.Labels)
	maps.DeleteFunc(stream, func(name, _ string) bool { return !slices.Contains(n.names, name) })
	if len(stream) == 0 { // A selector needs a label, so the one that is otherwise ignored serves.
		stream[ingestrules.RetentionLabel] = e.Labels[ingestrules.RetentionLabel]
	}
	return stream
}

// selector returns the selector of a stream, which excludes the streams that have further labels.
func (n *neighbours) selector(stream map[string]string) string {
	matchers := make([]string, len(n.names))
	for i, name := range n.names {
		matchers[i] = name + "=" + strconv.Quote(stream[name])
	}
	if value, isOnlyLabel := stream[ingestrules.RetentionLabel]; isOnlyLabel {
		matchers = append(matchers, ingestrules.RetentionLabel+"="+strconv.Quote(value))
	}
	return "{" + strings.Join(matchers, ", ") + "}"
}

// surroundings are a match and its context as they are stored, the oldest line first.
type surroundings struct {
	entries []client.Entry
	match   entryKey
	// edges are the lines just before and just after the entries, or zero.
	edges [2]entryKey
}

func (s *surroundings) reverse() {
	slices.Reverse(s.entries)
	slices.Reverse(s.edges[:])
}

// around returns the surroundings of a match. taken are the stored lines of other matches.
func (n *neighbours) around(
	ctx context.Context, stream map[string]string, match client.Entry, taken map[entryKey]client.Entry,
) (surroundings, error) {
	at := time.Unix(0, match.Timestamp)
	r := client.Range{Query: n.selector(stream), Categorize: true}
	r.Start, r.End, r.Direction = at.Add(-contextWithin), at, client.Backward
	earlier, err := n.fetch(ctx, r, match.Timestamp, n.before+1)
	if err != nil {
		return surroundings{}, err
	}
	r.Start, r.End, r.Direction = at, at.Add(contextWithin), client.Forward
	later, err := n.fetch(ctx, r, match.Timestamp, n.after+1)
	if err != nil {
		return surroundings{}, err
	}
	slices.Reverse(earlier)
	all, i := slices.Concat(earlier, later), n.storedLine(later, match, taken)
	if i < 0 { // it was deleted meanwhile
		all, i = slices.Insert(all, len(earlier), match), 0
	}
	i += len(earlier)
	from, to := max(0, i-n.before), min(len(all), i+n.after+1)
	s := surroundings{entries: all[from:to], match: keyOf(all[i])}
	if from > 0 {
		s.edges[0] = keyOf(all[from-1])
	}
	if to < len(all) {
		s.edges[1] = keyOf(all[to])
	}
	return s, nil
}

// storedLine returns the index of a match among the stored lines, or -1. If the query has rewritten the line, it is the
// first line of that time, in the direction of the query, that no other match has taken.
func (n *neighbours) storedLine(stored []client.Entry, match client.Entry, taken map[entryKey]client.Entry) int {
	lines := slices.All(stored)
	if n.backward {
		lines = slices.Backward(stored)
	}

	firstFree := -1
	for i, e := range lines {
		if _, isTaken := taken[keyOf(e)]; isTaken || e.Timestamp != match.Timestamp {
			continue
		}
		if e.Line == match.Line {
			return i
		}
		if firstFree < 0 {
			firstFree = i
		}
	}
	return firstFree
}

var errEnough = errors.New("enough lines")

// fetch returns the first lines of a range in its direction: all that have the time of the match, and count others.
func (n *neighbours) fetch(ctx context.Context, r client.Range, matchTime int64, count int) ([]client.Entry, error) {
	var entries []client.Entry
	pages := &pager{client: n.client, query: r, batch: min(count+2, defaultBatch)}
	err := pages.run(ctx, func(page []client.Entry) error {
		for _, e := range page {
			entries = append(entries, e)
			if e.Timestamp != matchTime {
				if count--; count == 0 {
					return errEnough
				}
			}
		}
		return nil
	})
	if errors.Is(err, errEnough) {
		err = nil
	}
	return entries, err
}
