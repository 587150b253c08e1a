package wire

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"math"
	"slices"
	"strconv"
	"strings"

	logspb "go.opentelemetry.io/proto/otlp/logs/v1"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// otlpJSON converts OTLP in JSON to protobuf, by the rules of protobuf's JSON mapping: members in lowerCamelCase or as
// in the schema, integers as numbers or strings, null for an absent member, most unknown members skipped; and by OTLP's
// exception, ids in hexadecimal. Unlike the protobuf library it refuses only an invalid record, not the whole request.
type otlpJSON struct {
	scanner
	r *PushRequest
	// records is the number of records that were read and not refused, lines the size of their texts.
	records, lines int
	// inBody is set while the body of a record is read.
	inBody bool
}

var (
	logsFile = logspb.File_opentelemetry_proto_logs_v1_logs_proto
	// logsData has the same fields as ExportLogsServiceRequest.
	logsData = logsFile.Messages().ByName("LogsData")
)

func (d *otlpDecoder) decodeJSON(b []byte) error {
	s := otlpJSON{scanner: scanner{b: b}, r: d.r}
	if s.peek(); s.i == len(b) {
		return nil // as in protobuf, no bytes are no records
	}
	out := d.r.spare[:0]
	if cap(out) < len(b) { // protobuf is shorter than JSON
		if err := d.r.memory.Take(int64(len(b))); err != nil {
			return err
		}
		out = make([]byte, 0, len(b))
	}
	defer func() { d.r.spare = out }()
	return d.r.eachDocument(&s.scanner, func() (err error) {
		begin := len(out)
		s.records, s.lines = 0, 0
		out, err = s.message(out, logsData)
		if err = s.whole(err); err != nil {
			d.r.lost.count += s.records
			return err
		}
		return d.decodeProto(out[begin:])
	})
}

// message appends the fields of an object; null has none.
func (s *otlpJSON) message(dst []byte, m protoreflect.MessageDescriptor) ([]byte, error) {
	if s.null() {
		return dst, nil
	}
	var keys otlpKeys
	err := s.wantObject(func(key []byte) (err error) {
		f := m.Fields().ByJSONName(str(key))
		if f == nil {
			f = m.Fields().ByTextName(str(key))
		}
		switch {
		case f == nil:
			return s.unknownKey(&keys, m, key)
		case s.null():
			return nil
		}
		s.knownKey(&keys, f)
		if f.IsList() {
			return s.wantArray(func() error {
				dst, err = s.element(dst, f)
				return err
			})
		}
		dst, err = s.field(dst, f)
		return err
	})
	if err == nil && keys.unknown.name != "" {
		s.checkKeys(&keys, m)
	}
	return dst, err
}

// element appends an element of a list. An invalid record, scope or resource is refused by itself.
func (s *otlpJSON) element(dst []byte, f protoreflect.FieldDescriptor) ([]byte, error) {
	if f.Message().ParentFile() != logsFile {
		return s.field(dst, f)
	}
	outer, from, records, lines := s.bad, len(dst), s.records, s.lines
	s.bad = nil
	dst, err := s.field(dst, f)
	if f.Message().Name() == "LogRecord" {
		s.records++
	}
	if s.bad != nil {
		s.r.refuse(Refused{Reason: RefusedEntry, Count: 1, Lines: s.records - records, Bytes: s.lines - lines}, s.bad.Error)
		dst, s.records, s.lines = dst[:from], records, lines
	}
	s.bad = outer
	return dst, err
}

