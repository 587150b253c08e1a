// Package rpc implements the calls between members over gRPC: a server with named handlers, a pool of connections to
// the other members, and the failure detector. No other package uses gRPC. Of the calls, this package knows only
// pings and pushes; package remotequery has those that read a member's memory.
//
// Terms:
//
//   - message: bytes that one side sends as a whole. Config.MaxMessage limits its size; gRPC does not.
//   - frame: a part of a message, at most 1 MiB, as gRPC carries it. A larger message goes in several frames. Flow
//     control (backpressure) makes the sender wait while the reader is slow.
//   - call: one request message and one answer. A stream has one request and any number of answers.
//   - connection class: pushes, calls and streams have a connection to each member of their own, so they do not wait for
//     each other.
//   - peer: the pool's state of a member: its connections, whether it answers, and how fast.
//   - push stream: the stream that carries all pushes to one member. Its messages are batches of pushes.
//
// The tenant and the deadline of the context are sent with every call. errors.Is finds errors of the remote handler
// that are registered with RegisterError. Calls of the local member run the handler directly.
//
// With a secret, the pool connects only to peers that prove it (proof.go).
//
// # Failure detection
//
// A peer is down after the first call that cannot reach it, or after two pings without an answer. It is up again when
// it answers a ping. When it goes down, the calls to it that are running end, and new ones fail at once. Only a failure
// of the peer counts, not a caller whose context has ended.
//
// Three peers are pinged each second in turn, and with them every peer that is down or has calls in flight
// (ping_schedule.go). A peer is pinged at once when a connection breaks. PeerState distinguishes two cases:
//
//	Down           a connection is refused. A caller probes such a peer again, which takes no time.
//	Unresponsive   it does not answer. No caller waits for it.
//
// Neither state says anything about the lines of a peer, which may be running and accept pushes in both cases. Package
// completeness draws no conclusion from them.
//
// A caller can report that a peer is slow. Then Health returns Slow for a while, and callers prefer other members.
//
// # Pushes
//
// FORMAT.md describes the message of a push: each stream with its canonical label text, and the entries in the encoding
// of chunks and of the write-ahead log. A run there is a writeapi.Batch. The entries are encoded once for all replicas
// (writeapi.Memory). The receiver copies the bytes and does not encode them again.
//
// All pushes to a member are sent over its push stream, which stays open. Pushes that arrive while a batch is
// unanswered form the next batch. One call stores all pushes of a tenant in a batch. So the busier the members are, the
// more pushes share the cost of a message.
//
//	Pool.Send              sends a push to a member (push_stream.go)
//	  pushStream.send      waits while a batch is unanswered
//	    drain, sendLocked  a goroutine sends the next batch
//	pushStreamServer.batch receives it (push_stream_server.go)
//	  apply, storeAll      decode it, and store all pushes of a tenant with the function of HandlePush
//
// Lock order: Pool.mu, pushStream.mu, peer.mu. None of them is held during I/O. pushStreamServer.mu, which orders the
// batches of a stream, is held while a batch is stored.
package rpc
