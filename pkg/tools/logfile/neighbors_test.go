package logfile

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestAWarningHidesNoPrintedFailure(t *testing.T) {
	for _, failure := range []string{
		"An unexpected error occurred: 'price'", "Could not save row 0: database error",
		"[db] lost with an error [code 7]", "(7) the job has ended with an error (again)",
	} {
		for _, warning := range []string{warningLine, warningLine + "\nwhy", warningLine + "\n" + caughtTrace} {
			checkEverywhere(t, infoLine, warning, failure, infoLine)
			checkIn(t, "kubelet", warning, failure, caughtTrace, infoLine)
			checkIn(t, "plain", infoLine, warning, failure+"\n"+caughtTrace, infoLine)
		}
		checkEverywhere(t, infoLine, warningLine+":\n"+failure, warningLine+"\n  "+failure, infoLine)
	}
	checkIn(t, "plain", infoLine, warningLine, "pg_dump: error: connection refused", infoLine)
	checkEverywhere(t, infoLine, warningLine+": "+sqlMessage+sqlTrace, infoLine)
	checkEverywhere(t, infoLine, warningLine+"\n[parameters: ([7], 'an error occurred')]", infoLine)
	const withCause = "\na.Gone: 7\n\tat a.Shop.run(Shop.java:7)\nCaused by: a.Db: an error occurred"
	checkEverywhere(t, infoLine, warningLine+withCause, infoLine)
}

// afterBlankLines returns a container's file in which blank lines, a millisecond apart, begin the second write.
func afterBlankLines(wrap wrapper, first string, wait time.Duration, blanks int, second string) string {
	file, _ := fileOf(wrap, stderr, []string{first})
	at := containerStart.Add(wait)
	for range blanks {
		at = at.Add(time.Millisecond)
		file += wrap(at, stderr, "")
	}
	return file + wrap(at.Add(time.Microsecond), stderr, second)
}

func TestABlankLineDoesNotUndoAPause(t *testing.T) {
	for _, wrap := range []wrapper{wrappers["kubelet"], wrappers["Docker"]} {
		for _, want := range [][]string{
			{"Error: the file is missing", "TASK [Restart the service] ****"},
			{warningLine, "  upload error: refused"},
			{errorLine, "Error while paying"},
			{"info: Shop.Orders[0]", "      Order 7 was placed"},
		} {
			assert.Equal(t, want, textsOf(t, afterBlankLines(wrap, want[0], restartTime, 1, want[1]), Options{}))
			assert.Equal(t, want, textsOf(t, afterBlankLines(wrap, want[0], 0, 5, want[1]), Options{}))
		}

		late := afterBlankLines(wrap, warningLine, 0, 5, "java.io.IOException: closed")
		late += wrap(containerStart.Add(5*time.Millisecond+2*time.Microsecond), stderr, "\tat a.Shop.run(Shop.java:7)")
		assert.Len(t, textsOf(t, late, Options{}), 2)

		// A logger ends a trace with a blank line. The blank line of a later write says nothing about the trace.
		file := afterBlankLines(wrap, infoLine+"\n"+javaTrace, restartTime, 1, "Done.")
		assert.Equal(t, []string{infoLine, javaTrace, "Done."}, textsOf(t, file, Options{}))
	}
}

// toolErrors state their level as tools do.
var toolErrors = []string{
	"fatal: not a git repository", "psql: error: no server", "gcc: fatal error: no input files", "Error: no database",
	"rsync error: error in protocol (code 12)", "make: *** [Makefile:3: all] Error 1",
}

func TestAHeaderWithoutAMessageKeepsTheTextBelowIt(t *testing.T) {
	const text = "Error starting ApplicationContext."
	named := []string{
		"2025-03-14T08:15:01.000Z  INFO 7 --- [main] .s.b.a.l.ConditionEvaluationReportLogger : ",
		"2025-03-14 08:15:01 INFO [main] c.a.Shop - ",
		"2025-03-14 08:15:01 INFO [main] c.a.Shop -",
		"2025-03-14 08:15:01 INFO [main] Shop - ",
		"2025-03-14 08:15:01 INFO c.a.Shop:",
		"2025-03-14 08:15:01 INFO  [main] Shop:42 - ",
		"2025-03-14 08:15:01,100 INFO  [c.a.Shop] (main) ",
		"2025-03-14 08:15:01 \x1b[32m INFO\x1b[0m 7 --- [main] \x1b[36mc.a.Shop   \x1b[0m \x1b[2m:\x1b[0m ",
		"2025-03-14T08:15:01.000Z  INFO 7 --- [shop] [           main] [      ] c.a.Shop       : ",
		"I, [2025-03-14T08:15:01.000001 #7]  INFO -- : ",
		"2025-03-14 08:15:01,100 - shop - INFO - ",
		"2025-03-14 08:15:01.100 | INFO     | shop:report:7 - ",
		"2025-03-14 08:15:01 WARN [main] c.a.Shop - ",
	}
	for _, header := range named {
		// Without a blank line, the text may be the failure of a tool.
		checkIn(t, "plain", infoLine, header, text, header, "npm error code E404", errorLine)
	}
	for _, header := range append(named,
		"2025-03-14 08:15:01 DEBUG shop: ",
		"2025-03-14 08:15:01 [INFO] ",
		"2025-03-14 08:15:01 INFO ",
		"2025-03-14 08:15:01 INFO",
		"2025-03-14 08:15:01 INFO: ",
		"[2025-03-14 08:15:01 INF] ",
		"2025-03-14 08:15:01 info: Shop.Orders[0]",
	) {
		checkIn(t, "plain", infoLine, header+"\n\n\n"+text, errorLine)
		checkEverywhere(t, infoLine, header+"\n\n"+text, errorLine)
		checkEverywhere(t, infoLine, header, crashReports["Go"], restart, infoLine)
		checkIn(t, "plain", infoLine, header+"\nThe import has ended", text, errorLine)
		checkIn(t, "plain", infoLine, header+"\n\n"+text, toolErrors[0], errorLine)
	}
}

