// Package syslog receives syslog messages over UDP, TCP and TLS, and pushes them to the distributor.
//
// A message takes these steps:
//
//  1. A goroutine for each socket reads frames (udp.go, tcp.go, framer.go) and puts them into the queue. If the queue
//     is full, a connection waits, and a datagram is dropped and counted.
//  2. One goroutine takes the frames in batches. It parses them (message.go), and gives each message its labels
//     (names.go), its timestamp (timestamps.go) and its metadata (converter.go). A line without a header takes them
//     from the last header of its connection (continuation.go).
//  3. The same goroutine pushes the batch (deliver.go). It retries while the store is unavailable or a rate limit is
//     exceeded. Every retry has the same timestamps, so the store drops the entries that it already has.
//
// Syslog has no acknowledgement, so a sender never learns that a message was refused. Therefore a doubt about a header
// never costs a message: an implausible time gives way to the time of arrival, and a message that cannot be read is
// stored whole. Only the limits of the tenant refuse messages.
//
// The parser is our own because the libraries implement the grammars of the RFCs, and most of the work here is with
// headers that break these grammars. Timestamps are read by package logline.
//
// No lock is held during I/O, and no lock is taken while another is held.
package syslog
