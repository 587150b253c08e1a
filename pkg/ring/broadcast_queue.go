package ring

import "github.com/hashicorp/memberlist"

// broadcastQueue is memberlist's queue with a placeholder that is too large to be sent.
//
// memberlist numbers its messages from 1 again whenever the queue is empty, even for the moment in which it replaces or
// sends the only message. Of two messages with the same number and size, one is then dropped, and the peers learn of
// that change only at the next exchange of states. The placeholder keeps the queue from being empty.
type broadcastQueue struct {
	memberlist.TransmitLimitedQueue
}

func newBroadcastQueue(nodes func() int, retransmitFactor int) *broadcastQueue {
	q := &broadcastQueue{}
	q.NumNodes = nodes
	q.RetransmitMult = retransmitFactor
	q.QueueBroadcast(message{name: "placeholder", b: make([]byte, maxPacket+1)})
	return q
}

// NumQueued returns the number of messages that are still to be sent.
func (q *broadcastQueue) NumQueued() int { return q.TransmitLimitedQueue.NumQueued() - 1 }
