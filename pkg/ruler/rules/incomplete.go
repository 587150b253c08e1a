package rules

import (
	"errors"
	"strings"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
)

// IncompleteError is returned by a QueryFunc together with samples that may lack lines. The rule is evaluated with
// these samples, so that alerts fire while a member is missing. But no alert is resolved, and the rule counts as
// failed. It is also the error that a rule shows if it has skipped lines or series, which keeps no alert firing.
type IncompleteError struct {
	// Warnings say what may be missing.
	Warnings []string
}

// Error returns the warnings.
func (e *IncompleteError) Error() string {
	return "evaluated with an incomplete result: " + strings.Join(e.Warnings, "; ")
}

// hasSamples reports whether a query that has returned err has a result.
func hasSamples(err error) bool {
	_, incomplete := errors.AsType[*IncompleteError](err)
	return err == nil || incomplete
}

// withoutValues returns the text of a query's error for an alert or for the saved state. The engine quotes whole series
// in its errors, with fields of lines that the rule leaves out.
func withoutValues(err error) string {
	for _, kind := range []error{engine.ErrManyToMany, engine.ErrDuplicateSeries} {
		if errors.Is(err, kind) {
			return kind.Error() + ": run the query to see the series"
		}
	}
	return pipeline.WithoutValues(err.Error())
}

// keepFiring adds the firing alerts to those that an incomplete result has found: their lines may be the missing ones.
func (as alerts) keepFiring(found alerts) {
	for h, a := range as {
		if a.State == Firing && found[h] == nil {
			found[h] = a
		}
	}
}
