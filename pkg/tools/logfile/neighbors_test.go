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

func TestAHeaderWithoutAMessageKeepsTheTextBelowIt(t *testing.T) {
	const text = "Error starting ApplicationContext."
	for _, header := range []string{
		"2025-03-14T08:15:01.000Z  INFO 7 --- [main] .s.b.a.l.ConditionEvaluationReportLogger : ",
		"2025-03-14 08:15:01 INFO [main] c.a.Shop - ",
		"2025-03-14 08:15:01 INFO [main] c.a.Shop -",
		"2025-03-14 08:15:01 DEBUG shop: ",
		"2025-03-14 08:15:01 [INFO] ",
		"2025-03-14 08:15:01 INFO ",
		"2025-03-14 08:15:01 INFO",
		"2025-03-14 08:15:01 INFO: ",
		"2025-03-14 08:15:01 INFO c.a.Shop:",
		"2025-03-14 08:15:01 INFO  [main] Shop:42 - ",
		"2025-03-14 08:15:01,100 INFO  [c.a.Shop] (main) ",
		"2025-03-14 08:15:01 \x1b[32m INFO\x1b[0m 7 --- [main] \x1b[36mc.a.Shop   \x1b[0m \x1b[2m:\x1b[0m ",
		"2025-03-14T08:15:01.000Z  INFO 7 --- [shop] [           main] [      ] c.a.Shop       : ",
		"I, [2025-03-14T08:15:01.000001 #7]  INFO -- : ",
		"[2025-03-14 08:15:01 INF] ",
		"2025-03-14 08:15:01,100 - shop - INFO - ",
		"2025-03-14 08:15:01.100 | INFO     | shop:report:7 - ",
		"2025-03-14 08:15:01 info: Shop.Orders[0]",
		"2025-03-14 08:15:01 WARN [main] c.a.Shop - ",
	} {
		for _, below := range []string{text, "\n\n" + text, "The import has ended\n" + text, "Error: none"} {
			checkIn(t, "plain", infoLine, header+"\n"+below, errorLine)
		}
		checkEverywhere(t, infoLine, header+"\n\n"+text, errorLine)
		checkEverywhere(t, infoLine, header, crashReports["Go"], restart, infoLine)
	}
	for _, message := range []string{"Steps:", "------", "backup(orders)", "Started process [7]", "started "} {
		checkIn(t, "plain", infoLine, strings.Replace(infoLine, "up", message, 1), text, infoLine)
	}
}
