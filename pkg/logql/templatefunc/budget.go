package templatefunc

import "errors"

const (
	// maxOutput bounds one text that a template makes, in bytes.
	maxOutput = 4 << 20
	// maxMade bounds all text that the stages of a query make of one line.
	maxMade = 16 << 20
)

// ErrOutput is the error of a template whose text does not fit into the budget.
var ErrOutput = errors.New(
	"the template produces too much text: the limits are 4 MiB per operation and 16 MiB per line")

// Budget counts what all templates of a query do for one line. The zero value is an unused budget.
type Budget struct {
	// made is how much text the templates have made, including what they dropped.
	made int
	// steps counts the rounds of loops and the calls of templates.
	steps int
}

// Made returns how many bytes of text have been made.
func (b *Budget) Made() int { return b.made }

// Room returns how many bytes the next text may have. It is negative once the budget is exceeded.
func (b *Budget) Room() int { return min(maxOutput, maxMade-b.made) }

// Add counts n bytes of text that the caller has made of Segments.
func (b *Budget) Add(n int) { b.made += n }

// take counts n bytes of text that a template made. What is refused was made, too.
func (b *Budget) take(n int) error {
	b.made += n
	if n > maxOutput || b.made > maxMade {
		return ErrOutput
	}
	return nil
}

// Fits reports whether simple templates, one after the other, are sure to stay within the budget of a line. longest is
// the most bytes that the line or a label has before them.
func Fits(templates [][]Segment, longest int64) bool {
	made := int64(0)
	for _, segments := range templates {
		line := max(longest, made)
		for _, seg := range segments {
			if seg.Text == "" {
				made += line
			}
			if made += int64(len(seg.Text)); made > maxOutput {
				return false
			}
		}
	}
	return true
}
