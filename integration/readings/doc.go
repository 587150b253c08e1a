// Package readings keeps a record of what the store guesses of the lines of common programs, so that each changed guess
// shows in a diff. The record has today's readings, the wrong ones too: it says what the store does, not what it should
// do. This command rewrites it:
//
//	go test ./integration/readings -update
//
// Each file in testdata has one format. Its head, the lines that begin with #, says where the input came from. A
// section begins with "=== FORM", and is stored as one service:
//
//	file       the lines of a file, for logstore push
//	container  the same, for a file that a container runtime has written
//	api        entries for the push API, each as {"line": "...", "metadata": {...}}
//	otlp       OpenTelemetry records with plain JSON values. {"resource": {...}} applies to the records below it
//
// The files names-* and joining-* have no single format. They are there so that a name that is lost from the tables of
// IDs, levels and durations, or a lost rule of joining, changes a reading. A new name needs an entry there.
//
// Input lines begin with ">". In them ␛ stands for the escape character, and ␠ for a blank at the end. The test writes
// all other lines. It puts the readings of each entry below the input lines of that entry, so the record also shows
// which lines were joined. Empty readings are left out, and <line> stands for the whole stored line.
//
//	time       the timestamp that logstore push has found, for a file in UTC that was last changed at lastChange
//	level      the stored level, and whether a search for errors finds the entry
//	line       the stored line, if it differs from the input lines
//	message    the message and its field
//	title      the text that stands for the entry in lists
//	cause      the exception and its root cause
//	error      the field that has the error, and its text
//	request    the HTTP request, with the fields that have it
//	searchable the parts of that request that a search can ask for
//	duration   the duration, with seconds only if its unit is known
//	compared   the value that a search finds under the name duration
//	trace      the ID that Trace follows
//	row        the row of logstore search in a terminal, without its time
//	alert      what an alert quotes of the entry
//	notes      what logstore search says once about all rows of the section
//
// The other readings are the remaining members of an entry's "meaning" in the HTTP API, under their own names. A new
// member therefore appears in the record by itself.
//
// The file meaning.sum ties the store's readings to logql.Meaning. If one of them changes, the test fails even with
// -update, until that number is raised. New entries need no raise.
//
// The readings come from the binary's HTTP API, and from the commands push and search. These commands run in the test's
// process, because starting the binary hundreds of times would take most of the time.
package readings
