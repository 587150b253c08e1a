package cli

import (
	"os"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/term"
	"golang.org/x/text/width"
)

// defaultColumns is the width of a terminal that does not tell its size.
const defaultColumns = 80

// Columns returns the width of the terminal that shows the standard output, or 0 for a pipe or a file. $COLUMNS
// overrides the terminal's own width.
func (o *IO) Columns() int {
	if !o.OnTerminal() {
		return 0
	}
	text, _ := o.Env("COLUMNS")
	if n, err := strconv.Atoi(text); err == nil && n > 0 {
		return n
	}
	if file, ok := unwrap(o.Stdout).(*os.File); ok {
		if n, _, err := term.GetSize(int(file.Fd())); err == nil && n > 0 {
			return n
		}
	}
	return defaultColumns
}

// Wrap breaks a line into lines of at most some columns, at spaces where it can. The lines after the first begin with
// an indent.
func Wrap(line, indent string, columns int) (out []string) {
	for {
		// Each line takes a character beyond the indent, however narrow the terminal is.
		used, end, space := 0, len(line), 0
		for i, r := range line {
			if r == ' ' && i > len(indent) {
				space = i
			}
			if used += columnsOf(r); used > columns && i > len(indent) {
				end = i
				break
			}
		}
		if end == len(line) {
			return append(out, line)
		}
		if space > end/2 {
			end = space
		}
		out = append(out, strings.TrimRight(line[:end], " "))
		if line = indent + strings.TrimLeft(line[end:], " "); line == indent {
			return out
		}
	}
}

// Cell returns a text on one line, with the escapes that the standard output would add, so that Width can measure it.
func (o *IO) Cell(text string) string {
	text = OneLine(text)
	terminal, ok := o.Stdout.(*sanitizer)
	if !ok {
		return text
	}
	var shown strings.Builder
	// The line break ends a colour, which would run into the next cell. A Builder does not fail.
	_, _ = (&sanitizer{w: &shown, colours: terminal.colours}).Write([]byte(text + "\n"))
	return strings.TrimSuffix(shown.String(), "\n")
}

// Width returns the columns that a text takes on a terminal.
func Width(text string) (columns int) {
	for i, r := range text {
		if r == '\x1b' {
			columns -= len(colourCode.FindString(text[i:]))
		}
		columns += columnsOf(r)
	}
	return columns
}

func columnsOf(r rune) int {
	if unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf) { // Combining marks and joiners.
		return 0
	}
	if kind := width.LookupRune(r).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
		return 2
	}
	return 1
}