func TestAnEmptyHeaderHidesNoErrorOfATool(t *testing.T) {
	const at = "2025-03-14 08:15:01 INFO "
	for _, failure := range toolErrors {
		checkIn(t, "plain", infoLine, at+"[main] c.a.Shop - ", failure, infoLine)
		checkIn(t, "plain", "info: Shop[0]\n      Started.", failure, "info: Shop[0]\n      Done.")
		for _, kind := range []string{"plain", "kubelet"} {
			file, _ := fileOf(wrappers[kind], stderr, []string{infoLine, at, "", failure, infoLine})
			assert.Contains(t, textsOf(t, file, Options{}), failure, kind)
		}
	}
	for _, message := range []string{
		"", "[db]", "[2/3]", "(1/3)", "-", "Deploying -", "Output: ", "processing ids: [3]", "Started worker pid=[123]",
		"Steps:", "------", "backup(orders)", "Started process [7]", "started ", "[db] Output: ",
		"shop.backup: ", "shop.example.com:", "[main] Shop - ", "[c.a.Shop] (main) ",
	} {
		for _, failure := range []string{toolErrors[0], "Error response from daemon: no such image"} {
			checkIn(t, "plain", infoLine, at+message, failure, infoLine)
		}
	}
}

func TestACauseNeedsAnException(t *testing.T) {
	checkIn(t, "plain", infoLine, "Caused by: fatal error in linker", infoLine)
}

func TestABlankLineOfASlowRuntimeIsNoPause(t *testing.T) {
	const chain = "\n\nDuring handling of the above exception, another exception occurred:\n\n"
	for _, c := range []struct {
		perLine time.Duration
		entry   string
	}{
		{120 * time.Microsecond, warningLine + "\n\n(Background on this error at: https://docs.example/e/1)"},
		{120 * time.Microsecond, errorLine + "\n\nThe server returned an error"},
		{600 * time.Microsecond, errorLine + "\n" + pythonTrace + chain + pythonTrace},
	} {
		file, at := "", containerStart
		for line := range strings.SplitSeq(c.entry, "\n") {
			at = at.Add(c.perLine)
			file += wrappers["kubelet"](at, stderr, line)
		}
		assert.Equal(t, []string{c.entry}, textsOf(t, file, Options{}))
	}
}

func TestAWarningKeepsTheTextOfItsException(t *testing.T) {
	const chain = "\n\nDuring handling of the above exception, another exception occurred:\n\n"
	for _, entry := range []string{
		warningLine + "\ngithub.com/a/b.(*Error).Wrap\n\t/src/error.go:12\nmain.Error\n\t/src/main.go:3",
		warningLine + "\n" + caughtTrace + "\n<html>\n<h1>502 Server Error</h1>\n</html>",
		warningLine + "\n" + caughtTrace + "\n500 Internal Server Error\nplease retry" + chain + caughtTrace,
		warningLine + " Error: Command failed: git pull\nfatal: not a git repository\n" + nodeFrames,
		warningLine + "\nTypeError: two\nlines" + nodeFrames,
	} {
		checkIn(t, "plain", infoLine, entry, infoLine)
		checkIn(t, "plain", infoLine, entry, "fatal: not a git repository", infoLine)
	}

	checkIn(t, "kubelet", infoLine, warningLine+"\n"+caughtTrace+"\n<h1>502 Server Error</h1>", infoLine)

	// These frames and chains are the error's own.
	const quoting = warningLine + " after TypeError: x"
	checkIn(t, "plain", infoLine, quoting, "Request failed with error: Error: boom"+nodeFrames, infoLine)
	checkIn(t, "plain", infoLine, quoting, "fatal: no repository\nTypeError: y"+nodeFrames, infoLine)
	checkIn(t, "plain", infoLine, warningLine+"\n"+caughtTrace, "An error occurred\n"+caughtTrace+chain+caughtTrace)
}

func TestAWarningHidesNoPrintedException(t *testing.T) {
	for _, warning := range []string{warningLine, warningLine + "\n" + caughtTrace} {
		checkEverywhere(t, infoLine, warning, "KeyError: 'price'", infoLine)
		checkIn(t, "plain", infoLine, warning, "KeyError: 'price'")
	}
	checkIn(t, "plain", infoLine, warningLine+"\nSystem.TimeoutException: no answer", warningLine+":\nKeyError: 7")
}
