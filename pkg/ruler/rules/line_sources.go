package rules

import (
	"slices"
	"strings"

	"github.com/grafana/regexp"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
)

// derivation finds the lines that one sample of an expression has counted.
//
// It descends from the root of the expression to its range aggregations, and carries a selection: the series of the
// current node that went into the sample. Each key of a selection stands for at least one series that the node has
// returned. Below an aggregation the selection follows from the grouping. An operator that drops series or rewrites
// labels cannot be inverted, so the derivation evaluates it and looks at the series. The root's own series is known,
// so the usual threshold over an aggregation needs no evaluation.
type derivation struct {
	// evaluate returns the series of an expression at the time of the sample.
	evaluate func(syntax.SampleExpr) ([]labels.Labels, error)
	// crossed is the threshold that the selected series of the current node have crossed.
	crossed bound
}

// sources returns the sources of the lines that the selected series of an expression have counted.
func (d derivation) sources(expr syntax.Expr, sel selection) ([]lineSource, error) {
	if len(sel.keys) == 0 || !countsLines(expr) {
		return nil, nil
	}
	d.crossed = d.crossed.below(expr)
	switch e := expr.(type) {
	case *syntax.RangeAggregation:
		return d.rangeSources(e, sel)
	case *syntax.VectorAggregation:
		return d.aggregationSources(e, sel)
	case *syntax.LabelReplace:
		return d.replacedSources(e, sel)
	case *syntax.Call:
		return d.callSources(e, sel)
	case *syntax.BinaryExpr:
		return d.binarySources(e, sel)
	}
	return nil, nil
}

// countsLines reports whether a sample of an expression can rest on lines.
func countsLines(expr syntax.Expr) bool {
	switch e := expr.(type) {
	case *syntax.RangeAggregation:
		return !e.Properties().Absence
	case *syntax.VectorAggregation:
		return countsLines(e.Expr)
	case *syntax.LabelReplace:
		return countsLines(e.Expr)
	case *syntax.Call:
		return len(e.Args) > 0 && !e.Properties().Absence && countsLines(e.Args[0])
	case *syntax.BinaryExpr:
		return countsLines(e.Left) || e.Op != "unless" && countsLines(e.Right)
	}
	return false
}

// matching evaluates an expression and returns the explicit selection of its series that pass a test.
func (d derivation) matching(expr syntax.SampleExpr, test func(labels.Labels) bool) (selection, error) {
	all, err := d.evaluate(expr)
	var passed []labels.Labels
	for _, series := range all {
		if test(series) {
			passed = append(passed, series)
		}
	}
	return selectLike(allLabels, passed...), err
}

// explicit returns a selection of the same series of an expression that matches no series that the expression drops.
func (d derivation) explicit(expr syntax.SampleExpr, sel selection) (selection, error) {
	if sel.isExplicit() {
		return sel, nil
	}
	return d.matching(expr, sel.has)
}

func (d derivation) rangeSources(e *syntax.RangeAggregation, sel selection) (_ []lineSource, err error) {
	if !e.Properties().KeepsSeries() { // The lines of the series that it drops were not counted.
		if sel, err = d.explicit(e, sel); err != nil || len(sel.keys) == 0 {
			return nil, err
		}
	}
	source, err := sourceOf(e, sel)
	source.crossed = d.crossed.filter(e.Unwrap)
	return []lineSource{source}, err
}

func (d derivation) aggregationSources(e *syntax.VectorAggregation, sel selection) (_ []lineSource, err error) {
	switch {
	case e.Op == syntax.OpSort, e.Op == syntax.OpSortDesc:
	case e.Op == syntax.OpTopK, e.Op == syntax.OpBottomK, e.Op == syntax.OpApproxTopK:
		if sel, err = d.explicit(e, sel); err != nil {
			return nil, err
		}
	case e.Grouping == nil:
		sel = sel.below(syntax.Grouping{})
	default:
		sel = sel.below(*e.Grouping)
	}
	return d.sources(e.Expr, sel)
}

// callSources returns the lines of a function's first argument. The scalars behind that argument are thresholds.
func (d derivation) callSources(e *syntax.Call, sel selection) (_ []lineSource, err error) {
	if e.Properties().Drops != nil {
		if sel, err = d.explicit(e, sel); err != nil {
			return nil, err
		}
	}
	switch e.Func {
	case syntax.FnScalar: // Whichever series the scalar has met, it stands for its whole operand.
		sel = selectLike(syntax.Grouping{}, labels.EmptyLabels())
	case syntax.FnLabelJoin:
		dst, separator, srcs := e.Strings[0], e.Strings[1], e.Strings[2:]
		return d.relabelledSources(e.Args[0], sel, dst, srcs, func(series labels.Labels) string {
			values := make([]string, len(srcs))
			for i, src := range srcs {
				values[i] = series.Get(src)
			}
			return strings.Join(values, separator)
		})
	}
	return d.sources(e.Args[0], sel)
}

