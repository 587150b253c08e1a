// Package logline reads a line, for all features that need to: searches, skip indexes, patterns, the comparison of two
// intervals, the tools for agents, the commands and the web page.
//
//	question                       answer
//	where does the message begin?  Parse
//	which fields has the line?     Reader.Fields, Reader.Lookup, Assigned
//	which of them can be clicked?  Reader.Offers
//	does it wrap another line?     Reader.Wrapped, WrappedLines
//	which level has the entry?     Detector, whose order is in evidence.go; LevelOfName, Level.Class
//	do its labels hide an error?   IsHiddenError, LevelOfEntry
//	does it report a crash?        IsCrash, ReportLineOf
//	is it a part of a trace?       IsFrame, IsCause
//	which request has the line?    Reader.Request, RequestFields
//	how long did its work take?    Reader.Latency
//	what does a name measure?      IsLatencyName, UnitOfName, BytesOfName
//
// # Headers
//
// A header is what a logger writes before its message: time, level, host, process, thread, logger and call site.
//
// The parser knows shapes of fields, not formats of programs. It walks the fields of a line from the left:
//
//   - An anchor is a field that prose does not contain by accident: a time, a level in capitals or brackets, a call
//     site, syslog's tag. It extends the header up to its end.
//   - Brackets and separators extend a header that has an anchor.
//   - Any other word is pending. It becomes part of the header only if an anchor, or after one word a separator,
//     follows soon. The second word of prose ends the walk.
//
// In doubt a word belongs to the message. A header may wrap another one, as syslog and container runtimes wrap the
// lines of programs. Lines in JSON or logfmt have no header: their fields have names.
//
// Parse does not allocate, and its work is bounded, however long the line is. Results point into the line.
package logline
