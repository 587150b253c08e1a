// Package ingestrules drops, masks and labels the entries of pushes, by the rules of one file.
//
// Compile turns the rules into a Set, and a Loader keeps the Set up to date with the file. The distributor binds the
// Set to each stream of a push (Stream), and applies it to each entry before anything else looks at the entry. So
// limits, errors, hints, the write-ahead log, patterns and tails see only what the rules leave. Lines that move
// between members have passed a distributor, and do not pass the rules again.
//
// Rules run in the order of the file, and each sees the entry as the rules before it left it. Packages syntax and
// pipeline evaluate match. Where an entry has several readings, a mask selects more than the same query would, and
// other rules less (readings.go). A label that a rule sets (set_labels.go) is hidden from later rules: all select by
// the labels that were sent.
//
// Line filters and the searches for literals run over many lines at a time (screen.go).
//
// A mask has three steps. First the detectors (card.go, email.go, bearer.go) find spans in the text without its escapes
// (internal/escapes), and the expression (expression.go) in the text as sent and as decoded (decoded.go). The spans are
// merged and, in JSON, fitted to its tokens (json.go, numbers.go). Then a new text is written: the bytes of a push are
// never changed, since the entries of an OTLP push share them. Entries that masks have made equal get different
// timestamps, because the store keeps only one of equal entries (collisions.go).
//
// The expression also searches attributes as name=value, under each name that they were sent or are stored with
// (names.go). That alone can mask an OTLP attribute that has become a label (labels.go).
//
// Locks: collisions.mu is an innermost lock. A reload swaps one pointer.
package ingestrules
