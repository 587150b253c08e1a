package pipeline

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
)

// errorState says which errors the lines may have after some stages.
type errorState uint8

const (
	// noErrors: no stage can have failed since the start, or since the errors were filtered out or dropped.
	noErrors errorState = iota
	// unhandledErrors: a stage may have failed, and the query has not looked at that.
	unhandledErrors
	// handledErrors: the query has looked at the errors, and may keep lines because of them.
	handledErrors
)

// firstUnhandled returns the index of the first stage whose errors the query leaves to chance. ok is false if the
// result has no lines on which a parser, a comparison or a template has failed, or if a stage asks for such lines.
//
// The stages | __error__="" and | drop __error__ only settle the errors before them. So the comparison in
// | json | __error__="" | customer=42 has unhandled errors.
func firstUnhandled(stages []syntax.Stage) (first int, ok bool) {
	state := noErrors
	for i, st := range stages {
		filter, isFilter := st.(*syntax.LabelFilterStage)
		if state == noErrors || isFilter && slices.ContainsFunc(filterNames(filter.Filter), isErrorLabel) {
			first = i
		}
		state = state.afterStage(st)
	}
	return first, state == unhandledErrors
}

// afterFailure returns the state after a step that can fail.
func (e errorState) afterFailure() errorState { return max(e, unhandledErrors) }

// afterLook returns the state after a step that reads the errors.
func (e errorState) afterLook() errorState {
	if e == noErrors {
		return noErrors
	}
	return handledErrors
}

func (e errorState) afterStage(st syntax.Stage) errorState {
	switch st := st.(type) {
	case *syntax.LabelFilterStage:
		return e.afterFilter(st.Filter)
	case *syntax.Drop:
		for _, item := range st.Items {
			if item.Name == errorLabel && item.Matcher == nil {
				return noErrors
			}
			if item.Name == errorLabel {
				e = e.afterLook()
			}
		}
	}
	if syntax.CanFail(st) {
		return e.afterReads(st).afterFailure()
	}
	return e
}

// afterReads returns the state after the templates of a stage have read their labels.
func (e errorState) afterReads(st syntax.Stage) errorState {
	if read, err := stageNeeds(st); err == nil && slices.ContainsFunc(read.names, isErrorLabel) {
		return e.afterLook()
	}
	return e
}

func (e errorState) afterFilter(f syntax.LabelFilter) errorState {
	switch f := f.(type) {
	case *syntax.AndFilter:
		return e.afterFilter(f.Left).afterFilter(f.Right)
	case *syntax.OrFilter:
		if slices.ContainsFunc(filterNames(f), isErrorLabel) {
			return handledErrors
		}
		after := noErrors
		for _, alternative := range f.Alternatives() {
			after = max(after, e.afterFilter(alternative))
		}
		return after
	case *syntax.NumberFilter:
		return e.afterFailure()
	case *syntax.StringFilter:
		m := f.Matcher
		if m.Name == errorLabel && m.Type == labels.MatchEqual && m.Value == "" {
			return noErrors
		}
		if isErrorLabel(m.Name) {
			return e.afterLook()
		}
	}
	return e
}
