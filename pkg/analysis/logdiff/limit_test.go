package logdiff

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// distinctMessage returns a message that shares no word with the others.
func distinctMessage(i int) string {
	return strings.Repeat(fmt.Sprintf("%c%c%cked ", 'a'+i%26, 'a'+i/26%26, 'a'+i/676), 2) + "now"
}

func indexOfValue(rows []*Row, value string) int {
	return slices.IndexFunc(rows, func(r *Row) bool { return r.Value == value })
}

func TestNewErrorComesBeforeTheLimit(t *testing.T) {
	s := newScene(t)
	for i := range 60 {
		service := fmt.Sprint("noisy-", i)
		s.every(service, 20, 0, 2*half, "INFO served")
		s.every(service, 10, half, 2*half, "WARN "+distinctMessage(i))
	}
	s.every("cache", 20, 0, 2*half, "INFO served")
	s.put("cache", 2000, "ERROR out of memory")

	rows, _ := s.compare(false)
	require.Len(t, rows, 50)
	require.Equal(t, 49, indexOfValue(rows, "out of memory"))
}

func TestErrorComesBeforeHarmlessRowsOfItsService(t *testing.T) {
	s := newScene(t)
	s.every("cache", 5, 0, 2*half, "INFO served")
	for i := range 5 {
		s.every("cache", 5, half, 2*half, "WARN "+distinctMessage(i))
	}
	s.put("cache", 2000, "ERROR out of memory")
	require.Zero(t, indexOfValue(s.rows(), "out of memory"))
}

func TestEachServiceWithTheSameNewErrorHasARow(t *testing.T) {
	s := newScene(t)
	for _, service := range []string{"api", "cart", "shop"} {
		s.every(service, 5, 0, 2*half, "INFO served")
	}
	for i := range 15 {
		s.put("api", 1300+float64(i)*10, "WARN "+distinctMessage(i))
	}
	s.put("cart", 2000, "ERROR out of memory")
	s.put("shop", 2100, "ERROR out of memory")
	crashes := slices.DeleteFunc(s.rows(), func(r *Row) bool { return r.Value != "out of memory" })
	require.Len(t, crashes, 2)
}

func TestRoutineErrorIsNotFoldedIntoAHarmlessRow(t *testing.T) {
	rows := []*Row{
		{Level: "warn", Change: changeNew, wrong: true, routine: true},
		{Level: "info", Change: changeNew, routine: true},
		{Level: "error", Change: changeNew, wrong: true, routine: true},
	}
	s := &suspect{rows: slices.Clone(rows)}
	foldRare([]*suspect{s})
	require.Equal(t, []*Row{rows[0], rows[2]}, s.rows)
}

func TestErrorGetsAPatternAfterTooManyWarnings(t *testing.T) {
	s := newScene(t)
	for i := range 2 * maxPatterns {
		s.put("cache", float64(i)/4, "WARN "+distinctMessage(i))
	}
	s.put("cache", 2000, "ERROR out of memory")
	rows, _ := s.compare(false)
	require.GreaterOrEqual(t, indexOfValue(rows, "out of memory"), 0)
}
