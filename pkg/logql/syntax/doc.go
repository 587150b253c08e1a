// Package syntax reads LogQL. It has the lexer, the parser, the syntax tree and the printer. It executes nothing:
// package pipeline turns stages into functions over lines, and package engine evaluates expressions.
//
// A query is an Expr. There are two kinds: a LogQuery returns log entries, and a SampleExpr returns a vector or a
// scalar. A LogQuery has matchers, which select streams, and stages, which are applied to each entry in order.
//
// Parse reports the first error as a *ParseError with its place. It checks the language:
//
//   - the grammar, units and numbers
//   - which arguments each function takes
//   - that each selector has a matcher that does not accept the empty string
//   - that regular expressions compile
//
// Templates, patterns and JSON expressions are checked when package pipeline compiles the stages.
//
// The parser computes operations between number literals at once. So an expression without streams and without
// functions always becomes one Literal. A minus sign belongs to the literal after it, so -2^2 is 4.
//
// All functions are pure and safe for concurrent use. An Expr is never changed after it was returned.
package syntax
