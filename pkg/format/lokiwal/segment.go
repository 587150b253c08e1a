package lokiwal

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"logstore/internal/decbuf"
)

// ErrUnreadable is wrapped by the errors about a damaged log, or one of another version of Loki.
var ErrUnreadable = errors.New("damaged or unknown write-ahead log")

// ErrTorn is returned for a segment that ends within a record. That is no damage at the end of a log: Loki was killed
// before it acknowledged the record.
var ErrTorn = fmt.Errorf("%w: the last record is incomplete", ErrUnreadable)

var errMissingPart = fmt.Errorf("%w: a part of a record is missing", ErrUnreadable)

const (
	pageSize       = 32 << 10
	fragmentHeader = 7
)

// The kinds of fragments.
const (
	padding = iota
	wholeRecord
	firstPart
	middlePart
	lastPart
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// eachRecord calls fn with the records of a segment. A record is valid only during the call. It goes on after damage
// and after an error of fn, and returns the first of these. It returns ErrTorn if only the last record is incomplete.
func eachRecord(segment io.Reader, fn func(record []byte) error) error {
	page := make([]byte, pageSize)
	var record []byte
	var failed, torn error
	inRecord := false
	for {
		n, err := io.ReadFull(segment, page)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
			return err
		}

		// Fragments may end with zeros, so padding begins where only zeros follow the last one.
		padded := n - len(bytes.TrimRight(page[:n], "\x00"))
		for d := (decbuf.Buf{B: page[:n]}); len(d.B) > padded; {
			failed = cmp.Or(failed, torn) // More follows, so it was damage.
			rest := d.B
			kind, part := readFragment(&d)
			if err := d.Err(ErrUnreadable); err != nil {
				if inRecord = false; isCut(rest[:len(rest)-padded]) {
					torn = err
				} else {
					failed = cmp.Or(failed, err)
				}
				break // The next page begins with a fragment.
			}
			begins := kind == wholeRecord || kind == firstPart
			if begins == inRecord {
				failed = cmp.Or(failed, errMissingPart)
			}
			if begins {
				record, inRecord = record[:0], true
			}
			record = append(record, part...)
			if inRecord && (kind == wholeRecord || kind == lastPart) {
				failed, inRecord = cmp.Or(failed, fn(record)), false
			}
		}
	}
	if failed == nil && (inRecord || torn != nil) {
		return ErrTorn
	}
	return failed
}

// isCut reports whether b is the beginning of a fragment that was not written to its end.
func isCut(b []byte) bool {
	if b[0] == padding || b[0] > lastPart {
		return false
	}
	if len(b) < fragmentHeader {
		return true
	}
	size := fragmentHeader + int(binary.BigEndian.Uint16(b[1:]))
	return len(b) < size && size <= pageSize
}

func readFragment(d *decbuf.Buf) (kind byte, part []byte) {
	kind = d.Byte()
	high, low := d.Byte(), d.Byte()
	sum := d.Be32()
	part = d.Take(uint64(high)<<8 | uint64(low))
	if kind == padding || kind > lastPart || sum != crc32.Checksum(part, castagnoli) {
		d.Fail("a record fragment has an unknown type or a bad checksum")
	}
	return kind, part
}
