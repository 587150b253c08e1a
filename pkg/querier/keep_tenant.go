package querier

import (
	"slices"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// keepTenant returns the expression with model.TenantLabel among the labels of each keep stage: like other labels that
// a query adds, such as __error__, it stays, and the lines of two tenants stay apart, unless a stage drops it by its
// name.
func keepTenant(expr syntax.Expr) (syntax.Expr, error) {
	if !forgetsTenant(expr) {
		return expr, nil
	}
	expr, err := syntax.Parse(expr.String()) // a copy: the caller's stays as it is
	if err != nil {
		return nil, err
	}
	eachKeep(expr, func(k *syntax.Keep) { k.Items = append(k.Items, syntax.LabelItem{Name: model.TenantLabel}) })
	return expr, nil
}

func forgetsTenant(expr syntax.Expr) bool {
	found := false
	eachKeep(expr, func(*syntax.Keep) { found = true })
	return found
}

// eachKeep calls fn for the keep stages that do not name model.TenantLabel.
func eachKeep(expr syntax.Expr, fn func(*syntax.Keep)) {
	syntax.Walk(expr, func(e syntax.Expr) {
		q, ok := e.(*syntax.LogQuery)
		if !ok {
			return
		}
		for _, stage := range q.Stages {
			k, ok := stage.(*syntax.Keep)
			if ok && !slices.ContainsFunc(k.Items, func(item syntax.LabelItem) bool {
				return item.Name == model.TenantLabel || item.Matcher != nil && item.Matcher.Name == model.TenantLabel
			}) {
				fn(k)
			}
		}
	})
}
