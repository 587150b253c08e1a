// Package pipeline turns the stages of a LogQL query into functions over lines: filters, parsers, label filters,
// formats and unwrap.
//
// Terms:
//
//   - Pipeline: what Build or BuildSample compiles from the syntax tree. It is immutable, and all goroutines of a query
//     share it.
//   - Stream: a Pipeline for the labels of one stream. It has the scratch memory that one goroutine needs to run lines
//     through the stages. It also has the cache of results.
//   - leading filters: the line filters that see the line as it was stored. They look at nothing but the line. So
//     MayMatch and Select run them over a whole decoded block.
//   - slot: holds the value of one label name. A Stream has a slot for each name that it has met.
//
// A Stream runs all stages on an entry: the leading filters, then the others in the order in which they are written.
// It leaves out the leading filters only for an entry that Select has returned (Stream.After). Package linematch does
// the searching.
//
// Filters and stages report their work to a cpupool.Slot, always named cpu, which lets queries take turns and ends them.
// So an expression that comes from a query is a cpupool.Regexp. Once the query has ended, results are wrong.
//
// A slot holds the value that the stream has under this name. Metadata, a parser or a format may put another value over
// it, with the number of the current line. That value counts only while this number is the current one. So a new line
// only increases the number. Nothing is copied until a result is built.
//
// Values in slots are strings that share memory with the line, with a scratch buffer or with the chunk's symbols. They
// are valid until the next line. What is kept longer (a Result, a cached regular expression) is cloned.
//
// A stage sees the line and the labels as the stage before it left them. Some stages can run earlier, or not at all,
// without changing the answer. Only optimize.go decides this, and it gives the reasons.
//
// Columns may answer a metric pipeline in place of its lines. Only column_shape.go decides this, and it gives the
// reasons.
//
// A filter may show that a stored line cannot pass, before any stage runs. field_guard.go and format_guard.go say when.
//
// Where Loki has no structured metadata, an entry has detected_level only if the query asks for it. Only levels.go
// decides this.
//
// The answer to a metric query has only the labels that the query names. So a line that has these labels counts, even
// if something else is wrong with it. Parsers may stop reading when they have found them all. Only a query that looks
// at __error__ needs all errors.
package pipeline
