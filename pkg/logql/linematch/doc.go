// Package linematch finds literals, regular expressions, patterns and IP addresses in bytes. It knows nothing of
// labels, metadata or other stages.
//
// A Filter is a compiled line filter of LogQL. Keeps decides one line, and Search the lines of a whole block. A filter
// also knows which literals a line needs (prefilter.go), so that callers can rule out blocks without reading them.
//
// A Scan looks for a few literals. It compares the two rarest bytes of a literal at many positions at a time: by AVX2
// where the processor has it, otherwise in words of eight bytes. A regular expression is replaced by literals if it
// matches only a few texts. Otherwise it runs only on lines that have the literals that it requires (lineregexp.go).
//
// Filters report their work to a cpupool.Slot, which may be nil. Once the slot's query has ended, results are wrong.
//
// Filters, scans and IP matchers are immutable and safe for concurrent use.
package linematch
