package syslog

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
)

// maxCountDigits bounds the length of an octet count.
const maxCountDigits = 8

// errSilence is returned by a connection on which nothing has arrived for a while. The next read may succeed. It is a
// net.Error with Temporary, after which crypto/tls keeps a connection usable.
var errSilence = os.ErrDeadlineExceeded

// framer splits the bytes of a connection into messages (RFC 6587). It detects the framing of each message: a number
// is an octet count only if a space and a priority follow it. Any other message ends with a line feed or a NUL, with
// the connection, or when the sender falls silent.
type framer struct {
	in *bufio.Reader
	// skipBytes and skipLine describe the rest of a message that was too long. The next call discards it.
	skipBytes int
	skipLine  bool
}

func newFramer(r io.Reader) *framer { return &framer{in: bufio.NewReader(r)} }

// next returns the next message, which may be empty, in memory of its own. The message is truncated if it is longer
// than limit, or if the connection has ended before the octet count. A message can come with an error.
func (f *framer) next(limit int) (data []byte, truncated bool, err error) {
	if err := f.skip(); err != nil {
		return nil, false, err
	}
	count, prefix := f.peekCount()
	if prefix == 0 {
		data, f.skipLine, err = f.readLine(limit)
		return data, f.skipLine, err
	}
	_, _ = f.in.Discard(prefix) // The prefix is buffered.
	for len(data) < min(count, limit) && err == nil {
		var chunk []byte
		chunk, err = f.take(min(count, limit) - len(data))
		data = append(data, chunk...)
	}
	f.skipBytes = count - len(data)
	return data, f.skipBytes > 0, err
}

// skip discards the rest of the last message.
func (f *framer) skip() error {
	for f.skipBytes > 0 {
		chunk, err := f.take(f.skipBytes)
		if err != nil {
			return err
		}
		f.skipBytes -= len(chunk)
	}
	for f.skipLine {
		chunk, err := f.peek(1)
		if err != nil {
			return err
		}
		n := lineLength(chunk)
		f.skipLine = n == len(chunk)
		_, _ = f.in.Discard(n) // These bytes are buffered.
	}
	return nil
}

// peekCount returns the octet count of the next message and the length of its prefix, which is 0 if there is no count.
// It waits for more bytes only while those that have arrived could begin a count.
func (f *framer) peekCount() (count, prefix int) {
	for need := 1; ; {
		b, err := f.peek(need)
		count, prefix, decided := octetCount(b)
		if decided || err != nil {
			return count, prefix
		}
		need = len(b) + 1
	}
}

// octetCount reads the prefix of "52 <13>". It is undecided if b is too short to tell whether it has such a prefix.
func octetCount(b []byte) (count, prefix int, decided bool) {
	n := countDigits(b[:min(len(b), maxCountDigits)])
	if n == 0 {
		return 0, 0, len(b) > 0
	}
	if rest := b[n:]; !bytes.HasPrefix(rest, []byte(" <")) {
		return 0, 0, len(rest) > 0 && string(rest) != " "
	}
	rest := b[n+2:]
	digits := countDigits(rest[:min(len(rest), 3)])
	if digits == 0 || at(rest, digits) != '>' {
		return 0, 0, digits < len(rest)
	}
	return number(b[:n]), n + 1, true
}

// readLine reads a message and its terminator. If the message is longer than limit, it leaves the rest unread.
func (f *framer) readLine(limit int) (data []byte, tooLong bool, err error) {
	for {
		if _, err := f.in.Peek(1); errors.Is(err, errSilence) {
			return data, false, nil
		} else if err != nil {
			return data, false, err
		}
		chunk, _ := f.in.Peek(f.in.Buffered())
		n, room := lineLength(chunk), limit-len(data)
		data = append(data, chunk[:min(n, room)]...)
		if n > room {
			return data, true, nil
		}
		_, _ = f.in.Discard(min(n+1, len(chunk))) // These bytes are buffered.
		if n < len(chunk) {
			return data, false, nil
		}
	}
}

// lineLength returns the index of the first line feed or NUL, or the length of b.
func lineLength(b []byte) int {
	for _, terminator := range [...]byte{'\n', 0} {
		if i := bytes.IndexByte(b, terminator); i >= 0 {
			b = b[:i]
		}
	}
	return len(b)
}

// peek waits for n bytes, however long the sender is silent, and returns all bytes that are buffered.
func (f *framer) peek(n int) ([]byte, error) {
	for {
		if _, err := f.in.Peek(n); !errors.Is(err, errSilence) {
			b, _ := f.in.Peek(f.in.Buffered())
			return b, err
		}
	}
}

// take waits for some bytes, and consumes at most n. They are valid until the next read.
func (f *framer) take(n int) ([]byte, error) {
	b, err := f.peek(1)
	b = b[:min(n, len(b))]
	_, _ = f.in.Discard(len(b)) // These bytes are buffered.
	return b, err
}
