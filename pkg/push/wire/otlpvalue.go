package wire

import (
	"encoding/base64"
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"

	"logstore/internal/jsonscan"
)

// otlpKind is the kind of an attribute's value or a body.
type otlpKind uint8

const (
	otlpNone otlpKind = iota
	otlpString
	otlpBool
	otlpInt
	otlpDouble
	otlpBytes
	otlpArray
	otlpMap
)

// otlpValue is an AnyValue. Its bytes alias the request's body.
type otlpValue struct {
	kind otlpKind
	// num has the bits of a bool, an integer or a double.
	num uint64
	// text is a string, or the content of bytes.
	text []byte
	// children are the elements of an array or a map; nil if there are none.
	children *otlpChildren
}

// otlpChildren is separate from otlpValue to keep that small: few values have elements.
type otlpChildren struct {
	array []otlpValue
	attrs []otlpAttr
}

func (v *otlpValue) array() []otlpValue {
	if v.children == nil {
		return nil
	}
	return v.children.array
}

func (v *otlpValue) attrs() []otlpAttr {
	if v.children == nil {
		return nil
	}
	return v.children.attrs
}

// otlpAttr is a KeyValue.
type otlpAttr struct {
	key   string
	value otlpValue
}

// valueText returns the text of a value, for a line or a label.
func (r *PushRequest) valueText(v *otlpValue) []byte {
	if v.kind == otlpString {
		return v.text
	}
	from := len(r.text)
	switch v.kind {
	case otlpBool, otlpInt, otlpDouble:
		r.text = appendScalar(r.text, v)
	case otlpBytes:
		r.text = base64.StdEncoding.AppendEncode(r.text, v.text)
	case otlpArray, otlpMap:
		r.text = appendJSON(r.text, v)
	}
	return r.text[from:len(r.text):len(r.text)]
}

func appendScalar(dst []byte, v *otlpValue) []byte {
	switch v.kind {
	case otlpBool:
		return strconv.AppendBool(dst, v.num != 0)
	case otlpInt:
		return strconv.AppendInt(dst, int64(v.num), 10)
	}
	return appendFloat(dst, math.Float64frombits(v.num))
}

// appendFloat appends a float in JSON's format; those that JSON does not have are written as NaN, +Inf and -Inf.
func appendFloat(dst []byte, f float64) []byte {
	if text, err := json.Marshal(f); err == nil {
		return append(dst, text...)
	}
	return strconv.AppendFloat(dst, f, 'f', -1, 64)
}

// appendJSON writes a value as compact JSON with sorted keys; of equal keys the last one counts.
func appendJSON(dst []byte, v *otlpValue) []byte {
	switch v.kind {
	case otlpNone:
		return append(dst, "null"...)
	case otlpString:
		return jsonscan.AppendString(dst, str(v.text))
	case otlpBytes:
		dst = append(dst, '"')
		dst = base64.StdEncoding.AppendEncode(dst, v.text)
		return append(dst, '"')
	case otlpArray:
		dst = append(dst, '[')
		for i := range v.array() {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = appendJSON(dst, &v.children.array[i])
		}
		return append(dst, ']')
	case otlpMap:
		return appendJSONMap(dst, v.attrs())
	case otlpDouble:
		if f := math.Float64frombits(v.num); math.IsNaN(f) || math.IsInf(f, 0) {
			return append(appendFloat(append(dst, '"'), f), '"')
		}
	}
	return appendScalar(dst, v)
}

func appendJSONMap(dst []byte, attrs []otlpAttr) []byte {
	slices.SortStableFunc(attrs, func(a, b otlpAttr) int { return strings.Compare(a.key, b.key) })
	dst = append(dst, '{')
	n := len(dst)
	for i := range attrs {
		if i+1 < len(attrs) && attrs[i+1].key == attrs[i].key {
			continue
		}
		if len(dst) > n {
			dst = append(dst, ',')
		}
		dst = append(jsonscan.AppendString(dst, attrs[i].key), ':')
		dst = appendJSON(dst, &attrs[i].value)
	}
	return append(dst, '}')
}
