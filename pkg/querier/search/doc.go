// Package search translates a search, such as service:orders status:5xx timeout, into LogQL, and explains a search
// that finds less than it may be meant to. Package searchexpr has the syntax, and package pipeline the evaluation.
//
// Translate is a function of the text alone. Only Advise looks at stored lines, and it adds nothing but notes and
// suggestions. Its lookups run with the context of the request, so they obey the request's label policy.
package search
