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
		{"ERROR cannot save\n" + python, "INFO paid", "ERROR cannot save\n" + python},
		{"ERROR cannot save\n" + python + chain + python, "INFO paid"},
		{"ERROR cannot save\n" + java, "INFO paid"},
		{"ERROR cannot save: Error: late\n" + frames, "INFO paid"},
		{"ERROR cannot save\nError: late\n" + frames, "INFO paid"},
		{"INFO started", python, "INFO paid"},
		{"ERROR cannot save", "Error: no such file", "INFO paid"},
		{`{"level":"error"}`, python, "INFO paid"},
		{"ERROR cannot save\n" + python, python},
		// Each of these may have ended its program.
		{"WARNING no settings", python},
		{"WARNING no settings", python + chain + strings.Replace(python, "in save", "in <module>", 1)},
		{"WARN no settings", java},
		{"WARN no settings", "Error: late\n" + frames},
	} {
		assert.Equal(t, entries, textsOf(t, strings.Join(entries, "\n")+"\n", Options{Raw: true, JoinCrashes: true}))
	}
}
