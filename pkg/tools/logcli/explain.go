package logcli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"logstore/internal/bytesize"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

const explainHelp = "explain on standard error how the query was executed, with hints to make it faster"

// explain sums up the execution of the parts of a query, and keeps the latest advice.
func (s *stats) explain(e *client.Explanation) {
	s.bucketRequests += e.BucketRequests
	s.bucketBytes += e.BucketBytes
	for _, p := range e.Parts {
		i := slices.IndexFunc(s.parts, func(o client.ExplainedPart) bool { return o.Query == p.Query })
		if i < 0 {
			i, s.parts = len(s.parts), append(s.parts, client.ExplainedPart{Query: p.Query, Blocks: map[string]int64{}})
		}
		to := &s.parts[i]
		to.Streams, to.Advice = max(to.Streams, p.Streams), p.Advice
		to.Chunks, to.BytesRead, to.LinesRead = to.Chunks+p.Chunks, to.BytesRead+p.BytesRead, to.LinesRead+p.LinesRead
		for what, n := range p.Blocks {
			to.Blocks[what] += n
		}
		to.Reasons = addReasons(to.Reasons, p.Reasons)
	}
}

// addReasons adds counts of reasons to their sums, and returns the sums with the most frequent reason first.
func addReasons(sums, more []client.ExplainedReason) []client.ExplainedReason {
	for _, r := range more {
		if i := slices.IndexFunc(sums, func(sum client.ExplainedReason) bool { return sum.Reason == r.Reason }); i >= 0 {
			sums[i].Blocks += r.Blocks
		} else {
			sums = append(sums, r)
		}
	}
	slices.SortStableFunc(sums, func(a, b client.ExplainedReason) int { return cmp.Compare(b.Blocks, a.Blocks) })
	return sums
}

// noteParts writes how the parts were executed.
func (s *stats) noteParts(io *cli.IO) {
	for _, p := range s.parts {
		io.Notef("%s", searchexpr.ShortenLists(p.Query))
		io.Notef("  streams: %d, chunks: %d", p.Streams, p.Chunks)
		var blocks []string
		for _, b := range [][2]string{
			{"index", "counted by the index"}, {"ruled_out", "ruled out by the skip index"}, {"skip_index", "answered by the skip index"},
			{"columns", "answered by columns"}, {"vocabulary", "answered by the vocabulary"}, {"lines", "read"},
		} {
			if n := p.Blocks[b[0]]; n > 0 {
				blocks = append(blocks, fmt.Sprintf("%d %s", n, b[1]))
			}
		}
		if len(blocks) > 0 {
			io.Notef("  blocks:  %s", strings.Join(blocks, ", "))
		}
		io.Notef("  read:    %s, %d lines", bytesize.Short(float64(p.BytesRead)), p.LinesRead)
		for _, r := range p.Reasons {
			io.Notef("  why:     %d read because %s", r.Blocks, r.Text)
		}
		for _, text := range p.Advice {
			io.Notef("  advice:  %s", text)
		}
	}
	if s.bucketRequests > 0 {
		io.Notef("bucket: %d requests, %s", s.bucketRequests, bytesize.Short(float64(s.bucketBytes)))
	}
}
