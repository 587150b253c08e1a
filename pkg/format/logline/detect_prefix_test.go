package logline

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// plainOfWords is ofWords without the search for prefixes: it tries every word of the line.
func plainOfWords(line []byte) Level {
	t := token{line: line}
	for i := 0; i < len(line); i++ {
		if wordClass[line[i]] == wordNone {
			if line[i] == '[' {
				i += colourLen(line, i)
			}
			continue
		}
		if l, size := wordAt(line[i:]); l != NoLevel && t.standsAlone(i, i+size) {
			return l
		}
		for i+1 < len(line) && wordClass[line[i+1]] != wordNone {
			i++
		}
	}
	return NoLevel
}

func TestSearchForPrefixesFindsTheSameLevels(t *testing.T) {
	parts := []string{" ", " ", "x", "m", "[", "1;", "32", "\x1b[m", "\x1b[31m", "/", ":", "é", "ERR", "Info", "tra"}
	for _, w := range levelWords {
		parts = append(parts, w.word)
	}
	random, found := rand.New(rand.NewPCG(1, 2)), map[Level]bool{}
	for range 50_000 {
		var line []byte
		for range random.IntN(8) {
			line = append(line, parts[random.IntN(len(parts))]...)
		}
		want := plainOfWords(line)
		if got := ofWords(line); got != want {
			t.Fatalf("%q has the level %q, want %q", line, levelNames[got], levelNames[want])
		}
		found[want] = true
	}
	for _, w := range levelWords {
		require.True(t, found[w.level] || !w.plain, w.word)
	}
}
