package templatefunc

import (
	"cmp"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"math"
	"reflect"
	"strconv"
	"strings"
	"text/template"
)

// This file has the numbers of templates: how those that functions return are printed, and those that fromJson finds.

// number is a result that prints all its digits and never an exponent. To conditions and to printf it is a float64.
type number float64

func (n number) String() string { return strconv.FormatFloat(float64(n), 'f', -1, 64) }

// Format implements fmt.Formatter.
func (n number) Format(s fmt.State, verb rune) {
	_, precise := s.Precision()
	switch whole := float64(n) == math.Trunc(float64(n)) && math.Abs(float64(n)) < 1<<63; {
	case verb == 's', verb == 'v' && !precise:
		_, _ = fmt.Fprintf(s, fmt.FormatString(s, 's'), n.String()) // the state reports no error
	case verb == 'd' && whole:
		_, _ = fmt.Fprintf(s, fmt.FormatString(s, 'd'), int64(n))
	default:
		_, _ = fmt.Fprintf(s, fmt.FormatString(s, verb), float64(n))
	}
}

// written is a number of a JSON document that a float64 does not print as it is written there, such as 12.50 or one of
// 18 digits. It is never zero: conditions take a text that is not empty as true.
type written string

// Format implements fmt.Formatter.
func (w written) Format(s fmt.State, verb rune) {
	_, precise := s.Precision()
	if verb == 's' || verb == 'v' && !precise {
		_, _ = fmt.Fprintf(s, fmt.FormatString(s, 's'), string(w))
		return
	}
	if n, err := strconv.ParseInt(string(w), 10, 64); err == nil && strings.ContainsRune("dxXobc", verb) {
		_, _ = fmt.Fprintf(s, fmt.FormatString(s, verb), n)
		return
	}
	f, _ := strconv.ParseFloat(string(w), 64) // an infinity if it is too large
	number(f).Format(s, verb)
}

// readJSON decodes a document whose numbers print as they are written; only a zero is always 0.
func readJSON(s string) (any, error) {
	d := jsontext.NewDecoder(strings.NewReader(s), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	v, err := readValue(d)
	if err != nil {
		return nil, err
	}
	if _, err := d.ReadToken(); !errors.Is(err, io.EOF) {
		return nil, errors.New("unexpected data after the JSON document")
	}
	return v, nil
}

// readValue decodes the next value with the numbers of templates. The decoder bounds the depth. Package json would
// need UseNumber, with which it decodes by reflection.
func readValue(d *jsontext.Decoder) (any, error) {
	token, err := d.ReadToken()
	if err != nil {
		return nil, err
	}
	switch token.Kind() {
	case '"':
		return token.String(), nil
	case 't', 'f':
		return token.Bool(), nil
	case '0':
		digits := token.String()
		if f, err := strconv.ParseFloat(digits, 64); err == nil && (f == 0 || number(f).String() == digits) {
			return number(f), nil
		}
		return written(digits), nil
	case '[':
		list := []any{}
		for d.PeekKind() != ']' {
			v, err := readValue(d)
			if err != nil {
				return nil, err
			}
			list = append(list, v)
		}
		_, err = d.ReadToken()
		return list, err
	case '{':
		members := map[string]any{}
		for d.PeekKind() != '}' {
			if token, err = d.ReadToken(); err != nil {
				return nil, err
			}
			name := token.String()
			if members[name], err = readValue(d); err != nil {
				return nil, err
			}
		}
		_, err = d.ReadToken()
		return members, err
	}
	return nil, nil
}

// comparisons stand in place of those of text/template where there are numbers of fromJson: a number is one, whether it
// has a fraction or not.
var comparisons = template.FuncMap{
	"eq": func(a any, others ...any) (bool, error) {
		if len(others) == 0 {
			return false, errors.New("missing argument for comparison")
		}
		for _, b := range others {
			if c, err := compareValues(a, b, true); err != nil || c == 0 {
				return err == nil, err
			}
		}
		return false, nil
	},
	"ne": func(a, b any) (bool, error) { c, err := compareValues(a, b, true); return c != 0, err },
	"lt": func(a, b any) (bool, error) { c, err := compareValues(a, b, false); return c < 0, err },
	"le": func(a, b any) (bool, error) { c, err := compareValues(a, b, false); return c <= 0, err },
	"gt": func(a, b any) (bool, error) { c, err := compareValues(a, b, false); return c > 0, err },
	"ge": func(a, b any) (bool, error) { c, err := compareValues(a, b, false); return c >= 0, err },
}

// compareValues returns how two numbers or two texts compare. Other values can only be equal or not.
func compareValues(a, b any, equality bool) (int, error) {
	x, xText := a.(string)
	y, yText := b.(string)
	switch {
	case xText && yText:
		return strings.Compare(x, y), nil
	case isNumber(a) && isNumber(b):
		m, errM := intOf(a)
		n, errN := intOf(b)
		f, errF := floatOf(a)
		g, errG := floatOf(b)
		if errM == nil && errN == nil && f == float64(m) && g == float64(n) {
			return cmp.Compare(m, n), nil // floats have less digits
		}
		return cmp.Compare(f, g), errors.Join(errF, errG)
	case equality && reflect.TypeOf(a) == reflect.TypeOf(b) && (a == nil || reflect.TypeOf(a).Comparable()):
		if a == b {
			return 0, nil
		}
		return 1, nil
	case equality && (a == nil || b == nil):
		return 1, nil // a field that the document lacks
	}
	return 0, errors.New("incompatible types for comparison")
}

func isNumber(v any) bool {
	if _, ok := v.(written); ok {
		return true
	}
	k := reflect.ValueOf(v).Kind()
	return k >= reflect.Int && k <= reflect.Float64 && k != reflect.Uintptr
}
