package meaning

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"
)

func read(line string, metadata ...string) *Entry { return Read(line, labels.FromStrings(metadata...)) }

// crash is the report of a runtime, with the lines of its exception.
type crash struct {
	text  string
	lines []string
}

func crashes(depth int) map[string]crash {
	python := tracebackHeading + "\n" +
		strings.Repeat("  File \"/app/größe.py\", line 7, in pay\n    f(err=x)\n", depth)
	java := strings.Repeat("\tat shop.Pay.run(Pay.java:7)\n", depth)
	node := strings.Repeat("    at pay (/app/pay.js:7:3)\n", depth)
	return map[string]crash{
		"python": {python + "KeyError: 'zip'", []string{"KeyError: 'zip'"}},
		"python with further lines": {
			python + "db.Conflict: duplicate key\n" + strings.Repeat("[SQL: insert]\n", depth),
			[]string{"db.Conflict: duplicate key"},
		},
		"python chain": {
			python + "KeyError: 'zip'\n\nDuring handling of the above exception, another exception occurred:\n\n" +
				python + "shop.NoRate: no rate",
			[]string{"shop.NoRate: no rate", "While handling KeyError: 'zip'"},
		},
		"java": {
			"shop.Refused: no\n" + java + "Caused by: a.BException: b\n" + java +
				"Caused by: java.io.IOException: full\n" + java +
				"\tSuppressed: a.CException\n\tCaused by: a.DException\n" + java,
			[]string{"shop.Refused: no", "Caused by java.io.IOException: full"},
		},
		"node": {
			"/app/pay.js:7\n  await fetch(u)\n  ^\n\nTypeError: fetch failed\n" + node +
				"  [cause]: Error: refused\n" + node,
			[]string{"TypeError: fetch failed", "Caused by Error: refused"},
		},
		"pino": {
			"Error: no stock\n" + node + "caused by: RangeError: -1\n" + node,
			[]string{"Error: no stock", "Caused by RangeError: -1"},
		},
		"pino-pretty": {"err: {\n  stack:\n    RangeError: taken\n" + node, []string{"RangeError: taken"}},
		".NET": {
			"System.Exception: no\n ---> System.IO.IOException: full\n" + strings.Repeat("   at Shop.Pay()\n", depth),
			[]string{"System.Exception: no", "Caused by System.IO.IOException: full"},
		},
		"go": {
			"panic: nil map\n\ngoroutine 1 [running]:\n" + strings.Repeat("main.pay()\n\t/app/pay.go:7 +0x1d\n", depth),
			[]string{"panic: nil map"},
		},
		"rust": {
			"thread 'main' panicked at src/pay.rs:7:3:\nno rate\nnote: run with a backtrace",
			[]string{"thread 'main' panicked at src/pay.rs:7:3: no rate"},
		},
		"anyhow": {
			"Error: no rate\n\nCaused by:\n    0: open\n    1: full",
			[]string{"Error: no rate", "Caused by full"},
		},
	}
}

func TestExceptionIsFoundWhereverItStands(t *testing.T) {
	for name, c := range crashes(3) {
		for i, e := range []*Entry{
			read(c.text),
			read("08:00:00 ERROR failed\r\n" + strings.ReplaceAll(c.text, "\n", "\r\n")),
			read("\x1b[31m" + c.text + "\x1b[0m"),
			read("level=error msg=failed\n" + c.text),
			read(fmt.Sprintf(`{"msg":"failed","exc_info":%q}`, c.text)),
			read(fmt.Sprintf(`{"log":%q}`, c.text)),
			read("failed", "exception_stacktrace", c.text),
			read("", "stack", c.text),
		} {
			require.Equal(t, c.lines, e.Exception.Lines(), "%s in form %d", name, i)
			require.Empty(t, e.Error.Name, "%s in form %d", name, i)
		}
	}
	for _, line := range []string{"two\nlines", "report\nErrors: 0", `{"msg":"got","answer":"a\nError: b"}`} {
		require.Empty(t, read(line).Exception.Lines(), line)
	}
}

func TestShortenKeepsTheCause(t *testing.T) {
	for name, c := range crashes(2000) {
		for _, limit := range []int{2048, 30_000} {
			short := Shorten(c.text, limit)
			require.LessOrEqual(t, len(short), limit, name)
			require.GreaterOrEqual(t, len(short), min(len(c.text), limit*8/10), name)
			require.Equal(t, c.text[:30], short[:30], name)
			require.Equal(t, c.lines, read(short).Exception.Lines(), name)

			root := read(c.text).Exception.root
			require.Contains(t, Shorten(`{"exc":`+strconv.Quote(c.text)+"}", limit), root, name)
		}
	}
	require.Contains(t, Shorten(`{"exc":`+strconv.Quote(crashes(99)["python"].text)+"}", 500), "KeyError: 'zip'")
	for _, lineBreak := range []string{" ", "#012", "\nweb-1  | "} {
		require.Contains(t, Shorten(strings.ReplaceAll(crashes(99)["python"].text, "\n", lineBreak), 999), "KeyError")
	}
	require.Equal(t, "a\nb…", Shorten("a\nbcdefgh", 6))
}

// The titles of ordinary lines are in the record of integration/readings, with their durations, IDs and attributes.
func TestLongTitleKeepsTheException(t *testing.T) {
	python := crashes(1)["python"].text
	long := read(strings.Repeat("word ", 999)+"\n"+python, "error", strings.Repeat("other ", 999)).Title()
	require.LessOrEqual(t, len(long), maxTitle)
	require.Contains(t, long, "KeyError: 'zip'")
}

func TestQuote(t *testing.T) {
	for _, line := range []string{crashes(2)["java"].text, "failed\n"} {
		require.Equal(t, line, read(line).Quote(2048))
	}
	require.Regexp(t, "… · full$", read(`{"body":"`+strings.Repeat("x", 3000)+`","error":"full"}`).Quote(2048))
}

func FuzzRead(f *testing.F) {
	for _, c := range crashes(9) {
		f.Add(c.text, uint16(200))
		f.Add(`{"err":`+strconv.Quote(c.text)+"}", uint16(90))
	}
	f.Fuzz(func(t *testing.T, text string, limit uint16) {
		short := Shorten(text, int(limit))
		require.LessOrEqual(t, len(short), int(limit))
		require.True(t, utf8.ValidString(short) || !utf8.ValidString(text))
		for _, e := range []*Entry{read(text), read("", "error", text)} {
			require.LessOrEqual(t, len(e.Title()), maxTitle)
			require.LessOrEqual(t, len(e.Quote(int(limit))), int(limit))
			_, _, _, _ = e.SameError(), e.Attributes(labels.EmptyLabels()), e.Trace(), e.Reasons()
		}
	})
}
