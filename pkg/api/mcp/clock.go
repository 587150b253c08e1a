package mcp

import (
	"time"

	"logstore/pkg/logql/syntax"
)

// setClockBack changes an expression so that time() and the functions of dates see an earlier time than the step's.
func setClockBack(expr syntax.Expr, by time.Duration) {
	var clocks []*syntax.Call
	syntax.Walk(expr, func(e syntax.Expr) {
		if call, ok := e.(*syntax.Call); ok {
			call.Args = call.Operands() // The walk then finds the time() that hour() implies.
			if call.Func == syntax.FnTime {
				clocks = append(clocks, call)
			}
		}
	})
	for _, call := range clocks {
		now, back := &syntax.Call{Func: syntax.FnTime}, &syntax.Literal{Value: by.Seconds()}
		earlier := &syntax.BinaryExpr{Op: "-", Left: now, Right: back, Scalar: true}
		// The node must remain a call, because its parent points to it.
		call.Func = syntax.FnScalar
		call.Args = []syntax.SampleExpr{&syntax.Call{Func: syntax.FnVector, Args: []syntax.SampleExpr{earlier}}}
	}
}
