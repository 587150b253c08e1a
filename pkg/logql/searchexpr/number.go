package searchexpr

import (
	"cmp"
	"math"
	"strconv"
	"strings"
	"time"

	"logstore/internal/bytesize"

	"logstore/pkg/format/logline"
)

// Unit is the way in which a number is written.
type Unit uint8

// The units: 12, 1.5s and 20KB.
const (
	Plain Unit = iota
	Duration
	Size
)

// NoNumber stands in place of the name of a unit for a value that is no quantity.
const NoNumber = "text"

// String names the unit of Quantity.Base.
func (u Unit) String() string { return [...]string{"number", "seconds", "bytes"}[u] }

// Quantity is a number. A duration is in nanoseconds, and a size in bytes.
type Quantity struct {
	Value float64
	Unit  Unit
	// exact is the text of a plain number that is too large for Value to tell it from its neighbours.
	exact string
}

// Base returns a duration in seconds, a size in bytes, and a plain number as it is.
func (q Quantity) Base() float64 {
	if q.Unit == Duration {
		return q.Value / float64(time.Second)
	}
	return q.Value
}

// Scaled returns the float that a number is parsed to if it is written with this mantissa and this power of ten.
func Scaled(mantissa int64, exponent int) float64 {
	const maxExactPower = 22
	if m := float64(mantissa); math.Abs(m) < maxExact && max(exponent, -exponent) <= maxExactPower {
		// Both operands are exact, so the result is rounded only once.
		if exponent < 0 {
			return m / math.Pow10(-exponent)
		}
		return m * math.Pow10(exponent)
	}
	var buf [32]byte
	text := append(strconv.AppendInt(buf[:0], mantissa, 10), 'e')
	v, _ := strconv.ParseFloat(string(strconv.AppendInt(text, int64(exponent), 10)), 64) // An overflow is infinite.
	return v
}

// maxExact is the first integer that shares its float with another one.
const maxExact = 1 << 53

// compare orders two quantities of one unit.
func (q Quantity) compare(other Quantity) int {
	if q.Value != other.Value || q.exact == "" {
		return cmp.Compare(q.Value, other.Value)
	}
	x, okX := ParseDecimal(q.exact)
	y, okY := ParseDecimal(other.exact)
	if !okX || !okY {
		return 0
	}

	// The floats are equal, and so are the signs.
	order := cmp.Or(cmp.Compare(x.point, y.point), strings.Compare(x.digits, y.digits))
	if x.negative {
		return -order
	}
	return order
}

// Scale has the units of plain numbers beside a duration and beside a size. Zero means milliseconds, and bytes.
type Scale struct {
	Time  time.Duration
	Bytes float64
}

// convert gives a plain number a unit.
func (s Scale) convert(q Quantity, unit Unit) Quantity {
	factor := cmp.Or(s.Bytes, 1)
	if unit == Duration {
		factor = float64(cmp.Or(s.Time, time.Millisecond))
	}
	return Quantity{Value: math.Round(q.Value * factor), Unit: unit}
}

// ParseQuantity reads a number, a duration or a size. It ignores white space around them.
func ParseQuantity(text string) (Quantity, bool) {
	text = strings.TrimSpace(text)
	letters := false
	for i := range len(text) {
		c := text[i]
		if c-'0' <= 9 || c == '.' || c == '-' || c == '+' {
			continue
		}
		if i == 0 {
			return Quantity{}, false
		}
		letters = letters || c|0x20 != 'e'
	}

	if !letters {
		v, err := strconv.ParseFloat(text, 64)
		q := Quantity{Value: v}
		if math.Abs(v) >= maxExact {
			q.exact = text
		}
		return q, err == nil
	}
	if d, err := time.ParseDuration(strings.Replace(text, " ", "", 1)); err == nil {
		return Quantity{Value: float64(d), Unit: Duration}, true
	}
	v, err := bytesize.ParseFloat(text)
	return Quantity{Value: math.Round(v), Unit: Size}, err == nil
}

// Bound is a comparison with a quantity or a level. Op is one of <, <=, ==, >= and >.
type Bound struct {
	Op string
	Quantity
	// Level is set in place of the quantity for a bound such as level>=error.
	Level logline.Level
}

// Holds reports whether a value is within the bound.
func (b Bound) Holds(v Quantity, scale Scale) bool {
	switch {
	case v.Unit == b.Unit:
	case v.Unit == Plain:
		v = scale.convert(v, b.Unit)
	case b.Unit == Plain:
		b.Quantity = scale.convert(b.Quantity, v.Unit)
	default:
		return false
	}

	return b.admits(v.compare(b.Quantity))
}

// admits reports whether a value is within the bound, given the result of comparing the two.
func (b Bound) admits(order int) bool {
	switch {
	case order < 0:
		return b.Op[0] == '<'
	case order > 0:
		return b.Op[0] == '>'
	}
	return len(b.Op) == 2
}

// Decimal is a number in a form that is equal for all its spellings. Unlike a float it keeps all digits of an ID.
type Decimal struct {
	negative bool
	// The number is 0.digits times ten to the power of point. The digits neither begin nor end with a zero.
	digits string
	point  int
}

// maxExponent keeps a hexadecimal ID such as 1e4021 from being a number.
const maxExponent = 308

// ParseDecimal reads a number as programs print it. Codes such as 007 and 12e34 are no numbers.
func ParseDecimal(text string) (Decimal, bool) {
	text, negative := strings.CutPrefix(strings.TrimPrefix(text, "+"), "-")
	whole, text := cutDigits(text)
	fraction := ""
	if rest, ok := strings.CutPrefix(text, "."); ok {
		fraction, text = cutDigits(rest)
	}
	if whole == "" && fraction == "" || len(whole) > 1 && whole[0] == '0' {
		return Decimal{}, false
	}

	exponent := 0
	if text != "" {
		if text[0]|0x20 != 'e' || len(whole) != 1 {
			return Decimal{}, false
		}
		var err error
		exponent, err = strconv.Atoi(text[1:])
		if err != nil || exponent < -maxExponent || exponent > maxExponent {
			return Decimal{}, false
		}
	}

	digits := strings.TrimLeft(whole+fraction, "0")
	if digits == "" {
		return Decimal{}, true
	}
	d := Decimal{negative, strings.TrimRight(digits, "0"), len(digits) - len(fraction) + exponent}
	return d, text == "" || whole != "0"
}

func cutDigits(text string) (digits, rest string) {
	n := 0
	for n < len(text) && text[n]-'0' <= 9 {
		n++
	}
	return text[:n], text[n:]
}

// Marks returns texts of which each spelling of the number has one.
func (d Decimal) Marks() []string {
	var plain string
	switch {
	case d.digits == "":
		return []string{"0"}
	case d.point <= 0:
		plain = "." + strings.Repeat("0", -d.point) + d.digits
	case d.point < len(d.digits):
		plain = d.digits[:d.point] + "." + d.digits[d.point:]
	default:
		plain = d.digits + strings.Repeat("0", d.point-len(d.digits))
	}

	if len(d.digits) == 1 {
		return []string{plain, d.digits + ".", d.digits + "e", d.digits + "E"}
	}
	return []string{plain, d.digits[:1] + "." + d.digits[1:]}
}
