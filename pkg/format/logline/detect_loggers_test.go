package logline

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestLevelsOfLoggers checks that the level which a program wrote beats a word of its message.
func TestLevelsOfLoggers(t *testing.T) {
	fields := testFields()
	for line, want := range map[string]string{
		"I0314 08:15:02.000001       1 queue.go:120] retrying after error":        "info",
		"2025-03-14 08:15:01 INFO set level=debug":                                "info",
		"2025-03-14 08:15:01.123 UTC [7] LOG:  statement: SELECT error FROM t":    "info",
		"<11>Mar 14 08:15:01 web shop: cannot read user info":                     "error",
		"<14>Mar 14 08:15:01 web shop: level=warn msg=slow":                       "warn",
		`<14>Mar 14 08:15:01 web shop: {"msg":"no error","level":"wrn"}`:          "warn",
		`2025-03-14T08:15:01Z stdout F {"level":50,"msg":"no info"}`:              "error",
		`level=panic msg="no info"`:                                               "fatal",
		`{"level":"SEVERE","msg":"no info"}`:                                      "error",
		`{"level":10,"time":1}`:                                                   "trace",
		`{"level":35,"time":1,"msg":"an error"}`:                                  "info",
		`{"name":"a","err":{"level":"warn"},"level":60,"msg":"x"}`:                "fatal",
		`{"level":50,"player":"ann"}`:                                             "unknown",
		`{"level":70,"msg":"x"}`:                                                  "unknown",
		`{"short_message":"no error","level":4}`:                                  "warn",
		`{"t":{"$date":"2025-03-14T08:15:01Z"},"s":"W","attr":{"level":"error"}}`: "warn",
		`{"t":{"$date":"2025-03-14T08:15:01Z"},"s":"D2","msg":"error"}`:           "debug",
		`{"s":"E"}`: "unknown",
		`{"@t":"2025-03-14T08:15:01Z","@mt":"no error"}`:                                 "info",
		`{"@t":"2025-03-14T08:15:01Z","@mt":"no error","@l":"Verbose"}`:                  "trace",
		`{"Message":"no error","LogLevel":"Information"}`:                                "info",
		`{"message":"no error","level":250,"level_name":"NOTICE"}`:                       "notice",
		`{"level":"info","msg":"record","record":{"error_severity":"ERROR"}}`:            "error",
		`{"error_severity":"LOG","message":"no error"}`:                                  "info",
		`{"levelname":"INFO","level":"error"}`:                                           "error",
		`{"MESSAGE":"no info","PRIORITY":"3"}`:                                           "error",
		`{"log":"W0314 08:15:02.000001 1 queue.go:120] an error\n","stream":"stderr"}`:   "warn",
		`192.0.2.7 - - [14/Mar/2025:08:15:01 +0000] "GET /a HTTP/1.1" 503 2 "-" "curl/"`: "unknown",
	} {
		assert.Equal(t, want, levelNames[fields.OfLine([]byte(line))], line)
	}
}

// BenchmarkLevelOfLine detects the levels of the first megabyte of each file that the pattern in LEVEL_LOGS matches.
func BenchmarkLevelOfLine(b *testing.B) {
	names, err := filepath.Glob(os.Getenv("LEVEL_LOGS"))
	require.NoError(b, err)
	if len(names) == 0 {
		b.Skip("LEVEL_LOGS matches no file")
	}
	fields := testFields()
	for _, name := range names {
		text, err := os.ReadFile(name)
		require.NoError(b, err)
		lines := bytes.Split(text[:min(len(text), 1<<20)], []byte{'\n'})
		b.Run(filepath.Base(name), func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				fields.OfLine(lines[i%len(lines)])
			}
		})
	}
}
