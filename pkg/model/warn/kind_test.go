package warn

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// These are the texts of 0.17.0. A command must exit with 3 also if a store of that release answers.
func TestFormatOfDoubtedUnits(t *testing.T) {
	for text, want := range map[string]bool{
		"The figures are probably wrong, because one field is read in two units in shop.":              true,
		"The guessed unit of durations looks wrong in shop.":                                           true,
		"An invalid duration unit is ignored in cart. The guessed unit of durations looks wrong in a.": true,
		Remark.Text("the column %s is approximate", UnlikelyUnit):                                      false,
		LinesMissing.Text("%s", UnlikelyUnit):                                                          false,
	} {
		assert.Equal(t, want, DoubtsUnit(text), text)
	}
}
