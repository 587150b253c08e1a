package bytesize

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// limitUnits are the units of a configuration, in capitals.
var limitUnits = map[string]float64{
	"B": 1, "K": 1 << 10, "KB": 1 << 10, "KIB": 1 << 10, "M": 1 << 20, "MB": 1 << 20, "MIB": 1 << 20,
	"G": 1 << 30, "GB": 1 << 30, "GIB": 1 << 30, "T": 1 << 40, "TB": 1 << 40, "TIB": 1 << 40, "P": 1 << 50, "PB": 1 << 50, "PIB": 1 << 50,
}

// ParseLimit parses a size of a configuration: 4MB, 1.5GiB, 63KB1023B. Each number has a unit.
func ParseLimit(text string) (int64, error) {
	s := strings.ToUpper(strings.TrimSpace(text))
	if s == "" {
		return 0, ErrNumber
	}
	var total float64
	for s != "" {
		i := 0
		for i < len(s) && (s[i] >= '0' && s[i] <= '9' || s[i] == '.') {
			i++
		}
		n, err := strconv.ParseFloat(s[:i], 64)
		if err != nil {
			return 0, ErrNumber
		}
		j := i
		for j < len(s) && (s[j] < '0' || s[j] > '9') {
			j++
		}
		unit, ok := limitUnits[strings.TrimSpace(s[i:j])]
		if !ok {
			return 0, ErrUnit
		}
		total += n * unit
		s = s[j:]
	}
	if total >= math.MaxInt64 {
		return 0, ErrLarge
	}
	return int64(total), nil
}

// FormatLimit formats a size exactly, in the greatest unit that divides it: 256KB, 1536KB, 0B. ParseLimit is its inverse.
func FormatLimit(n int64) string {
	for power := 5; power > 0 && n > 0; power-- {
		if size := int64(1) << (10 * power); n%size == 0 {
			return strconv.FormatInt(n/size, 10) + units[power-1:power] + "B"
		}
	}
	return strconv.FormatInt(n, 10) + "B"
}

// ShortLimit formats a size with two decimals at most: 100B, 3MB, 1.5KB.
func ShortLimit(n int64) string {
	power := powerOf(float64(n), 1024, units[:5])
	if power == 0 {
		return strconv.FormatInt(n, 10) + "B"
	}
	s := strconv.FormatFloat(float64(n)/binary[power-1], 'f', 2, 64)
	return strings.TrimRight(strings.TrimRight(s, "0"), ".") + units[power-1:power] + "B"
}

// FormatIEC formats a size in binary units (IEC), where the reader cannot know the rule: 100 B, 1.5 KiB.
func FormatIEC(n int64) string {
	power := powerOf(float64(n), 1024, units[:4])
	if power == 0 {
		return fmt.Sprintf("%d B", n)
	}
	return fmt.Sprintf("%.1f %siB", float64(n)/binary[power-1], units[power-1:power])
}
