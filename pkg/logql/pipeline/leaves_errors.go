package pipeline

import "logstore/pkg/logql/syntax"

// MayLeaveErrors reports whether a line may have an error after the stages.
func MayLeaveErrors(stages []syntax.Stage) bool {
	state := noErrors
	for _, st := range stages {
		state = state.afterStage(st)
	}
	return state != noErrors
}
