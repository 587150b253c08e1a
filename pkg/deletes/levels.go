package deletes

import (
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// refuseDetectedLevel refuses a request that depends on levels which queries show, but which are not stored. Loki and
// the compactor find no level in such lines, so | detected_level!="error" would delete the errors, too.
func (s *Store) refuseDetectedLevel(q *syntax.LogQuery, p Params) error {
	if !s.cfg.BeforeV13.Overlaps(model.Interval{Start: p.Start, End: p.End + 1}) || !pipeline.NamesLevel(q) {
		return nil
	}
	return refuse("invalid query: lines are stored without detected_level in periods before schema v13, so a delete " +
		`request for that time must not name it. Filter by the line instead, such as | logfmt | level="debug"`)
}
