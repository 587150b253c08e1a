package templatefunc

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"reflect"
	"strconv"
	"strings"
	"text/template"

	"github.com/Masterminds/sprig/v3"

	"logstore/internal/truncate"
)

// This file has the functions of templates that calculate. A label or field that is missing or empty counts as 0; a text
// that is no number is an error.

var errOverflow = errors.New("the result does not fit into 64 bits")

// intOf reads a whole number; a fraction is cut off.
func intOf(v any) (int64, error) {
	switch r := reflect.ValueOf(v); r.Kind() {
	case reflect.Invalid:
		return 0, nil
	case reflect.String:
		return intOfText(r.String())
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return r.Int(), nil
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		if r.Uint() > math.MaxInt64 {
			return 0, errOverflow
		}
		return int64(r.Uint()), nil
	case reflect.Float32, reflect.Float64:
		return truncated(r.Float())
	case reflect.Bool:
		if r.Bool() {
			return 1, nil
		}
		return 0, nil
	}
	return 0, noNumber(v)
}

// intOfText reads a decimal number, with leading zeros or not, or one with a prefix such as 0x.
func intOfText(s string) (int64, error) {
	if s == "" {
		return 0, nil
	}
	if n, err := strconv.ParseInt(s, 10, 64); err == nil {
		return n, nil
	}
	if digits := strings.TrimLeft(s, "+-"); len(digits) > 2 && digits[0] == '0' && strings.IndexByte("xXoObB", digits[1]) >= 0 {
		if n, err := strconv.ParseInt(s, 0, 64); err == nil {
			return n, nil
		}
	}
	f, err := floatOfText(s)
	if err != nil {
		return 0, err
	}
	return truncated(f)
}

func truncated(f float64) (int64, error) {
	if !(f > -1<<63 && f < 1<<63) {
		return 0, errOverflow
	}
	return int64(f), nil
}

// floatOf reads a number.
func floatOf(v any) (float64, error) {
	switch r := reflect.ValueOf(v); r.Kind() {
	case reflect.String:
		return floatOfText(r.String())
	case reflect.Float32, reflect.Float64:
		return r.Float(), nil
	}
	n, err := intOf(v)
	return float64(n), err
}

func floatOfText(s string) (float64, error) {
	if s == "" {
		return 0, nil
	}
	f, err := strconv.ParseFloat(s, 64)
	if err != nil || math.IsNaN(f) || math.IsInf(f, 0) {
		return 0, noNumber(s)
	}
	return f, nil
}

func noNumber(v any) error { return fmt.Errorf("%s is not a number", quoted(v)) }

// quoted shows a value in an error, its beginning if it is long.
func quoted(v any) string {
	const most = 64
	s, ok := v.(string)
	if !ok {
		return fmt.Sprintf("a value of type %T", v)
	}
	if len(s) > most {
		return fmt.Sprintf("%q...", truncate.Prefix(s, most))
	}
	return strconv.Quote(s)
}

// foldInts puts whole numbers together from the left. A division by zero is a panic, which templates return as an error.
func foldInts(values []any, op func(z, a, b *big.Int) *big.Int) (int64, error) {
	sum := new(big.Int)
	for i, v := range values {
		n, err := intOf(v)
		if err != nil {
			return 0, err
		}
		if i == 0 {
			sum.SetInt64(n)
		} else if op(sum, sum, big.NewInt(n)); !sum.IsInt64() {
			return 0, errOverflow
		}
	}
	return sum.Int64(), nil
}

func maxInt(z, a, b *big.Int) *big.Int {
	if a.Cmp(b) < 0 {
		a = b
	}
	return z.Set(a)
}

func minInt(z, a, b *big.Int) *big.Int {
	if a.Cmp(b) > 0 {
		a = b
	}
	return z.Set(a)
}

// numberFuncs are the functions that calculate. Those of fractions calculate in decimals, so that 0.1 and 0.2 are 0.3.
func numberFuncs() template.FuncMap {
	m := template.FuncMap{
		"add":     func(v ...any) (int64, error) { return foldInts(v, (*big.Int).Add) },
		"int":     func(v any) (int, error) { n, err := intOf(v); return int(n), err },
		"float64": func(v any) (number, error) { n, err := floatOf(v); return number(n), err },
	}
	for name, op := range map[string]func(z, a, b *big.Int) *big.Int{"sub": (*big.Int).Sub, "div": (*big.Int).Quo, "mod": (*big.Int).Rem} {
		m[name] = func(a, b any) (int64, error) { return foldInts([]any{a, b}, op) }
	}
	for name, op := range map[string]func(z, a, b *big.Int) *big.Int{"mul": (*big.Int).Mul, "max": maxInt, "min": minInt} {
		m[name] = func(a any, v ...any) (int64, error) { return foldInts(append([]any{a}, v...), op) }
	}
	all := sprig.GenericFuncMap()
	addf := all["addf"].(func(...any) float64)
	m["addf"] = func(v ...any) (number, error) {
		v, err := floats(v)
		if err != nil {
			return 0, err
		}
		return number(addf(v...)), nil
	}
	for _, name := range []string{"subf", "mulf", "divf", "maxf", "minf"} {
		f := all[name].(func(any, ...any) float64)
		m[name] = func(a any, v ...any) (number, error) {
			v, err := floats(append([]any{a}, v...))
			if err != nil {
				return 0, err
			}
			return number(f(v[0], v[1:]...)), nil
		}
	}
	for name, f := range map[string]func(float64) float64{"ceil": math.Ceil, "floor": math.Floor} {
		m[name] = func(v any) (number, error) { n, err := floatOf(v); return number(f(n)), err }
	}
	round := all["round"].(func(any, int, ...float64) float64)
	m["round"] = func(v any, digits int, on ...any) (number, error) {
		n, err := floatOf(v)
		if err != nil || len(on) == 0 {
			return number(round(n, digits)), err
		}
		from, err := floatOf(on[0])
		return number(round(n, digits, from)), err
	}
	return m
}

func floats(values []any) ([]any, error) {
	out := make([]any, len(values))
	for i, v := range values {
		f, err := floatOf(v)
		if err != nil {
			return nil, err
		}
		out[i] = f
	}
	return out, nil
}
