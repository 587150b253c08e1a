package regexpcost

import (
	"regexp/syntax"

	"logstore/internal/membudget"
)

const (
	// Large is the number of instructions from which optional work on an expression is left out, because its memory is
	// not counted.
	Large = 16 << 10

	// runesPerInstruction is how many runes of a character class take the memory of one instruction.
	runesPerInstruction = 8
	// expressionBytes is for the literals and tables with which an expression is searched for.
	expressionBytes = 16 << 10
	// regexpBytes is the part of them that package regexp takes by itself.
	regexpBytes = 2 << 10
	// programBytes is for an instruction, and matchBytes for its thread and its places in the queues of a match.
	programBytes = 64
	matchBytes   = 96
	// groupBytes is for the bounds of a capture group. Each thread has those of all groups.
	groupBytes = 16
)

// Cost is the most memory that regular expressions take, in bytes.
type Cost struct {
	// Program is the memory of the compiled expressions.
	Program int64
	// Compiled is the part of Program that exists before any line is searched.
	Compiled int64
	// Match is the memory of each goroutine that matches them.
	Match int64
}

// Of returns the cost of an expression.
func Of(re *syntax.Regexp) Cost {
	n := int64(Instructions(re))
	return Cost{
		Program:  expressionBytes + n*programBytes,
		Compiled: regexpBytes + n*programBytes,
		Match:    n * (matchBytes + groupBytes*int64(re.MaxCap())),
	}
}

// Add adds the cost of other expressions.
func (c *Cost) Add(other Cost) {
	c.Program += other.Program
	c.Compiled += other.Compiled
	c.Match += other.Match
}

// Bytes returns what to take from an account for so many goroutines. That is zero for an ordinary query, which
// must not fail or wait for a few kilobytes.
func (c Cost) Bytes(goroutines int) int64 {
	if c.Program+c.Match < 1<<20 {
		return 0
	}
	return membudget.Weighted(c.Program + int64(goroutines)*c.Match)
}

// Instructions estimates the size of a compiled expression.
func Instructions(re *syntax.Regexp) int {
	size := 1 + len(re.Rune)/runesPerInstruction
	if re.Op == syntax.OpLiteral {
		size = len(re.Rune)
	}
	for _, sub := range re.Sub {
		size += Instructions(sub)
	}
	if re.Op == syntax.OpRepeat {
		size = (size-1)*max(1, re.Min, re.Max) + max(1, re.Max-re.Min)
	}
	return size
}
