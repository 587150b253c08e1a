package comparetool

import (
	"cmp"

	"logstore/pkg/logql/syntax"
)

// lackedByLoki returns what Loki lacks to answer a query as logstore has, or "". It judges by Loki's answer, too: a
// later Loki may have the function, and lines may have a real label __timestamp__.
func lackedByLoki(q query, loki, logstore answer) (lacked string) {
	expr, err := syntax.Parse(q.text)
	if err != nil || logstore.err != nil {
		return ""
	}
	if loki.rejected() {
		syntax.Walk(expr, func(part syntax.Expr) {
			call, ok := part.(*syntax.Call)
			if !ok {
				return
			}
			if call.Func != syntax.FnVector {
				lacked = cmp.Or(lacked, "the function "+call.Func)
			} else if _, constant := call.Constant(); !constant {
				lacked = cmp.Or(lacked, "the function vector for anything but a number without a sign")
			}
		})
	} else if loki.err == nil && syntax.UnwrapsTimestamp(expr) && firstDifference(loki, logstore) != nil {
		lacked = "unwrap __timestamp__, and treats it as a missing label"
	}
	return lacked
}