// field appends a value with its tag.
func (s *otlpJSON) field(dst []byte, f protoreflect.FieldDescriptor) ([]byte, error) {
	switch f.Kind() {
	case protoreflect.MessageKind:
		dst = protowire.AppendTag(dst, f.Number(), protowire.BytesType)
		from, isBody, outer := len(dst), f.Name() == "body", s.inBody
		s.inBody = outer || isBody
		dst, err := s.message(dst, f.Message())
		s.inBody = outer
		if body := dst[from:]; isBody && len(body) > 0 && body[0] == otlpTag1Bytes {
			text, _ := protowire.ConsumeBytes(body[1:])
			s.lines += len(text)
		}
		var size [binary.MaxVarintLen64]byte
		n := binary.PutUvarint(size[:], uint64(len(dst)-from))
		return slices.Insert(dst, from, size[:n]...), err
	case protoreflect.StringKind, protoreflect.BytesKind:
		s.peek()
		at := s.i
		text, err := s.wantString()
		if f.Kind() == protoreflect.BytesKind {
			text = s.bytes(at, text, strings.HasSuffix(string(f.Name()), "_id"))
		}
		return protowire.AppendBytes(protowire.AppendTag(dst, f.Number(), protowire.BytesType), text), err
	}
	n, err := s.number(f)
	switch f.Kind() {
	case protoreflect.Fixed64Kind, protoreflect.DoubleKind:
		return protowire.AppendFixed64(protowire.AppendTag(dst, f.Number(), protowire.Fixed64Type), n), err
	case protoreflect.Fixed32Kind:
		return protowire.AppendFixed32(protowire.AppendTag(dst, f.Number(), protowire.Fixed32Type), uint32(n)), err
	}
	return protowire.AppendVarint(protowire.AppendTag(dst, f.Number(), protowire.VarintType), n), err
}

// bytes decodes an id in hexadecimal, or bytes in base64 of either alphabet, with or without padding, in place.
func (s *otlpJSON) bytes(at int, text []byte, isID bool) []byte {
	decode, wanted := hex.Decode, "an id in hexadecimal"
	if !isID {
		decode, wanted = base64.RawStdEncoding.Decode, "bytes in base64"
		for i, c := range text {
			switch c {
			case '-':
				text[i] = '+'
			case '_':
				text[i] = '/'
			}
		}
		for len(text) > 0 && text[len(text)-1] == '=' {
			text = text[:len(text)-1]
		}
	}
	n, err := decode(text, text)
	if err != nil {
		s.reject(at, "expected %s", wanted)
		return nil
	}
	return text[:n]
}

// numbers has the names of the numeric kinds in errors.
var numbers = map[protoreflect.Kind]string{
	protoreflect.BoolKind: "true or false", protoreflect.DoubleKind: "a number", protoreflect.EnumKind: "a severity number",
	protoreflect.Int64Kind: "an integer", protoreflect.Fixed64Kind: "an unsigned integer",
	protoreflect.Uint32Kind: "an unsigned integer of 32 bits", protoreflect.Fixed32Kind: "an unsigned integer of 32 bits",
}

// number reads a number, or a string with one, and returns its bits.
func (s *otlpJSON) number(f protoreflect.FieldDescriptor) (n uint64, err error) {
	if c := s.peek(); c == '{' || c == '[' {
		return 0, s.wrong(numbers[f.Kind()])
	}
	at := s.i
	text, err := s.text()
	if err != nil {
		return 0, err
	}
	var bad error
	switch f.Kind() {
	case protoreflect.BoolKind:
		switch string(text) {
		case "true":
			n = 1
		case "false":
		default:
			bad = strconv.ErrSyntax
		}
	case protoreflect.DoubleKind:
		var v float64
		v, bad = strconv.ParseFloat(str(text), 64)
		n = math.Float64bits(v)
	case protoreflect.EnumKind:
		if named := f.Enum().Values().ByName(protoreflect.Name(str(text))); named != nil {
			return uint64(named.Number()), nil
		}
		var v int64
		v, bad = strconv.ParseInt(str(text), 10, 32)
		n = uint64(v)
	case protoreflect.Int64Kind:
		var v int64
		v, bad = strconv.ParseInt(str(text), 10, 64)
		n = uint64(v)
	case protoreflect.Fixed64Kind:
		n, bad = strconv.ParseUint(str(text), 10, 64)
	default:
		n, bad = strconv.ParseUint(str(text), 10, 32)
	}
	if bad != nil {
		s.reject(at, "expected %s, found %q", numbers[f.Kind()], truncateTime(text, 40))
	}
	return n, nil
}