func (d derivation) replacedSources(e *syntax.LabelReplace, sel selection) ([]lineSource, error) {
	re, err := regexp.Compile("^(?:" + e.Regex + ")$")
	if err != nil {
		return nil, err
	}
	return d.relabelledSources(e.Expr, sel, e.Dst, []string{e.Src}, func(series labels.Labels) string {
		src := series.Get(e.Src)
		if match := re.FindStringSubmatchIndex(src); match != nil {
			return string(re.ExpandString(nil, e.Replacement, src, match))
		}
		return series.Get(e.Dst)
	})
}

// relabelledSources returns the sources of an operand in whose series a function sets the label dst. value returns the
// new value, which depends on the labels srcs.
func (d derivation) relabelledSources(
	operand syntax.SampleExpr, sel selection, dst string, srcs []string, value func(labels.Labels) string,
) ([]lineSource, error) {
	if !sel.dependsOn(dst) {
		return d.sources(operand, sel)
	}
	// The operand may have very many series, so only the labels that matter are asked for.
	needed := syntax.Grouping{Without: sel.grouping.Without, Labels: slices.Clone(sel.grouping.Labels)}
	for _, src := range srcs {
		if needed.Without {
			needed.Labels = slices.DeleteFunc(needed.Labels, func(name string) bool { return name == src })
		} else if !slices.Contains(needed.Labels, src) {
			needed.Labels = append(needed.Labels, src)
		}
	}
	groups := &syntax.VectorAggregation{Op: syntax.OpCount, Grouping: &needed, Expr: operand}
	below, err := d.matching(groups, func(series labels.Labels) bool {
		return sel.has(labels.NewBuilder(series).Set(dst, value(series)).Labels())
	})
	if err != nil {
		return nil, err
	}
	return d.sources(operand, below.below(needed))
}

// binarySources returns the lines of both sides of a sum or a union. Of other operators it returns the lines of the
// first side that counts any: of errors / requests, the errors. A scalar beside a vector is only its threshold.
func (d derivation) binarySources(e *syntax.BinaryExpr, sel selection) ([]lineSource, error) {
	operands := d.matchedOperands
	if e.Op == "or" {
		operands = d.unitedOperands
	}
	left, right, err := operands(e, sel)
	if err != nil {
		return nil, err
	}
	if e.Op != "+" && !e.Scalar && syntax.IsScalar(e.Left) && countsLines(e.Right) {
		return d.sources(e.Right, right)
	}
	found, err := d.sources(e.Left, left)
	if err != nil || e.Op != "or" && e.Op != "+" && countsLines(e.Left) {
		return found, err
	}
	more, err := d.sources(e.Right, right)
	return append(found, more...), err
}

// unitedOperands returns the selections of both sides of or. A series of the right side counts only if the left side
// has no match for it.
func (d derivation) unitedOperands(e *syntax.BinaryExpr, sel selection) (left, right selection, err error) {
	if countsLines(e.Left) {
		left, err = d.matching(e.Left, sel.has)
	}
	if err == nil && countsLines(e.Right) {
		unmatched := &syntax.BinaryExpr{Op: "unless", Left: e.Right, Right: e.Left, Matching: e.Matching}
		right, err = d.matching(unmatched, sel.has)
	}
	return left, right, err
}

// matchedOperands returns the selections of both sides of any operator but or.
func (d derivation) matchedOperands(e *syntax.BinaryExpr, sel selection) (left, right selection, err error) {
	if syntax.IsScalar(e.Left) || syntax.IsScalar(e.Right) {
		if syntax.IsComparison(e.Op) && !e.ReturnBool && !e.Scalar {
			sel, err = d.explicit(e, sel)
		}
		return sel, sel, err
	}
	if sel, err = d.explicit(e, sel); err != nil {
		return left, right, err
	}
	var m syntax.VectorMatching
	if e.Matching != nil {
		m = *e.Matching
	}
	partners := selectLike(syntax.Grouping{Without: !m.On, Labels: m.Labels}, sel.sortedKeys()...)
	if m.Card == syntax.OneToOne && !syntax.IsSetOperator(e.Op) {
		return partners, partners, nil
	}
	// The result has the labels of the side with many series, except for those that it copies from the other side.
	if copied := slices.DeleteFunc(slices.Clone(m.Include), partners.dependsOn); len(copied) > 0 {
		uncopied, plain := *e, m
		uncopied.Matching, plain.Include = &plain, nil
		rest := selectLike(syntax.Grouping{Without: true, Labels: copied}, sel.sortedKeys()...)
		sel, err = d.matching(&uncopied, rest.has)
	}
	if m.Card == syntax.OneToMany {
		return partners, sel, err
	}
	return sel, partners, err
}
