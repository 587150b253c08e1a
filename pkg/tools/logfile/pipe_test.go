package logfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Nothing tells a line's own trace from the crash of its program, and a rule for the line must not take the crash.
func TestATraceInAPipeIsAnEntry(t *testing.T) {
	const (
		python = "Traceback (most recent call last):\n  File \"a.py\", line 3, in save\n    pay()\nTimeoutError: late"
		chain  = "\n\nDuring handling of the above exception, another exception occurred:\n\n"
		java   = "java.io.IOException: Broken pipe\n\tat com.example.Shop.save(Shop.java:7)"
		node   = "Error: late\n    at pay (/app/pay.js:3:9)\n    at main (/app/main.js:7:1)"
	)
	for _, line := range []string{"INFO started", "WARNING no settings", "ERROR login failed password=hunter2"} {
		for _, trace := range []string{python, python + chain + python, java, node} {
			entries := []string{line, trace, "INFO started again"}
			input := strings.Join(entries, "\n") + "\n"
			assert.Equal(t, entries, textsOf(t, input, Options{Raw: true, JoinCrashes: true}))
		}
	}
}
