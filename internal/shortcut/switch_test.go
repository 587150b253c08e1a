package shortcut

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var first, second = NewSwitch("first"), NewSwitch("second")

// The name lets this test run with the random comparisons, which have the tag.
func TestSwitchAgreesWithTheBuildTag(t *testing.T) {
	require.NoError(t, SwitchOff("first"))
	require.Equal(t, Switchable, first.Off())
	require.False(t, second.Off())

	require.ErrorContains(t, SwitchOff("second", "third"), `unknown switch "third"`)
	require.False(t, second.Off())

	require.NoError(t, SwitchOff())
	require.False(t, first.Off())
}

func TestSeedsDrawEachCombination(t *testing.T) {
	drawn := map[string]bool{}
	for seed := range uint64(30) {
		drawn[strings.Join(Draw(seed), " ")] = true
	}
	require.Equal(t, map[string]bool{"": true, "first": true, "second": true, "first second": true}, drawn)
}

func TestNamesOfSwitchesAreUnique(t *testing.T) {
	require.Panics(t, func() { NewSwitch("first") })
	require.Panics(t, func() { NewSwitch("") })
}
