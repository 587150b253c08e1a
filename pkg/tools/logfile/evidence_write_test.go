package logfile

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

const (
	sqlMessage = "(psycopg2.errors.UniqueViolation) duplicate key\nDETAIL:  Key (id)=(1) already exists.\n\n" +
		"[SQL: insert into orders values (1)]\n(Background on this error at: https://docs.example/e/1)"
	sqlTrace = "\nTraceback (most recent call last):\n  File \"a.py\", line 3, in save\n    f()\n" +
		"sqlalchemy.exc.IntegrityError: " + sqlMessage
	railsHeader = "F, [2025-03-14T08:15:01.000001 #7] FATAL -- : [e11bb67b]"
)

// checkBehindPrefix is checkIn for the saved output of docker compose logs, which has no clock.
func checkBehindPrefix(t *testing.T, texts ...string) {
	t.Helper()
	file, want := fileOf(asCompose, stdout, texts)
	got := textsOf(t, file, Options{})
	for i := range got {
		got[i] = strings.TrimPrefix(got[i], "shop-1  | ")
	}
	assert.Equal(t, want, got)
}

func TestAFailureKeepsTheLinesOfItsWrite(t *testing.T) {
	for _, entry := range []string{
		"fail: Shop.Orders[0]\n      The card was refused",
		"fail: Shop.Orders[0]\n      ERROR: the card was refused",
		"warn: Shop.Orders[0]\n      Will retry\n      System.TimeoutException: no answer",
		railsHeader + "\n[e11bb67b] KeyError (key not found: :currency):\n[e11bb67b] app/orders.rb:4:in `total'",
		railsHeader + "\nActionView::Template::Error (undefined method):\n\nCauses:\nRuntimeError (boom):",
		"[2025-03-14 08:15:01] production.ERROR: failed {\"exception\":\"[object] (A at /a.php:6)\n[stacktrace]\n" +
			"#0 {main}\n\n[previous exception] [object] (B at /a.php:5)\n[stacktrace]\n#0 {main}\n\"}",
		warningLine + sqlTrace,
		errorLine + sqlTrace,
		errorLine + "\ncode=500",
		errorLine + ":\nError Code: 1062",
		"pg_dump: error: connection refused\n\tIs the server running?",
		"Error while loading:\nline 3 has no name",
	} {
		checkIn(t, "kubelet", infoLine, entry, infoLine)
		checkBehindPrefix(t, infoLine, entry, infoLine)
	}

	// Only a clock shows that these lines are no errors of their own, and no output of the next run.
	for _, entry := range []string{
		warningLine + ": " + sqlMessage,
		warningLine + ": " + sqlMessage + sqlTrace,
		warningLine + ": no stock\n  see the shop's error log\nor ask\n" + caughtTrace,
		errorLine + "\njava.io.IOException: closed",
		errorLine + "\nError Code: 1062",
		sqlTrace[1:],
		"job.rb:3:in `fetch': key not found: :prize (KeyError)\nDid you mean?  :price\n\tfrom job.rb:8:in `<main>'",
	} {
		checkIn(t, "kubelet", "started", entry, infoLine)
	}
	checkBehindPrefix(t, warningLine, "the job has ended with an error", errorLine, "Error while paying")
	checkBehindPrefix(t, infoLine, pythonTrace, "Shop 1.2 starts")
}

func TestAHeaderWithoutAMessageKeepsItsIndentedLines(t *testing.T) {
	for _, entry := range []string{
		"info: Shop.Orders[0]\n      Order 7 was placed",
		"info: Order Service[20101]\n      Executed a command\n      SELECT error\n      FROM orders",
		"2025-03-14 08:15:01 dbug: Shop[0]\n      => SpanId:1\n      {\"order\":7}",
		"info: Shop[0]\n      Will retry\n      System.Exception: x\n         at Shop.Pay() in /a/Shop.cs:line 5",
		"2025-03-14 08:15:01 INFO [main] c.a.Shop -\n  port: 80",
	} {
		checkIn(t, "kubelet", entry, entry, "order 7 paid")
		checkBehindPrefix(t, entry, entry, "order 7 paid")
	}
	checkIn(t, "kubelet", "info: Shop[0]", pause, "      Order 7 was placed")
	checkIn(t, "kubelet", "WARNING Shop[0]", "   INFO up", "INFO Shop[0]", "  ERROR failed")
	checkIn(t, "kubelet", "INFO Shop.start:", crashReports["Python, syntax"])
	checkIn(t, "kubelet", "INFO Migrating...", "  step 1", "INFO Steps:", "\tfatal: no repository")
}

