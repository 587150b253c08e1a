package engine

import (
	"context"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// labelReplace writes a label of the columns whose source label matches.
func (e *evaluation) labelReplace(ctx context.Context, r *syntax.LabelReplace) (*matrix, error) {
	m, err := e.evaluateMatrix(ctx, r.Expr)
	if err != nil {
		return nil, err
	}
	re, err := cpupool.CompileRegexp("^(?:" + r.Regex + ")$")
	if err != nil {
		return nil, buildError(err)
	}
	builder := labels.NewBuilder(labels.EmptyLabels())
	references := int64(strings.Count(r.Replacement, "$"))
	for i, c := range m.all(e.q.cpu) {
		source := c.labels.Get(r.Src)
		match := re.Find(e.q.cpu, []byte(source))
		if match == nil {
			continue
		}
		// A reference is at most the whole source, so that some calls in each other could make any length. There are
		// two copies for a moment.
		most := int64(len(r.Replacement)) + references*int64(len(source))
		if !e.q.cpu.Work(int(min(most, model.MaxLabelText))) {
			break
		}
		if err := e.q.acct.hold(2 * most); err != nil {
			return nil, err
		}
		value := re.Plain.ExpandString(nil, r.Replacement, source, match)
		if len(value) > model.MaxLabelText {
			return nil, queryErrorf(ErrMaxMemory, "%s: label_replace produces a label of more than %d bytes",
				ErrMaxMemory, model.MaxLabelText)
		}
		builder.Reset(c.labels)
		builder.Set(r.Dst, string(value)) // an empty value deletes
		m.columns[i] = &matrixColumn{labels: builder.Labels(), values: c.values, has: c.has}
		_ = e.q.acct.hold(-most) // giving back never fails
	}
	return m, nil
}
