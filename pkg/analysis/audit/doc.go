// Package audit checks a rule against the stored lines.
//
// A rule that cannot fire and a rule with nothing to report both have an empty result, so emptiness alone is never a
// reason for a warning. streams.go looks for evidence in the selectors, fields.go in the stages, levels.go in both, and
// never_fires.go in the text alone. Package search adds the checks that a search gets, too. replay.go says when the
// rule would have fired.
//
// All lookups run with the context of the request, so they obey the request's label policy.
package audit
