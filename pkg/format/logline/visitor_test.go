package logline

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestDataOfALineMakesNoDebugLine(t *testing.T) {
	const request = `{"method":"POST","path":"/logs","status":500,`
	for line, want := range map[string]Level{
		request + `"params":{"level":"debug"}}`:                         Unknown,
		request + `"params":{"level":"trace"},"app":{"level":"warn"}}`:  Warn,
		request + `"payload":"{\"level\":\"debug\"}"}`:                  Unknown,
		request + `"body":"level=debug"}`:                               Unknown,
		`method=POST path=/logs status=500 body="level=debug"`:          Unknown,
		`{"@t":"2027-01-10T02:00:00Z","@l":"Error","Level":"Debug"}`:    Error,
		request + `"level":"debug"}`:                                    Debug,
		request + `"log":{"level":"debug"}}`:                            Debug,
		`{"fields":{"level":"debug"},"message":"sending GET /health"}`:  Debug,
		`{"log":"level=debug method=GET path=/health status=200\n"}`:    Debug,
		`{"@t":"2027-01-10T02:00:00Z","@mt":"Polling","level":"Debug"}`: Debug,
	} {
		assert.Equal(t, want, DefaultDetector.OfLine([]byte(line)), line)
		assert.Equal(t, want, DefaultDetector.OfLine([]byte(inDocker(line))), line)
	}
}
