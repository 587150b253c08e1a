package refeval

import (
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"
)

// TieStreams gives some entries the timestamp of their predecessors in other streams, in place, in every second call on
// average. The entries must be sorted by time.
func (r Random) TieStreams(entries []Entry) []Entry {
	if r.IntN(2) == 0 {
		return entries
	}
	return r.tie(entries, func(a, b *Entry) bool { return labels.Equal(a.Stream, b.Stream) })
}

// TieAll gives most entries the timestamp of their predecessors, in place, also within a stream.
func (r Random) TieAll(entries []Entry) []Entry {
	return r.tie(entries, func(a, b *Entry) bool { return labels.Equal(a.Stream, b.Stream) && a.Line == b.Line })
}

// tie gives no two entries the same timestamp if they conflict.
func (r Random) tie(entries []Entry, conflict func(a, b *Entry) bool) []Entry {
	first := 0
	for i := 1; i < len(entries); i++ {
		conflicts := slices.ContainsFunc(entries[first:i], func(e Entry) bool { return conflict(&e, &entries[i]) })
		if conflicts || r.IntN(5) == 0 {
			first = i
		}
		entries[i].Timestamp = entries[first].Timestamp
	}
	return entries
}

// OverTies returns an aggregation whose value depends on the order of samples with equal timestamps.
func (r Random) OverTies() string {
	parser := r.of("logfmt", "json", "json n", "logfmt n, level")
	keepsErrors := r.of("", " | drop __error__, __error_details__")
	samples := r.Selector() + " | " + parser + keepsErrors + "% | unwrap n | __error__=`` [" + r.of("1m", "10m") + "])"
	edge := r.of("first", "last") + "_over_time(" + samples
	merged := r.of(" | keep n", " | keep app, n", " | keep level, n | line_format `{{.n}}` != `1`")
	switch r.IntN(4) {
	case 0:
		return strings.Replace(edge, "%", "", 1) + r.of(" by (app)", " by ()", " by (level)", " without (i)")
	case 1:
		return strings.Replace(edge, "%", merged, 1)
	case 2:
		return r.of("sum", "max by (app)") + " (" + strings.Replace(edge, "%", merged, 1) + ")"
	}
	return r.of("", "sum ") + "(rate_counter(" + strings.Replace(samples, "%", merged, 1) + ")"
}
