package refeval

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"strconv"
	"strings"
	"text/template"
	"time"
)

// print executes a template. One that fails changes nothing and sets the error of the line.
func (l *Line) print(text string, from map[string]string) (string, bool) {
	var out strings.Builder
	funcs := template.FuncMap{
		"__timestamp__": func() time.Time { return time.Unix(0, l.time) },
		"unixEpoch":     time.Time.Unix,
		"__line__":      func() string { return l.Text }, "upper": strings.ToUpper, "lower": strings.ToLower, "fromJson": fromJSON,
		"duration": converted(seconds), "bytes": converted(bytes), "int": func(v any) (string, error) { return whole((*big.Int).Add, v, 0) },
		"ceil": func(v any) (string, error) { return rounded(v, 1) }, "floor": func(v any) (string, error) { return rounded(v, -1) },
	}
	for name, op := range map[string]func(z, x, y *big.Int) *big.Int{"add": (*big.Int).Add, "sub": (*big.Int).Sub, "mul": (*big.Int).Mul} {
		funcs[name] = func(a, b any) (string, error) { return whole(op, a, b) }
	}
	for name, op := range map[string]func(z, x, y *big.Rat) *big.Rat{"addf": (*big.Rat).Add, "subf": (*big.Rat).Sub, "mulf": (*big.Rat).Mul} {
		funcs[name] = func(a, b any) (string, error) {
			x, errX := decimal(a)
			y, errY := decimal(b)
			if err := errors.Join(errX, errY); err != nil {
				return "", err
			}
			return digits(op(x, x, y)), nil
		}
	}
	if template.Must(template.New("").Option("missingkey=zero").Funcs(funcs).Parse(text)).Execute(&out, from) != nil {
		l.fail("TemplateFormatErr")
		return "", false
	}
	return out.String(), true
}

// fromJSON decodes a document whose numbers keep their digits. An invalid one has no fields. A field of a number or a
// string is an error.
func fromJSON(text string) any {
	var out any
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if d.Decode(&out) != nil || d.More() {
		return map[string]any{}
	}
	return out
}

func converted(read func(string) (float64, error)) func(string) (string, error) {
	return func(s string) (string, error) {
		v, err := read(s)
		return strconv.FormatFloat(v, 'f', -1, 64), err
	}
}

// decimal parses a number, of which a float64 keeps some 16 digits. Missing and empty values are 0.
func decimal(v any) (*big.Rat, error) {
	text := fmt.Sprint(v)
	if v == nil || v == false || text == "" {
		return new(big.Rat), nil
	}
	if v == true {
		return big.NewRat(1, 1), nil
	}
	f, err := number(text)
	if err != nil || f-f != 0 {
		return nil, strconv.ErrSyntax
	}
	r, _ := new(big.Rat).SetString(strconv.FormatFloat(f, 'g', -1, 64))
	return r, nil
}

// digits formats the nearest float64.
func digits(r *big.Rat) string {
	f, _ := r.Float64()
	return strconv.FormatFloat(f, 'f', -1, 64)
}

// whole calculates with integers, which keep all digits; fractions are truncated.
func whole(op func(z, x, y *big.Int) *big.Int, a, b any) (string, error) {
	var n [2]*big.Int
	for i, v := range []any{a, b} {
		var ok bool
		if n[i], ok = new(big.Int).SetString(fmt.Sprint(v), 10); ok {
			continue
		}
		r, err := decimal(v)
		if err != nil {
			return "", err
		}
		n[i] = new(big.Int).Quo(r.Num(), r.Denom())
	}
	z := op(new(big.Int), n[0], n[1])
	if !n[0].IsInt64() || !n[1].IsInt64() || !z.IsInt64() {
		return "", strconv.ErrRange
	}
	return z.String(), nil
}

// rounded returns the next integer above a value, or below it.
func rounded(v any, direction int64) (string, error) {
	r, err := decimal(v)
	if err != nil {
		return "", err
	}
	n := new(big.Int).Quo(r.Num(), r.Denom())
	if !r.IsInt() && int64(r.Sign()) == direction {
		n.Add(n, big.NewInt(direction))
	}
	return digits(new(big.Rat).SetInt(n)), nil
}
