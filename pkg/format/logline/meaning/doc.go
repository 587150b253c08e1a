// Package meaning says what an entry means, from its line, its structured metadata or both. The web page, the commands,
// the tools for agents, patterns, the comparison of two time ranges and alerts all ask it, and know no names of fields.
//
//	question                                   answer
//	what happened, and why did it fail?        Entry.Message, Entry.Exception, Entry.Error
//	in which request, and how long did it run? Entry.Request, Entry.Trace, Entry.Duration
//	what else does the record say?             Entry.Attributes
//	how is it told in little room?             Entry.Title, Entry.Quote, Shorten
//	which entries have the same error?         Entry.Failure, Entry.SameError
//
// A name of OpenTelemetry's semantic conventions outranks a usual name, which outranks a guess from a suffix. Among
// equals the first field of the line counts, and then the first of the metadata. No unit is guessed.
//
// Nothing here is stored or decides what a query matches, so the rules may change with any release. The rules that do
// are in package logline.
package meaning
