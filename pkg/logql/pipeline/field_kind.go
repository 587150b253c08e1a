package pipeline

import (
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"logstore/internal/bytesize"
	"logstore/pkg/format/skipindex"
)

// KindOf returns the kind of a value. It tries the kinds in Loki's order.
func KindOf(v string) skipindex.FieldKind {
	if kind := decimalKind(v); kind != skipindex.NoKind {
		return kind
	}
	if v != "" && v[0] > '9' && v[0] < utf8.RuneSelf && len(v) > len("infinity") {
		return skipindex.String // All longer values of other kinds begin with a digit, a sign, a point or a blank.
	}
	if _, err := strconv.ParseInt(v, 10, 64); err == nil {
		return skipindex.Int
	}
	if _, err := strconv.ParseFloat(v, 64); err == nil {
		return skipindex.Float
	}
	if _, err := strconv.ParseBool(v); err == nil {
		return skipindex.Boolean
	}
	if trimmed := strings.TrimSpace(v); isDuration(trimmed) {
		if trimmed != v {
			return skipindex.String // LogQL cannot read "3m\r" as a duration, but would read it as 3 MB.
		}
		return skipindex.Duration
	}
	if _, ok := SizeWithUnit(v); ok {
		return skipindex.ByteSize
	}
	return skipindex.String
}

func isDuration(v string) bool {
	_, err := time.ParseDuration(v)
	return err == nil
}

// decimalKind returns the kind of a few digits with at most one point, which most numbers are, and NoKind for other
// values. The errors of strconv would cost ingest an allocation for each value.
func decimalKind(v string) skipindex.FieldKind {
	const maxLength = 18 // fits into an int64
	if v == "" || v == "." || len(v) > maxLength {
		return skipindex.NoKind
	}
	kind := skipindex.Int
	for i := range len(v) {
		switch {
		case v[i]-'0' <= 9:
		case v[i] == '.' && kind == skipindex.Int:
			kind = skipindex.Float
		default:
			return skipindex.NoKind
		}
	}
	return kind
}

// SizeWithUnit reads a size such as 5KB, 1.5 MiB or 12b. A number without a unit is none.
func SizeWithUnit(s string) (float64, bool) {
	n, err := bytesize.ParseFloat(s)
	return n, err == nil && strings.ContainsFunc(s, unicode.IsLetter)
}
