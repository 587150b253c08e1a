//go:build linux

package model

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/refeval"
	pkgmodel "logstore/pkg/model"
)

const (
	// pairBytes is what a pair of metadata adds to the size of its entry.
	pairBytes = 8
	// The names and values of metadata count once in each chunk, and are spread over its entries. textCopies allows
	// for the overlapping chunks of replicas and of repeated pushes.
	textCopies = 4
)

// byteRange bounds a size. Both ends are inclusive.
type byteRange struct {
	least int
	most  int
}

// roundedSize is the size of a stream as a volume has it: from one KiB on it is rounded to whole KiB.
func roundedSize(n int) int {
	if n < 1024 {
		return n
	}
	return (n + 512) / 1024 * 1024
}

// judgeVolume judges the bytes of a complete volume by the label i. They include each required line, and no line
// twice. An index of tsdb only estimates the sizes of its chunks, so there only unflushed lines are judged.
func (w *world) judgeVolume(m *member, q *Query, matchers []*labels.Matcher, span pkgmodel.Interval, r response) {
	isTSDB := func(p Period) bool { return p.Index == "tsdb" }
	if !q.Unflushed && slices.ContainsFunc(slices.Concat(w.cfg.periods(), w.cfg.droppedPeriods), isTSDB) {
		return
	}
	want := map[string]byteRange{}
	for stream, size := range w.streamSizes(m, q.Tenant, matchers, span) {
		sum := want[stream.i]
		want[stream.i] = byteRange{sum.least + roundedSize(size.least), sum.most + roundedSize(size.most)}
	}
	value, err := r.value()
	w.must(err)
	for _, series := range value.(engine.Matrix) {
		got, bounds := int(series.Points[0].V), want[series.Labels.Get("i")]
		if got < bounds.least || got > bounds.most {
			w.fail(wrong, "%s answers the volume of %s with %d bytes for %s, not %d to %d",
				m, q.Text, got, series.Labels, bounds.least, bounds.most)
		}
		w.count("sizes of volumes judged")
	}
}

type sizedStream struct {
	tenant string
	labels string
	i      string
}

// streamSizes returns the bytes that the selected streams may have in a time range.
func (w *world) streamSizes(
	m *member, viewer string, matchers []*labels.Matcher, span pkgmodel.Interval,
) map[sizedStream]byteRange {
	sizes := map[sizedStream]byteRange{}
	for _, l := range w.oracle.all {
		if !sees(viewer, l) || refeval.Select([]refeval.Entry{l.Entry}, matchers) == nil {
			continue
		}
		stream := sizedStream{tenant: l.tenant, labels: l.Stream.String(), i: l.Stream.Get("i")}
		size := sizes[stream]
		for _, p := range l.Metadata {
			size.most += textCopies * (len(p.Name) + len(p.Value))
		}
		if w.cfg.Levels {
			size.most += pairBytes + textCopies*len(logline.DetectedLevel+"critical")
		}
		if bytes := len(l.Line) + pairBytes*len(l.Metadata); span.Contains(l.Timestamp) {
			size.most += bytes
			if w.oracle.presenceAt(l, m, true) == required {
				size.least += bytes
			}
		}
		sizes[stream] = size
	}
	return sizes
}
