package logline

// escape begins the control codes of terminals.
const escape = 0x1b

func isDigit(c byte) bool  { return c-'0' <= 9 }
func isUpper(c byte) bool  { return c-'A' <= 'Z'-'A' }
func isLower(c byte) bool  { return c-'a' <= 'z'-'a' }
func isLetter(c byte) bool { return isLower(c | 0x20) }
func isWord(c byte) bool   { return isDigit(c) || isLetter(c) || c == '_' }

// at returns b[i], or 0 if i is outside of b.
func at(b []byte, i int) byte {
	if uint(i) < uint(len(b)) {
		return b[i]
	}
	return 0
}

// digitsAt counts the digits that begin at b[i].
func digitsAt(b []byte, i int) int {
	from := i
	for i < len(b) && isDigit(b[i]) {
		i++
	}
	return i - from
}

// lettersAt counts the letters that begin at b[i].
func lettersAt(b []byte, i int) int {
	from := i
	for i < len(b) && isLetter(b[i]) {
		i++
	}
	return i - from
}

// number returns the value of a few digits.
func number(digits []byte) int {
	n := 0
	for _, c := range digits {
		n = n*10 + int(c-'0')
	}
	return n
}

func isNumber(b []byte) bool { return len(b) > 0 && digitsAt(b, 0) == len(b) }

// hasPrefixAt reports whether the prefix begins at b[i].
func hasPrefixAt(b []byte, i int, prefix string) bool {
	return i+len(prefix) <= len(b) && string(b[i:i+len(prefix)]) == prefix
}

// ColorLen returns the length of the terminal's color code at the beginning of b, such as ESC[1;32m, or 0.
func ColorLen(b []byte) int {
	if at(b, 0) != escape || at(b, 1) != '[' {
		return 0
	}
	i := 2
	for isDigit(at(b, i)) || at(b, i) == ';' {
		i++
	}
	if c := at(b, i); c != 'm' && c != 'K' {
		return 0
	}
	return i + 1
}

// skipBlanks returns the index of the first byte from i on that is neither white space nor part of a color code.
func skipBlanks(b []byte, i int) int {
	for i < len(b) && b[i] <= ' ' {
		switch b[i] {
		case ' ', '\t', '\n', '\r':
			i++
		default:
			n := ColorLen(b[i:])
			if n == 0 {
				return i
			}
			i += n
		}
	}
	return i
}

// skipColors returns the index after the color codes that begin at b[i].
func skipColors(b []byte, i int) int {
	for at(b, i) == escape {
		n := ColorLen(b[i:])
		if n == 0 {
			break
		}
		i += n
	}
	return i
}

// wordEnd returns the index of the first white space or control code from i on, or the length of b.
func wordEnd(b []byte, i int) int {
	for i < len(b) && b[i] > ' ' {
		i++
	}
	return i
}
