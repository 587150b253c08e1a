package logline

import "bytes"

// crashPhrases begin the lines in which runtimes announce a crash. An ellipsis stands for any text. A report with a
// word such as "fatal" needs no phrase, because that word is its level.
var crashPhrases = newPhrases(
	// Java
	"Exception in thread ",
	"Terminating due to java.lang.",
	"Aborting due to java.lang.",
	"# There is insufficient memory for the Java Runtime",
	// Python and Lua
	"Traceback (most recent call last)",
	"  + Exception Group Traceback (",
	"stack traceback:",
	// Go and Zig
	"panic: ",
	"SIGSEGV: segmentation violation",
	"SIGABRT: abort",
	"SIGILL: illegal instruction",
	"thread … panic: ",
	// Node.js
	"Uncaught …Error",
	"Uncaught …xception",
	"[UnhandledPromiseRejection: ",
	"(node:…) UnhandledPromiseRejectionWarning: ",
	"(Use `node --trace-uncaught ",
	// Rust
	"thread '… panicked at ",
	"thread '… has overflowed its stack",
	"memory allocation of … bytes failed",
	// .NET and Dart
	"Unhandled exception.",
	"Unhandled exception:",
	"Unhandled Exception:",
	"Stack overflow.",
	"Process terminated. ",
	"Process is terminat… due to StackOverflowException",
	// Erlang and Elixir
	"=CRASH REPORT==",
	"Kernel pid terminated ",
	"** (…Error) ",
	"** (exit) ",
	"** (EXIT",
	// C, C++ and Objective-C
	"terminate called ",
	"*** … detected ***",
	"*** Terminating app due to uncaught exception",
	"double free or corruption",
	"corrupted size vs. prev_size",
	"corrupted double-linked list",
	"free(): ",
	"malloc(): ",
	"realloc(): ",
	"munmap_chunk(): ",
	"Assertion failed: ",
	// Shells
	"Segmentation fault",
	"Aborted …(core dumped)",
	"Illegal instruction",
	"Floating point exception",
	// Linux and systemd
	"Kernel panic - ",
	"segfault at ",
	"Out of memory: Kill",
	"Memory cgroup out of memory: Kill",
	"Process … dumped core.",
)

// namedCrashPhrases follow the name of a program or a place, and a colon.
var namedCrashPhrases = newPhrases(
	"panic serving ",                   // Go's net/http
	"terminating … uncaught exception", // libc++abi
	"[BUG] ",                           // Ruby
	"segfault at ",                     // Linux
	"Main process exited, code=dumped", // systemd
	// bash
	"line … Segmentation fault",
	"line … (core dumped)",
	"line … Aborted  ",
	"line … Killed  ",
)

// phrase has the texts before and after the ellipsis.
type phrase struct {
	prefix []byte
	later  []byte
}

// phrases are indexed by their first byte.
type phrases [256][]phrase

func newPhrases(texts ...string) *phrases {
	p := new(phrases)
	for _, text := range texts {
		prefix, later, _ := bytes.Cut([]byte(text), []byte("…"))
		p[text[0]] = append(p[text[0]], phrase{prefix, later})
	}
	return p
}

// match reports whether a line begins with one of the phrases.
func (p *phrases) match(line []byte) bool {
	for _, candidate := range p[at(line, 0)] {
		if rest, ok := bytes.CutPrefix(line, candidate.prefix); ok && bytes.Contains(rest, candidate.later) {
			return true
		}
	}
	return false
}
