package bytesize

import (
	"errors"
	"math"
	"strconv"
	"strings"
)

// Errors of invalid sizes.
var (
	ErrNumber = errors.New("a size must begin with a number")
	ErrUnit   = errors.New("unknown size unit")
	ErrLarge  = errors.New("size too large")
)

// units are the prefixes of B in their order.
const units = "KMGTPE"

// Parse parses a size of a query such as 5KB, 1.5 MiB or 100b. Case is ignored, and the B is optional.
func Parse(text string) (uint64, error) {
	n, err := ParseFloat(text)
	if err == nil && n >= math.MaxUint64 {
		return 0, ErrLarge
	}
	return uint64(n), err
}

// ParseFloat is Parse for sizes with fractions of a byte, or of any length.
func ParseFloat(text string) (float64, error) {
	end, whole := 0, uint64(0)
	for end < len(text) && text[end]-'0' <= 9 {
		whole = whole*10 + uint64(text[end]-'0')
		end++
	}
	n := float64(whole)
	if end == 0 || end > 15 || end < len(text) && text[end] == '.' {
		for end < len(text) && (text[end]-'0' <= 9 || text[end] == '.') {
			end++
		}
		var err error
		if n, err = strconv.ParseFloat(text[:end], 64); err != nil {
			return 0, ErrNumber
		}
	}
	if end == len(text) {
		return n, nil
	}
	scale := unitSize(strings.TrimSpace(text[end:]))
	if scale == 0 {
		return 0, ErrUnit
	}
	return n * scale, nil
}

var (
	thousands = [...]float64{1e3, 1e6, 1e9, 1e12, 1e15, 1e18}
	binary    = [...]float64{1 << 10, 1 << 20, 1 << 30, 1 << 40, 1 << 50, 1 << 60}
)

// unitSize returns the number of bytes of a unit of a query, 0 if it is unknown.
func unitSize(name string) float64 {
	if name == "" || len(name) == 1 && lower(name[0]) == 'b' {
		return 1
	}
	power := strings.IndexByte(units, name[0]&^0x20)
	if power < 0 || len(name) > 3 {
		return 0
	}
	switch {
	case len(name) == 1, len(name) == 2 && lower(name[1]) == 'b':
		return thousands[power]
	case lower(name[1]) == 'i' && (len(name) == 2 || lower(name[2]) == 'b'):
		return binary[power]
	}
	return 0
}

// lower returns the lower case of a letter, and no letter for other characters.
func lower(c byte) byte { return c | 0x20 }

// Format formats a size exactly: 5KB, 3MiB, 1537B. Parse is its inverse.
func Format(n uint64) string {
	const exact = 1 << 53 // larger numbers are not exact in a float64
	for power := len(units) - 1; power >= 0; power-- {
		if size := uint64(thousands[power]); n >= size && n%size == 0 && n/size < exact {
			return strconv.FormatUint(n/size, 10) + units[power:power+1] + "B"
		}
		if size := uint64(binary[power]); n >= size && n%size == 0 && n/size < exact {
			return strconv.FormatUint(n/size, 10) + units[power:power+1] + "iB"
		}
	}
	return strconv.FormatUint(n, 10) + "B"
}

// Short formats a size in decimal units with about two digits: 9.0kB, 35kB, 120MB.
func Short(n float64) string {
	if n < 10 {
		return strconv.FormatFloat(n, 'f', 0, 64) + "B"
	}
	unit := "B"
	if power := powerOf(n, 1000, units); power > 0 {
		n /= thousands[power-1]
		unit = "kMGTPE"[power-1:power] + unit
	}
	n = math.Floor(n*10+0.5) / 10
	digits := 0
	if n < 10 {
		digits = 1
	}
	return strconv.FormatFloat(n, 'f', digits, 64) + unit
}

// powerOf returns how often a size can be divided by the base, at most once for each unit.
func powerOf(n, base float64, units string) int {
	power := 0
	for ; n >= base && power < len(units); power++ {
		n /= base
	}
	return power
}
