package logfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTracesInAPipe(t *testing.T) {
	const (
		python = "Traceback (most recent call last):\n  File \"a.py\", line 3, in save\n    pay()\nTimeoutError: late"
		java   = "java.io.IOException: Broken pipe\n\tat com.example.Shop.save(Shop.java:7)"
		frames = "    at pay (/app/pay.js:3:9)\n    at main (/app/main.js:7:1)"
		chain  = "\n\nDuring handling of the above exception, another exception occurred:\n\n"
	)
	for _, entries := range [][]string{
		{"WARNING will retry\n" + python, "INFO paid", "ERROR cannot save\n" + python},
		{"WARNING will retry\n" + python + chain + python, "INFO paid"},
		{"WARN will retry\n" + java, "INFO paid"},
		{"WARN will retry: Error: late\n" + frames, "INFO paid"},
		{"WARN will retry\nError: late\n" + frames, "INFO paid"},
		{"INFO started", python, "INFO paid"},
		{"WARNING will retry", "Error: no such file", "INFO paid"},
		{`{"level":"warn"}`, python, "INFO paid"},
		{"WARNING will retry\n" + python},
		{"WARNING no settings", strings.Replace(python, "in save", "in <module>", 1), "INFO started again"},
		{"WARNING will retry\n" + python, python},
	} {
		assert.Equal(t, entries, textsOf(t, strings.Join(entries, "\n")+"\n", Options{Raw: true, JoinCrashes: true}))
	}
}
