package logcli

import (
	"context"
	"errors"
	"maps"
	"slices"

	"logstore/internal/httpclient"
	"logstore/pkg/tools/client"
)

// exporter cuts an export into the pages that the store would return for single queries, at a fraction of their cost.
// The output depends on the bounds of pages, for example in the width of its labels, and so is the same either way.
//
// The pager queries each page that the exporter does not deliver, with the usual retries and errors. That covers stores
// and gateways without the route, limits that only a whole export exceeds, and exports that are cut short because a
// member has stopped or the reader of the output has paused. A later page starts a new export.
type exporter struct {
	client *client.Client
	stats  *stats

	// disabled is set if no further export is tried.
	disabled bool
	// skip is the number of pages that are queried before the next export is tried. backoff is its next value, and
	// doubles with each export that delivers no page.
	skip    int
	backoff int

	current *client.Export
	// overlap has the entries with the last timestamp of the current export's latest page. They begin the next page.
	overlap []client.Entry
}

// page returns the first entries of rest, which must continue the page before. If ok is false, the caller has to query
// them.
func (x *exporter) page(
	ctx context.Context, rest *client.ExportRequest, limit int,
) (page []client.Entry, ok bool, err error) {
	if !x.ready() {
		x.skip--
		return nil, false, nil
	}
	delivered := x.current != nil
	if page, err = x.read(ctx, rest, limit); err == nil {
		x.backoff = 0
		return page, true, nil
	}

	x.close()
	switch {
	case client.Stopped(err):
		return nil, false, err
	case delivered:
		// The next export is likely to make progress, too.
	case client.Temporary(err) && !errors.Is(err, context.DeadlineExceeded) &&
		!errors.Is(err, httpclient.ErrIntercepted):
		x.skip, x.backoff = x.backoff, 2*x.backoff+1
	default:
		// This includes a gateway that buffers whole responses, where each attempt would wait for the timeout.
		x.disabled = true
	}
	return nil, false, nil
}

// ready reports whether the next page is asked of an export.
func (x *exporter) ready() bool { return !x.disabled && x.skip == 0 }

func (x *exporter) read(ctx context.Context, rest *client.ExportRequest, limit int) ([]client.Entry, error) {
	if x.current == nil {
		var err error
		if x.current, err = x.client.Export(ctx, rest); err != nil {
			return nil, err
		}
	}
	more, err := x.current.Read(limit - len(x.overlap))
	if err != nil {
		return nil, err
	}

	page := slices.Concat(x.overlap, more)
	var instant []client.Entry
	for left := page; len(left) > 0; left = left[len(instant):] {
		instant = firstInstant(left)
		sortByStream(instant)
	}
	x.overlap = slices.Clone(instant)
	return page, nil
}

// close ends the current export, if there is one.
func (x *exporter) close() {
	if x.current == nil {
		return
	}
	if summary := x.current.Summary(); summary != nil {
		x.stats.add(summary)
	} else {
		x.stats.addCutShort()
	}
	x.current.Close()
	x.current, x.overlap = nil, nil
}

// firstInstant returns the leading entries that share a timestamp.
func firstInstant(entries []client.Entry) []client.Entry {
	n := 1
	for n < len(entries) && entries[n].Timestamp == entries[0].Timestamp {
		n++
	}
	return entries[:n]
}

// sortByStream orders entries as the streams of a query's answer are ordered. An export orders them by their stored
// labels, which a query may have changed.
func sortByStream(entries []client.Entry) {
	if len(entries) < 2 {
		return
	}
	type keyed struct {
		pairs []string
		entry client.Entry
	}
	list := make([]*keyed, len(entries))
	for i, e := range entries {
		stream := e.Stream
		if stream == nil {
			stream = e.Labels
		}
		pairs := make([]string, 0, 2*len(stream))
		for _, name := range slices.Sorted(maps.Keys(stream)) {
			pairs = append(pairs, name, stream[name])
		}
		list[i] = &keyed{pairs: pairs, entry: e}
	}
	slices.SortStableFunc(list, func(a, b *keyed) int { return slices.Compare(a.pairs, b.pairs) })
	for i, k := range list {
		entries[i] = k.entry
	}
}
