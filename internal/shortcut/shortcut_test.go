package shortcut

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

var (
	taken = New("taken")
	_     = New("never taken")
)

func TestCountsListShortcutsThatWereNeverTaken(t *testing.T) {
	before := Counts()["taken"]
	taken.Taken(2)
	taken.Taken(0)
	assert.Equal(t, map[string]int{"taken": before + 2, "never taken": 0}, Counts())
}

func TestNamesAreUnique(t *testing.T) {
	assert.Panics(t, func() { New("taken") })
	assert.Panics(t, func() { New("") })
}
