// Package logline reads the header that a logger writes before its message: time, level, host, process, thread, logger
// and call site. It also reads the request of an access log. Level detection, `logstore push`, patterns and the
// comparison of two intervals all use it, so that they agree on where the message of a line begins.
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
// Nothing in the package allocates, and the work for a header is bounded, however long the line is. Results point into
// the line.
package logline
