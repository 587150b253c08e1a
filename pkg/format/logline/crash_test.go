package logline

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// crashes are reports of runtimes. A mark precedes each line that is an error by itself.
var crashes = map[string]string{
	"Java": "▸Exception in thread \"main\" java.io.IOException: no cache\n\tat a.Cache.load(Cache.java:8)\n" +
		"Caused by: java.lang.OutOfMemoryError: Java heap space\n\t... 1 more",
	"Java, printed":     "▸java.lang.StackOverflowError\n\tat a.Tree.walk(Tree.java:8)",
	"Java, inner class": "▸a.Pool$ClosedException: null\n\tat a.Pool.get(Pool.java:8)",
	"Java, exit":        "▸Terminating due to java.lang.OutOfMemoryError: Java heap space",
	"Python":            "▸Traceback (most recent call last):\n  File \"a.py\", line 3\n    f()\n▸KeyError: 'db'",
	"Python, own class": "▸Traceback (most recent call last):\n  File \"a.py\", line 3\nshop.DoesNotExist: x",
	"Python, syntax":    "  File \"a.py\", line 1\n    def\n       ^\n▸SyntaxError: invalid syntax",
	"Python, group":     "▸  + Exception Group Traceback (most recent call last):\n  |   File \"a.py\", line 1",
	"Go":                "▸panic: no user\n\ngoroutine 1 [running]:\nmain.main()\n\t/a/main.go:5 +0x2c",
	"Go, handler":       "▸http: panic serving 192.0.2.7:4100: no user\ngoroutine 7 [running]:",
	"Node.js": "/app/a.js:3\n  user.name;\n       ^\n\n▸TypeError: Cannot read properties of null\n" +
		"    at main (/app/a.js:3:8)\n\nNode.js v20.11.0",
	"Node.js, code": "▸RangeError [ERR_OUT_OF_RANGE]: too large\n    at f (node:fs:3:8)",
	"Node.js, text": "/app/a.js:1\nthrow 'x'\n^\nx\n▸(Use `node --trace-uncaught ...` to show where it was thrown)",
	"Rust":          "▸thread 'main' panicked at src/main.rs:2:5:\nno user\nnote: run with `RUST_BACKTRACE=1`",
	"Rust, with ID": "▸thread 'main' (812) panicked at src/main.rs:2:5:\nno user",
	".NET":          "▸Unhandled exception. System.NullReferenceException: no object\n   at Shop.Main() in A.cs:line 5",
	".NET, code":    "▸Npgsql.NpgsqlException (0x80004005): no connection\n   at Shop.Main()",
	"Ruby":          "▸app.rb:3:in 'Integer#/': divided by 0 (ZeroDivisionError)\n\tfrom app.rb:3:in '<main>'",
	"Ruby, old":     "▸app.rb:3:in `open': No such file (Errno::ENOENT)\napp.rb:9:in `<main>'",
	"C++":           "▸terminate called after throwing an instance of 'std::bad_alloc'\n  what():  std::bad_alloc",
	"C++, libc++":   "▸libc++abi: terminating due to uncaught exception of type int",
	"C":             "▸shop: main.c:3: main: Assertion `n > 0' failed.",
	"glibc":         "▸*** stack smashing detected ***: terminated",
	"Elixir":        "▸** (ArgumentError) no key\n    (shop 0.1.0) lib/shop.ex:3: Shop.run/0",
	"a shell":       "▸Segmentation fault (core dumped)",
	"a script":      "▸/start.sh: line 5:     7 Killed                  java -jar shop.jar",
	"Linux":         "▸[812.5] shop[7]: segfault at 0 ip 0000 sp 0000",
	"systemd":       "▸shop.service: Main process exited, code=dumped, status=11/SEGV",
}

// transports put a line or an entry into what carries it.
var transports = map[string]func(string) string{
	"plain":     func(s string) string { return s },
	"time":      func(s string) string { return "2025-03-14T08:15:01.123456789Z " + s },
	"container": func(s string) string { return "2025-03-14T08:15:01.1Z stderr F " + s },
	"syslog":    func(s string) string { return "Mar 14 08:15:01 web1 shop[812]: " + s },
	"priority":  func(s string) string { return "<30>Mar 14 08:15:01 web1 shop[812]: " + s },
	"Compose":   func(s string) string { return "\x1b[36mweb-1  |\x1b[0m " + s },
	"kubectl":   func(s string) string { return "[pod/web-1/shop] " + s },
	"Docker": func(s string) string {
		line, _ := json.Marshal(map[string]string{"log": s + "\n", "stream": "stderr"})
		return string(line)
	},
}

func levelOfLine(line string) Level { return DefaultDetector.OfLine([]byte(line)) }

func TestCrashAsOneEntry(t *testing.T) {
	for name, report := range crashes {
		for transport, wrap := range transports {
			entry := wrap(strings.ReplaceAll(report, "▸", ""))
			assert.Equal(t, "error", levelOfLine(entry).String(), "%s, %s", name, transport)
		}
	}
}

func TestCrashLineByLine(t *testing.T) {
	for name, report := range crashes {
		for line := range strings.SplitSeq(report, "\n") {
			line, isError := strings.CutPrefix(line, "▸")
			for transport, wrap := range transports {
				assert.Equal(t, isError, levelOfLine(wrap(line)) == Error, "%s, %s: %s", name, transport, line)
			}
		}
	}
}

func TestWordsWithinCrashes(t *testing.T) {
	require.Equal(t, Error, levelOfLine("Unhandled exception. System.Exception: x\n --- End of stack trace ---"))
	require.Equal(t, Error, levelOfLine("panic: no debug symbols"))
	require.Equal(t, Error, levelOfLine("Traceback (most recent call last):\n    configure(level='DEBUG')"))
	require.Equal(t, Error, levelOfLine("/app/a.js:1\nthrow {code: 1}\n^\n{ code: 1 }\n\nNode.js v20.11.0"))
	require.Equal(t, Fatal, levelOfLine("panic: fatal state"))
	require.Equal(t, Fatal, levelOfLine("fatal error: concurrent map writes"))
}

func TestMentionsOfCrashes(t *testing.T) {
	for want, lines := range map[Level][]string{
		Unknown: {
			"retrying after java.net.SocketTimeoutException: read timed out",
			"NullPointerException is mapped to status 500",
			"handled: ValueError: no number",
			"search for panic: at the disco",
			"no Traceback (most recent call last) in the output",
			"GET /docs/Exception 200",
			"LastError: none",
			"onError: continue",
			"  panic: false",
			"thread 'main' has started",
			"Aborted the upload",
			"app.rb:3:in `load'",
			`{"msg":"loaded","class":"java.io.IOException"}`,
		},
		Info: {
			"INFO Exception in thread pool was handled",
			"2025-03-14 08:15:01 INFO java.io.IOException: closed",
			"level=info msg=\"panic: recovered\"",
			`{"message":"java.io.IOException: closed","log":{"level":"info"}}`,
			`{"message":"java.io.IOException: closed","levelname":"INFO"}`,
		},
		Warn: {
			"WARN retrying\njava.io.IOException: closed\n\tat a.Shop.run(Shop.java:7)",
			"the shop says warning, retrying\nTraceback (most recent call last):",
		},
	} {
		for _, line := range lines {
			assert.Equal(t, want.String(), levelOfLine(line).String(), line)
		}
	}
}
