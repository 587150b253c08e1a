package rpc

import "encoding/binary"

// PushParts is a message of EncodePush, taken apart without decoding its streams.
type PushParts struct {
	// Streams is the number of streams.
	Streams int
	// Hash is the hash of the first stream.
	Hash uint64

	body []byte
}

// SplitPush takes a message of EncodePush apart. It fails if the message has a version that is not known here. The
// result refers to the message.
func SplitPush(message []byte) (PushParts, error) {
	d := newDecoder(message)
	p := PushParts{Streams: d.int()}
	p.body = d.B
	p.Hash = d.Le64()
	return p, d.err()
}

// Add appends a copy of the streams of another message. The receiver must be the zero value, or a result of Add.
func (p *PushParts) Add(other PushParts) {
	if p.Streams == 0 {
		p.Hash = other.Hash
	}
	p.Streams += other.Streams
	p.body = append(p.body, other.body...)
}

// Size returns the bytes of the streams.
func (p *PushParts) Size() int { return len(p.body) }

// Message returns a new message with all streams, as EncodePush would.
func (p *PushParts) Message() []byte {
	b := append(getMessage(1+binary.MaxVarintLen64+len(p.body)), formatVersion)
	return append(binary.AppendUvarint(b, uint64(p.Streams)), p.body...)
}