func TestAWriteHidesNoOtherEvent(t *testing.T) {
	for _, failure := range []string{warningLine, errorLine, "Error: no stock", "Error while paying"} {
		for _, event := range []string{
			infoLine, errorLine, "INFO up", "error: order 7 failed", `msg="paid" level=info`, `{"order":7}`,
			"lvl=error msg=x", "at=error code=H12", "ts=1741940101 msg=x",
			"GET /cart 200 12ms", "Warning: disk is slow", crashReports["Go"], crashReports["Node.js"],
		} {
			checkIn(t, "kubelet", failure, event)
		}
		checkIn(t, "kubelet", failure, pause, "order 7 paid")
	}
	for _, failure := range []string{
		"Error while paying", "Error: no stock", "pg_dump: error: no server", "cannot pay: TypeError: x" + nodeFrames,
		"Could not save row 0: database error", "make: *** [Makefile:3: all] Error 1", "[db] Connection error: x",
	} {
		checkIn(t, "kubelet", warningLine, failure)
		checkIn(t, "kubelet", warningLine+"\nwhy", failure, infoLine)
		checkIn(t, "kubelet", "Error: no stock", failure)
		checkIn(t, "kubelet", "row 2 has an error", failure)
	}

	// A mention of an error joins only without any pause.
	wrap := wrappers["kubelet"]
	const mention = "(the job has ended with an error)"
	file := wrap(containerStart, stderr, warningLine) + wrap(containerStart.Add(time.Millisecond), stderr, mention)
	assert.Equal(t, []string{warningLine, mention}, textsOf(t, file, Options{}))
}

func TestBufferedPrintsStayEntries(t *testing.T) {
	prints := []string{"row 1 read", "row 2 has an error", "row 3 read", "Error: row 4 is empty", "row 5 read"}
	file, want := fileOf(wrappers["kubelet"], stdout, prints)
	assert.Equal(t, want, textsOf(t, file, Options{}))
}

func TestAnInfoLineOfAPlainFileHidesNoError(t *testing.T) {
	for _, failure := range []string{
		"pg_dump: error: connection refused\n\tIs the server running?",
		"fatal: not a git repository",
		"make: *** [Makefile:3: all] Error 1",
		"Error: the key is missing",
	} {
		for _, more := range []string{"", ":", "\nw/a\nw/b", "\n" + javaTrace} {
			if strings.HasPrefix(failure, "Error:") && more == ":" {
				continue // This is how a logger announces a trace.
			}
			checkIn(t, "plain", infoLine, infoLine+more, failure, infoLine)
		}
	}

	for _, entry := range []string{
		warningLine + ":\npg_dump: error: connection refused",
		errorLine + "\nmake: *** [Makefile:3: all] Error 1",
		"2025-03-14 08:15:01 dumping the database\npg_dump: error: connection refused",
		infoLine + "\n  error rate: 0\n\tWHERE state = 'error'",
		infoLine + "\nWHERE state = 'error'\nINSERT INTO a (\"error\")",
		infoLine + "\nThe answer was <r><error>0</error></r>\n| the nightly job | error |",
		infoLine + "\n#0 /app/a.php(3): Logger->error()\n#1 {main}",
		infoLine + "\nA.SqlException (0x80131904): a network error\n   at Shop.Pay() in /a/Shop.cs:line 5",
		infoLine + "\n{\n\"error\": null\n}",
		infoLine + "\na.PersistenceException: no row\n### Error querying the database\n\tat a.Shop.run(Shop.java:7)",
	} {
		checkIn(t, "plain", infoLine, entry, infoLine)
	}
}
