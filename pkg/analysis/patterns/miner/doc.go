// Package miner finds the templates of log lines (log template mining). Pattern detection and the comparison
// of two time ranges both use it, so that a line has the same pattern in both.
//
// A line is mined in four steps:
//
//  1. The message is located: behind the header that package logline reads, or in the message field of a line in JSON
//     or logfmt. The header, the other fields and further lines, such as a stack trace, become wildcards.
//  2. The message is cut into tokens. A token with digits, a month and a weekday are variables. What follows an equals
//     sign, quoted names, paths and nested structures are values. The other tokens are words and separators.
//  3. Lines with the same words have the same template, whatever lies between the words. The template keeps a
//     separator or a value as long as all its lines agree on it. A wildcard may stand for any number of tokens.
//  4. A word becomes a wildcard only on evidence: several templates differ in that place alone, or another line has a
//     variable there, or the word follows a noun such as "user", or the lines have the same call site. Words that tell
//     an outcome, such as "failed" or "not", never become wildcards.
//
// Step 4 counts distinct words in one place, as Brain does (Yu, He, Chen, Wu: "Brain: Log Parsing with Bidirectional
// Parallel Tree", IEEE TSC 2023), but online. It merges templates after they were returned; see Template.Current.
//
// Chinese, Japanese and Thai have no spaces, so step 2 makes one word of a whole phrase (scripts.go). Step 4 compares
// phrases letter by letter, and cuts a wildcard out of them where many names occur (letters.go). A line's phrases are
// then split at the words of such a template (split.go). No dictionary is used, except for the outcomes.
//
// The invariant of a template is that its text, as the pattern of the filter |>, matches every line that was added to
// it: each literal token is text of the line, and each wildcard stands for at least one byte.
//
// A Miner does not limit the number of its templates. Its user removes templates, or stops it from creating more.
// A Miner is not safe for concurrent use.
package miner
