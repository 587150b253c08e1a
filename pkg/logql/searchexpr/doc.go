// Package searchexpr is the syntax of searches, such as service:orders status:5xx timeout. docs/search.md describes it.
//
// A search is a predicate on one entry: its stream labels, its structured metadata and its line. Parse depends on the
// text alone. Package syntax embeds a search in LogQL as a stage, and package pipeline evaluates it.
//
// ParsePiped also reads stages, pipes and subsearches, which are no predicates. Package analysis/search turns them into
// queries.
package searchexpr
