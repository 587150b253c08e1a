package rules

import (
	"errors"
	"strings"
)

// IncompleteError is returned by a QueryFunc together with samples that may lack lines. The rule is evaluated with
// these samples, so that alerts fire while a member is missing. But no alert is resolved, and the rule counts as
// failed.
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

// keepFiring adds the firing alerts to those that an incomplete result has found: their lines may be the missing ones.
func (as alerts) keepFiring(found alerts) {
	for h, a := range as {
		if a.State == Firing && found[h] == nil {
			found[h] = a
		}
	}
}
