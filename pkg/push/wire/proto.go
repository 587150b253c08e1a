package wire

import (
	"errors"
	"fmt"
	"io"

	"google.golang.org/protobuf/encoding/protowire"
)

// The wire types of protobuf that are read.
const (
	typeVarint  = 0
	typeFixed64 = 1
	typeBytes   = 2
	typeFixed32 = 5
)

// varint reads a varint at b[i:] and returns the index after it.
func varint(b []byte, i int) (uint64, int, error) {
	v, n := protowire.ConsumeVarint(b[i:])
	if n < 0 {
		return 0, 0, protoError(n, errProtoOverflow)
	}
	return v, i + n, nil
}

// protoError returns the error for a negative length from protowire: errShort if the message is truncated, else other.
func protoError(n int, other error) error {
	if errors.Is(protowire.ParseError(n), io.ErrUnexpectedEOF) {
		return errShort
	}
	return other
}

// shortSpan is span for lengths encoded in one or two bytes, as most are. It is small enough to be inlined. to is 0 for
// a longer encoding or if the field exceeds b.
func shortSpan(b []byte, i int) (from, to int) {
	if i+1 >= len(b) {
		return 0, 0
	}
	n := int(b[i])
	if n >= 0x80 {
		i++
		n += int(b[i])<<7 - 0x80
		if b[i] >= 0x80 {
			return 0, 0
		}
	}
	i++
	if to = i + n; to > len(b) {
		return 0, 0
	}
	return i, to
}

// field reads the number and type of the field at b[i:].
func field(b []byte, i int) (tag uint64, next int, err error) {
	tag, next, err = varint(b, i)
	if err == nil && (tag>>3 == 0 || tag>>3 > 1<<29-1) {
		err = fmt.Errorf("proto: illegal tag %d (wire type %d)", tag>>3, tag&7)
	}
	return tag, next, err
}

// span reads a length at b[i:] and returns the bounds of the bytes after it, which are inside b.
func span(b []byte, i int) (from, to int, err error) {
	v, i, err := varint(b, i)
	if err != nil {
		return 0, 0, err
	}
	if v > uint64(len(b)-i) {
		return 0, 0, errShort
	}
	return i, i + int(v), nil
}

// skipField returns the index after the value of an unknown field.
func skipField(b []byte, i int, tag uint64) (int, error) {
	n := protowire.ConsumeFieldValue(protowire.Number(tag>>3), protowire.Type(tag&7), b[i:])
	if n < 0 {
		return 0, protoError(n, fmt.Errorf("proto: illegal wireType %d of field %d", tag&7, tag>>3))
	}
	return i + n, nil
}

// lenSize is the size of a field of n bytes with its tag and length. All fields here have tags of one byte.
func lenSize(n int) int { return 1 + protowire.SizeBytes(n) }

func appendBytes(dst []byte, tag byte, s string) []byte {
	return protowire.AppendString(append(dst, tag), s)
}
