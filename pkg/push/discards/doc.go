// Package discards counts the lines that one member has refused or dropped during the last day, names their senders,
// and explains each reason. Metrics have similar counts, but without a Prometheus they cannot say whether a loss is
// recent, and they never say whose it is.
//
// A sender is a stream, a client's address and a user, as far as they are known. No line, body, error text or
// credential is kept or logged. The numbers of keys and senders, the size of a stream's text and the rate of log
// messages are bounded, since clients choose them.
//
// The counts are in memory only, and start again with the process.
package discards
