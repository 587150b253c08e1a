package difftest

import (
	"time"

	"logstore/pkg/logql/logqltest/fieldgen"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// SceneEntries returns n entries of a few streams of the scene, one for each second from begin on.
func SceneEntries(s *fieldgen.Scene, n int, begin int64) []refeval.Entry {
	streams := s.Streams(1 + s.IntN(3))
	entries := make([]refeval.Entry, n)
	for i := range entries {
		entries[i] = refeval.Entry{Stream: streams[s.IntN(len(streams))], Entry: s.Entry(begin + int64(i)*1e9)}
	}
	return entries
}

// SceneParams returns a random query of the scene over entries that start at begin and cover span.
func SceneParams(s *fieldgen.Scene, begin int64, span time.Duration) (p Params, err error) {
	p = Params{Text: s.Query(), Start: begin, End: begin + int64(span)}
	if p.Expr, err = syntax.Parse(p.Text); err != nil {
		return p, err
	}
	if _, logs := p.Expr.(*syntax.LogQuery); logs {
		p.Limit, p.Direction = s.IntN(2)*10, []model.Direction{model.Forward, model.Backward}[s.IntN(2)]
	} else {
		p.Step, p.Instant = span/3, s.IntN(2) == 0
	}
	return p, nil
}
