package logfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAStrayBracketOfAWarningHidesNoError(t *testing.T) {
	const at = "2026-03-17 14:05:09.120 "
	for _, warning := range []string{
		"\x1b[33mWARN\x1b[0m retry after java.io.IOException: reset",
		"\x1b[33m WARN\x1b[0;39m Resolved [org.example.NotAcceptableException: no representation]",
		"WARN bad java.lang.ClassCastException: class [B cannot be cast to class java.lang.String",
		"WARN Resolved [org.example.NotReadableException: Unexpected character ('[' (code 91))]",
	} {
		entries := []string{at + "INFO a", at + "INFO b", at + warning, "error: no such ref", at + "INFO c"}
		assert.Equal(t, entries, textsOf(t, strings.Join(entries, "\n")+"\n", Options{}))
	}
}
