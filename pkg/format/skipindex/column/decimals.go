package column

import (
	"encoding/binary"
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"

	"logstore/internal/decbuf"
)

// Nearly each line has another duration, size or time, so a dictionary of their texts saves nothing. A column of
// decimals splits each value into its digits, which are packed as one number, and its form: the sign, the place of the
// point and the unit. -1.50ms has the digits 150. Decoding gives the same Column as a dictionary does.

const (
	// maxDigits bounds the digits of a value, so that they fit into 60 bits.
	maxDigits = 18
	// maxUnit bounds the bytes after the digits.
	maxUnit = 8
	// The first byte of a form has the number of digits after the point, and formNegative.
	formNegative = 1 << 7
	// maxEntries is the maximum number of entries of a valid block, as in package chunk.
	maxEntries = 256 << 20
)

// IsDecimals reports whether an encoded column is one of decimals. The empty dictionary begins with two zeros.
func IsDecimals(column []byte) bool { return len(column) > 1 && column[0] == 0 && column[1] != 0 }

// FitsDecimals reports whether a column of decimals can hold a value.
func FitsDecimals(value string) bool {
	var form [1 + maxUnit]byte
	_, _, ok := splitDecimal(form[:0], value)
	return ok
}

// splitDecimal appends the form of a value. ok is false if appendDecimal would not restore the value.
func splitDecimal(dst []byte, value string) (form []byte, digits uint64, ok bool) {
	first := byte(0)
	if value != "" && value[0] == '-' {
		first, value = formNegative, value[1:]
	}
	end, point := 0, -1
	for ; end < len(value); end++ {
		if digit := value[end] - '0'; digit <= 9 {
			digits = 10*digits + uint64(digit)
		} else if value[end] == '.' && point < 0 {
			point = end
		} else {
			break
		}
	}
	whole, fraction := end, 0
	if point >= 0 {
		whole, fraction = point, end-point-1
	}
	padded := whole > 1 && value[0] == '0'
	ok = whole > 0 && !padded && point != end-1 && whole+fraction <= maxDigits && len(value)-end <= maxUnit
	return append(append(dst, first|byte(fraction)), value[end:]...), digits, ok
}

// appendDecimal appends the value of a form and its digits.
func appendDecimal(dst []byte, form string, digits uint64) []byte {
	if form[0]&formNegative != 0 {
		dst = append(dst, '-')
	}
	fraction := int(form[0] &^ formNegative)
	if fraction == 0 {
		return append(strconv.AppendUint(dst, digits, 10), form[1:]...)
	}
	var buffer [24]byte
	at := len(buffer)
	for range fraction {
		at--
		buffer[at], digits = '0'+byte(digits%10), digits/10
	}
	at--
	buffer[at] = '.'
	for more := true; more; more = digits > 0 {
		at--
		buffer[at], digits = '0'+byte(digits%10), digits/10
	}
	return append(append(dst, buffer[at:]...), form[1:]...)
}

func isValidForm(form string) bool {
	return len(form) >= 1 && len(form) <= 1+maxUnit && form[0]&^formNegative < maxDigits
}

// decimal is a value in a column of decimals. Its form has a number from 1.
type decimal struct{ digits, form uint64 }

// decimalScratch has the reusable memory for encoding and decoding decimals.
type decimalScratch struct {
	builder Builder
	forms   Column
	// values are the distinct values, and table is a hash table of their numbers.
	values []decimal
	table  []uint32
	digits []uint64
	bytes  []byte
}

var decimalScratches = sync.Pool{New: func() any { return new(decimalScratch) }}

// Decimals returns the column as one of decimals, in a block with so many entries. It returns nil if some value is no
// decimal, or if the dictionary is likely to be shorter once it is compressed. Set must have been called at most once
// for each entry, in their order.
func (b *Builder) Decimals(entries int) []byte {
	const repeats, compression = 8, 2
	if b.Values() <= linearValues || b.Values()*repeats < len(b.cells) {
		return nil
	}
	s := decimalScratches.Get().(*decimalScratch)
	defer decimalScratches.Put(s)
	s.builder.Reset()
	s.values, s.digits = s.values[:0], s.digits[:0]
	for i := range b.Values() {
		form, digits, ok := splitDecimal(s.bytes[:0], b.Value(i+1))
		if s.bytes = form; !ok {
			return nil
		}
		s.values = append(s.values, decimal{digits, uint64(s.builder.Number(view(form)))})
	}
	for _, c := range b.cells {
		v := s.values[c.number-1]
		s.builder.cells = append(s.builder.cells, cell{c.entry, uint32(v.form)})
		s.digits = append(s.digits, v.digits)
	}

	s.bytes = s.builder.Append(s.bytes[:0], entries)
	forms := len(s.bytes)
	s.bytes = decbuf.AppendString(binary.AppendUvarint(append(s.bytes, 0), uint64(entries)), s.bytes[:forms])
	s.bytes = AppendPacked(s.bytes, s.digits)
	if len(s.bytes)-forms > b.DictionaryBytes()/compression+len(b.cells)*bits.Len(uint(b.Values()))/8 {
		return nil
	}
	return slices.Clone(s.bytes[forms:])
}

