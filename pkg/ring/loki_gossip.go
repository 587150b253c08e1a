package ring

import (
	"bufio"
	"bytes"
	"compress/lzw"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"

	"github.com/hashicorp/go-msgpack/v2/codec"
)

// The few messages of Loki's gossip by which a member recognizes Loki. FORMAT.md describes them.

// kindLokiStream is the first byte of a connection on which Loki sends a stream of memberlist.
const kindLokiStream = 2

// The types of memberlist's messages.
const (
	messagePing       = 0
	messageAck        = 2
	messagePushPull   = 6
	messageCompressed = 9
)

// pingNumber is the sequence number of all pings. Each ping has a connection of its own.
const pingNumber = 1

// writePing writes a ping that names no node, so that any node answers it. A ping changes nothing in the receiver.
func writePing(w io.Writer) error {
	message := bytes.NewBuffer([]byte{messagePing})
	if err := codec.NewEncoder(message, &codec.MsgpackHandle{}).Encode(struct{ SeqNo uint32 }{pingNumber}); err != nil {
		return err
	}
	_, err := message.WriteTo(w)
	return err
}

// readAck returns nil if the next message answers the ping of writePing.
func readAck(r io.Reader) error {
	body, err := openMessage(r, messageAck)
	if err != nil {
		return err
	}
	var ack struct{ SeqNo uint32 }
	if err := body.Decode(&ack); err != nil {
		return err
	}
	if ack.SeqNo != pingNumber {
		return errors.New("the gossip reply does not match the ping that was sent")
	}
	return nil
}

// readJoin returns the addresses of the live nodes in a request to join, at most maxLokis of them. It returns none for
// a periodic exchange of state, which also reaches a member that has merely got the address of a former node.
func readJoin(r io.Reader) ([]string, error) {
	body, err := openMessage(r, messagePushPull)
	if err != nil {
		return nil, err
	}
	var header struct {
		Nodes int
		Join  bool
	}
	if err := body.Decode(&header); err != nil || !header.Join {
		return nil, err
	}

	var addrs []string
	for i := 0; i < header.Nodes && len(addrs) < maxLokis; i++ {
		var node struct {
			Addr  []byte
			Port  uint16
			State int
		}
		if err := body.Decode(&node); err != nil {
			return nil, err
		}
		const alive = 0
		if ip := net.IP(node.Addr); node.State == alive && ip.To16() != nil {
			addrs = append(addrs, net.JoinHostPort(ip.String(), strconv.Itoa(int(node.Port))))
		}
	}
	return addrs, nil
}

// openMessage returns the decoder of the next message, which must have the wanted type, and may be compressed.
func openMessage(r io.Reader, want byte) (*codec.Decoder, error) {
	plain := bufio.NewReader(io.LimitReader(r, maxFrame))
	kind, err := plain.ReadByte()
	if err == nil && kind == messageCompressed {
		var compressed struct{ Buf []byte }
		if err := codec.NewDecoder(plain, &codec.MsgpackHandle{}).Decode(&compressed); err != nil {
			return nil, err
		}
		plain = bufio.NewReader(io.LimitReader(lzw.NewReader(bytes.NewReader(compressed.Buf), lzw.LSB, 8), maxFrame))
		kind, err = plain.ReadByte()
	}
	if err != nil {
		return nil, err
	}
	if kind != want {
		return nil, fmt.Errorf("unexpected gossip message type %d, expected %d", kind, want)
	}
	return codec.NewDecoder(plain, &codec.MsgpackHandle{}), nil
}
