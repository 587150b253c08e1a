// Package labelpolicy is label-based access control (LBAC): it decides which streams a request may read.
//
// A Policy is a list of rules, and a stream must pass all of them. A rule is a list of selectors, and a stream passes
// it if it matches one of them. The selectors of a user are one rule. The header X-Prom-Label-Policy adds one rule for
// each tenant that it names, so a header can only narrow what the user may read.
//
// The policy travels in the context of the request. Restrict enforces it below everything that the querier reads.
// What does not come from a Queryable, that is live tails and patterns, asks Allows for each stream. Whatever is cached
// or sent to another member has the Text of the policy in its key.
//
// A nil *Policy allows everything.
package labelpolicy