// decimalSeed keeps senders from choosing numbers that collide.
var decimalSeed = rand.Uint64() //nolint:gosec // It is not observable.

func (d decimal) hash() uint64 {
	high, low := bits.Mul64(d.digits^bits.Reverse64(d.form)^decimalSeed, 0xe7037ed1a0b428db)
	return high ^ low
}

// decodeDecimals decodes a column of decimals, and reports whether it is valid.
func (c *Column) decodeDecimals(data []byte) bool {
	s := decimalScratches.Get().(*decimalScratch)
	defer s.release()
	if !s.read(data) {
		return false
	}
	c.Index = s.number(c.Index[:0])
	// If the text moves as it grows, the earlier values keep its old memory.
	c.text, c.Values = c.text[:0], slices.Grow(c.Values[:0], len(s.values))
	for _, v := range s.values {
		from := len(c.text)
		c.text = appendDecimal(c.text, s.forms.Values[v.form-1], v.digits)
		c.Values = append(c.Values, view(c.text[from:]))
	}
	return true
}

// DecodeNumbers decodes a column of decimals without making their texts, which takes most of the time of Decode. Each
// entry with a value gets its own element of Values, which is empty, and the number at the same place of the result.
// ok is false for another column, and if a value has a unit, or more digits than a float64.
func (c *Column) DecodeNumbers(data []byte, entries int, reused []float64) (numbers []float64, ok bool) {
	s := decimalScratches.Get().(*decimalScratch)
	defer s.release()
	valid := IsDecimals(data) && s.read(data) && len(s.forms.Index) == entries
	hasUnit := func(form string) bool { return len(form) > 1 }
	if !valid || slices.ContainsFunc(s.forms.Values, hasUnit) {
		return reused, false
	}
	numbers, c.Index = reused[:0], c.Index[:0]
	for _, number := range s.forms.Index {
		if number == 0 {
			c.Index = append(c.Index, 0)
			continue
		}
		form, digits := s.forms.Values[number-1][0], s.digits[len(numbers)]
		if digits > 1<<53 {
			return numbers, false
		}
		// The quotient of two exact floats is the nearest float, which is what parsing the text yields.
		v := float64(digits) / math.Pow10(int(form&^formNegative))
		if form&formNegative != 0 {
			v = -v
		}
		numbers = append(numbers, v)
		c.Index = append(c.Index, uint64(len(numbers)))
	}
	c.Values = zeroed(c.Values, len(numbers))
	return numbers, true
}

// release returns the scratch to its pool, without the pointers into the column that was read.
func (s *decimalScratch) release() {
	clear(s.forms.Values)
	decimalScratches.Put(s)
}

// read decodes the forms and the digits of a column, and reports whether they are valid.
func (s *decimalScratch) read(data []byte) bool {
	entries, n := binary.Uvarint(data[1:])
	if n <= 0 || entries > maxEntries {
		return false
	}
	forms, digits, ok := decbuf.CutSection(data[1+n:])
	if !ok || IsDecimals(forms) || !s.forms.Decode(forms, int(entries)) {
		return false
	}
	if slices.ContainsFunc(s.forms.Values, func(form string) bool { return !isValidForm(form) }) {
		return false
	}
	count := 0
	for _, form := range s.forms.Index {
		count += int(min(form, 1))
	}
	s.digits, ok = ReadPacked(s.digits[:0], digits, count)
	return ok
}

// number finds the distinct values that were read, and appends the number of each entry's value.
func (s *decimalScratch) number(index []uint64) []uint64 {
	size := 2 << bits.Len(uint(len(s.digits)))
	s.table, s.values = zeroed(s.table, size), s.values[:0]
	digits, mask := s.digits, uint64(size-1)
	for _, form := range s.forms.Index {
		if form == 0 {
			index = append(index, 0)
			continue
		}
		v := decimal{digits[0], form}
		digits = digits[1:]
		place := v.hash() & mask
		for s.table[place] != 0 && s.values[s.table[place]-1] != v {
			place = (place + 1) & mask
		}
		if s.table[place] == 0 {
			s.values = append(s.values, v)
			s.table[place] = uint32(len(s.values))
		}
		index = append(index, uint64(s.table[place]))
	}
	return index
}
