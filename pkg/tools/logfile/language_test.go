package logfile

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
)

func TestTimesInDigitsNeedNoTranslation(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.Of(t), 0))
	words := []string{"", " ", "T", "2025-03-14", "2025/03/14 ", "2025-03-14T", "14", "mars", "3月", "下午", "p.m.", "x"}
	word := func() string { return words[random.IntN(len(words))] }
	for range 20_000 {
		line := []byte(word() + word() + word() + "08:15:01" + word() + word())
		from, to := findClock(line)
		require.Equal(t, string(translateAround(line, from, to)), string(inEnglish(line)))
	}
}
