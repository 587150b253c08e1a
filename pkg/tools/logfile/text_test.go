package logfile

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// checkText compares the entries of a text with the wanted ones. Each part is the time of an entry on 2025-03-14, or a
// whole time, or - for none, then a space and the entry's lines. The text consists of these lines.
func checkText(t *testing.T, parts ...string) {
	t.Helper()
	var text strings.Builder
	var want []string
	for _, part := range parts {
		at, lines, _ := strings.Cut(part, " ")
		text.WriteString(lines + "\n")
		if at != "-" && !strings.Contains(at, "T") {
			at = "2025-03-14T" + at + "Z"
		}
		want = append(want, at+" "+lines)
	}
	assert.Equal(t, want, entries(t, text.String(), Options{}))
}

func TestPositionsOfTimes(t *testing.T) {
	// Padded columns, colors, and a varying number of words.
	checkText(t, "08:15:01 shop    up 2025-03-14 08:15:01 a", "09:15:02 orders down 2025-03-14 09:15:02 b")
	checkText(t, "08:15:01  INFO 2025-03-14 08:15:01 a", "09:15:02 ERROR 2025-03-14 09:15:02 b")
	checkText(t, "08:15:01 \x1b[2m2025-03-14\x1b[0m \x1b[2m08:15:01\x1b[0m a")
	checkText(t, "08:15:01 job a ended 2025-03-14 08:15:01 well", "09:15:02 the job b ended 2025-03-14 09:15:02 well")
	// Several programs write to one file.
	checkText(t, "08:15:01 2025/03/14 08:15:01 a", "08:15:02 2025/03/14 08:15:02 b",
		"09:15:03 E0314 09:15:03.000000 1 a.go:1] c", `10:15:04 {"time":"2025-03-14T10:15:04Z"}`,
		`11:15:05 ::1 - - [14/Mar/2025:11:15:05 +0000] "GET / HTTP/1.1" 200 2`, "12:15:06 12:15:06 WARN d")
	checkText(t, "07:15:01 [14-Mar-2025 08:15:01 Europe/Rome] a", "08:15:02 [14-Mar-2025 08:15:02 main/INFO] b")
	// A date wins over a time of day after it, and may follow its own time of day.
	checkText(t, "08:15:01.12 [job 2025-03-14T08:15:01.120Z] 09:15:01  INFO - a")
	checkText(t, "08:15:01 08:15:01 03/14/2025 a", "09:15:02 09:15:02 03/14/2025 b")
	checkText(t, "08:15:01 [2025-03-14][08:15:01][shop][INFO] a")
	checkText(t, `08:15:01 a=1 time="08:15:01" date="2025-03-14"`)
	checkText(t, "08:15:01 *08:15:01 UTC Fri Mar 14 2025: up")
	// Long entries whose first line has the time after some words.
	long := strings.Repeat("\nmore", 9)
	checkText(t, "08:15:01 job one 2025-03-14 08:15:01 a"+long, "08:15:02 job two 2025-03-14 08:15:02 b"+long,
		"08:15:03 job six 2025-03-14 08:15:03 c"+long)
	// Markers date the lines after them.
	checkText(t, "08:15:01 Log started: 2025-03-14  08:15:01", "08:15:01 Unpacking a", "08:15:01 Setting up a",
		"08:15:01 Done", "08:15:01 Cleaning", "09:15:02 Log started: 2025-03-14  09:15:02", "09:15:02 Removing a",
		"09:15:02 Purging a", "09:15:02 Done")
	// A date in a message is not the time of a line.
	checkText(t, `08:15:01 msg=a ts=2025-03-14T08:15:01Z`,
		`08:15:02 msg="skipped ts=2025-03-14T07:00:00Z" ts=2025-03-14T08:15:02Z`)
	checkText(t, "- a", "- b", "- the key expires 2025-03-14 08:15:01", "- c", "- d")
	checkText(t, "2025-04-02T08:15:01Z 08:15:01 INFO order due 2025-03-14 10:00:00")
}

func TestNumbersAsTimes(t *testing.T) {
	checkText(t, "08:15:01 1700000123 2025-03-14T08:15:01Z taken")
	checkText(t, "08:15:01 order=1700000123 ts=1741940101")
	checkText(t, "08:15:01.5 1741940101.5 GET /?since=2020-01-01T00:00:00Z")
	checkText(t, "08:15:01.123 type=SYSCALL msg=audit(1741940101.123:411): auid=4294967295")
	checkText(t, "08:15:01.012 1741940101012\tshop\tINFO\tup\nno display\nno sound")
	checkText(t, "- order=1700000123 taken", "- order=1700000124 paid")
	checkText(t, "- 4155550123 called", "- 2125550123 called")
	// The number has the year and the zone that the written time lacks.
	checkText(t, "2005-11-09T20:01:01Z - 1131566461 n1 Nov 9 12:01:01 n1 cron[7]: ran")
	checkText(t, "08:15:01 2025-03-14 08:15:01 accounts:\n1700000123 ann")
	var states, orders []string
	for i := range 10 {
		state := []string{"up", "down"}[i%2]
		states = append(states, fmt.Sprintf("08:15:0%d 17 node %s %d 1 seen", i, state, 1741940100+i))
		orders = append(orders, fmt.Sprintf("- took order %d", 1741940100+i))
	}
	checkText(t, states...)
	checkText(t, orders...)
}

func TestContinuations(t *testing.T) {
	const first = "08:15:01 2025-03-14 08:15:01 ERROR failed"
	const own = "08:15:01 "
	// Lines without a header belong to the entry before them.
	for _, more := range []string{
		"\nCommand: ['/opt/hook']\nExit code: 127\nERROR: not found\n\ndebug: true",
		"\na.BadException: one\ntwo\n\tat a.b(C.java:1)\nCaused by: d\n\t... 3 more",
		"\nTraceback (most recent call last):\n  File x\nshop.NoStock: 17\n\n" +
			"During handling of the above exception, another exception occurred:\n\n" +
			"Traceback (most recent call last):\n  File y\nKeyboardInterrupt",
		"\nError: no stock\n    at take (a.js:1:2)",
		"\nStack trace:\n#0 a.php(1): take()\n#1 {main}",
		"\n{\"a\":1}\n{\"b\":2}",
		" with body:\n{\"time\":\"2020-01-01T00:00:00Z\"}",
		" {\n  \"a\": 1\n}",
		" in query:\nselect 1\nfrom t",
		"\n    2020-01-01 00:00:00 a row",
		"\nid,name" + strings.Repeat("\n1,a", 40),
		strings.Repeat("\n#0 a.php(1): take()", 400),
		"\nHTTP/1.1 200 OK\nDate: Wed, 01 Jan 2020 00:00:00 GMT",
	} {
		checkText(t, first, first+more, first)
	}
	checkText(t, "08:15:01 Mar 14, 2025 8:15:01 AM a.Shop start\nSEVERE: failed")
	checkText(t, "08:15:01 2025-03-14 08:15:01 a.Shop start\n严重: 失败",
		"08:15:02 2025-03-14 08:15:02 a.Shop stop\nGRAVE: x")
	checkText(t, "08:15:01 2025-03-14T08:15:01Z\nArchive started\nWARNING: full", "08:15:02 2025-03-14T08:15:02Z\nDone")
	checkText(t, "08:15:01 =ERROR REPORT==== 14-Mar-2025::08:15:01 ===\nno\nstock\nleft\nnow",
		"08:15:02 =INFO REPORT==== 14-Mar-2025::08:15:02 ===\nall\nis\nwell\nagain")
	checkText(t, "08:15:01 Start-Date: 2025-03-14  08:15:01\nInstall: a\nEnd-Date: 2025-03-14  08:15:09",
		"09:15:01 Start-Date: 2025-03-14  09:15:01\nRemove: a\nEnd-Date: 2025-03-14  09:15:09")
	// Other headers begin entries.
	checkText(t, first, own+"WARNING: low disk\nfree: 1%", own+"level=info msg=up", own+"[  1.500] eth0 up",
		own+"08:15:07 tick", own+"#Fields: date time", own+"db-1  | ready")
	checkText(t, first, own+"panic: x\n\ngoroutine 1 [running]:\nmain.main()\n\ta.go:1\nexit status 2", own+"INFO up")
	checkText(t, "08:15:01 [debug] [2025-03-14T08:15:01Z] a\nb", own+"[info] c")
	// A text without times has headers if many of its lines begin with a level.
	checkText(t, "- ERROR:root:failed\nTraceback (most recent call last):\n  File x\nKeyError: 1", "- INFO:root:up")
	checkText(t, "- fail: Shop.Orders[17]\n      no stock", "- info: Shop.Orders[0]\n      up")
	checkText(t, "- [  1.500] Server 1.2\nRelease: today", "- [  1.501] up")
	checkText(t, "- INFO a {"+strings.Repeat("\n  b", 9)+"\n}", "- INFO c")
	checkText(t, "08:15:01 2025-03-14 08:15:01 a\n\x1b[0m")
	checkText(t, "- Collecting a", "- WARNING: old", "-   Downloading a", "- WARNING: slow", "- Done")
	// Times that end sentences date the events after them.
	checkText(t, `08:15:01 Started GET "/" for ::1 at 2025-03-14 09:15:01 +0100`,
		own+"Processing by Carts#show\n  Parameters: {}", own+"Rendering", own+"Rendered", own+"Completed 200 OK",
		`08:40:22 Started POST "/a" for ::1 at 2025-03-14 09:40:22 +0100`, "08:40:22 Processing", "08:40:22 Redirected",
		"08:40:22 Completed 302 Found")
	const stage = "init v. 21 running at Fri, 14 Mar 2025 08:15:01 +0000. Up 7 seconds."
	checkText(t, own+stage, own+"Reading lists", own+"Unpacking a", own+stage, own+"Done")
	// A line in another encoding does not change the other lines of its entry.
	require.Equal(t, []string{"2025-03-14T08:15:01Z 2025-03-14 08:15:01 Größe\nfür"},
		entries(t, "2025-03-14 08:15:01 Größe\nf\xfcr\n", Options{}))
}

func TestLinesThatAreEntriesOfTheirOwn(t *testing.T) {
	const own = "08:15:01 "
	// Another logger writes to the same file.
	checkText(t, own+"2025-03-14 08:15:01 INFO up\nno display", own+"[child 17] WARNING: pipe error",
		own+"[parent 3] WARNING: pipe error")
	// Without times, a level is the header: also if it is padded, or if the line before it seems to go on.
	checkText(t, "- ERROR a\n  because b", "-  INFO c", "-  WARN d", "-  INFO e")
	checkText(t, "- INFO:root:settings:", "- INFO:root:=====", "- INFO:root:a=1")
	// Requests stand between the output of an application.
	const request = `::1 - - [14/Mar/2025:08:15:01 +0000] "GET / HTTP/1.1" 200 2`
	checkText(t, own+request, own+"Internal Server Error: /\nTraceback:\n  File x\nKeyError: 1", own+request)
	checkText(t, own+"2025-03-14 08:15:01 INFO up", own+"GET /a 200 12ms", own+"GET /b 404 1ms",
		own+"2025-03-14 08:15:01 ERROR GET /c 500 3ms\na.BadException: b")
	// A date that cannot be read is a header all the same.
	checkText(t, own+"Mar 14 08:15:01 db cron[7]: ran\nelapsed 0:00:03", own+"kwi 01 09:00:00 db cron[7]: ran:",
		own+"kwi 01 09:00:01 db cron[7]: ran")
	checkText(t, own+"2025-03-14 08:15:01 environment:\nRUN_ID=scheduled__2020-01-01T00:00:00\nOWNER=shop")
	checkText(t, own+"[INFO] 2025-03-14 08:15:01 a key\nCreated: 2020-01-01 00:00:00\nBits: 256",
		own+"[INFO] 2025-03-14 08:15:01 b")
}

func TestOtherLanguages(t *testing.T) {
	for _, part := range []string{
		"2024-10-14T08:15:01Z Okt 14, 2024 8:15:01 AM a.Shop start\nINFORMATION: gestartet",
		"2024-12-14T08:15:01.123Z 14-déc.-2024 08:15:01.123 INFOS [main] a\n\tat b",
		"2024-07-14T08:15:01Z juil. 14 08:15:01 db cron[7]: a",
		"2023-03-14T07:15:01Z Di 14. Mär 08:15:01 CET 2023",
		"2023-03-14T08:15:01Z Tue 14 Mar 08:15:01 UTC 2023",
		"2024-10-14T08:15:01Z окт 14 08:15:01 db cron[7]: a",
		"2024-11-14T20:15:01Z 十一月 14, 2024 8:15:01 下午 a.Shop start\n信息: a",
		"2024-11-14T08:15:01Z 11月 14 08:15:01 db cron[7]: a",
		"00:15:01 2025-03-14 오전 12:15:01 a",
		"20:15:01 14/03/2025 08:15:01 p. m. a",
		"08:15:01 2025年3月14日 08:15:01 下午场",
		"08:15:01 set 2025-03-14 08:15:01 a",
		"- jui 14 08:15:01 db cron[7]: June or July",
	} {
		checkText(t, part)
	}
}

func TestCMTrace(t *testing.T) {
	const entry = `<![LOG[%s]LOG]!><time="%s" date="3-4-2025" component="Setup" type="1">`
	checkText(t, "2025-03-04T08:15:01.123Z "+fmt.Sprintf(entry, "a", "08:15:01.1230000"),
		"2025-03-04T13:17:44.9Z "+fmt.Sprintf(entry, "b\n2020-01-01 00:00:00 ERROR c\n", "08:17:44.900+300"),
		"2025-03-04T14:00:00Z "+fmt.Sprintf(entry, "d", "15:00:00.000-60"))
}

func TestJSONTextsAreReadWhole(t *testing.T) {
	const a, b = `{"time":"2025-03-14T08:15:01Z"}`, `{"time":"2025-03-14T08:15:02Z"}`
	want := []string{"2025-03-14T08:15:01Z " + a, "2025-03-14T08:15:02Z " + b}
	for _, text := range []string{
		a + "\n{\n  \"time\": \"2025-03-14T08:15:02Z\"\n}\n",
		"[" + a + "]\n[" + b + "]\n",
		`{"Records":[` + a + `],"next":"x]","n":1}` + "\n" + `{"Records":[` + b + "]}\n",
		`{"first":[` + a + `],"second":[` + b + "]}",
	} {
		assert.Equal(t, want, entries(t, text, Options{}), text)
	}
	checkText(t, `08:15:01 {"tags":[{"a":1}],"time":"2025-03-14T08:15:01Z"}`, "08:15:02 "+b)
	checkText(t, "08:15:01 "+a, `08:15:01 {"cut":"sho`, `08:15:01 {"cut":`, "08:15:02 "+b)
	for _, text := range []string{"[" + a + "]\nmore text\n", `{"Records":[` + a + "]}\nmore text\n"} {
		_, err := readAll(strings.NewReader(text), Options{})
		assert.ErrorIs(t, err, errNoObject, text)
	}
}

func TestTables(t *testing.T) {
	checkText(t, "08:15:01 id,message,time,status", "08:15:01 1,plain,2025-03-14 08:15:01,500",
		"09:15:03 2,\"two\n\n2020-01-01 00:00:00 \"\"lines\"\", a\",2025-03-14 09:15:03,404",
		`09:15:04 3,5" nail,2025-03-14 09:15:04,200`)
	checkText(t, "08:15:01 Report", "08:15:01 due;date;time", `08:15:01 2030-01-01 00:00:00;"14.03.2025";"08:15:01"`)
	checkText(t, "08:15:01 order\tcreated", "08:15:01 1700000123\t1741940101")
	checkText(t, "- order,state", "- 1700000123,\"taken\nlate\"", "- 1700000124,paid")
	// Without a header, three digits after the seconds are a fraction unless they are statuses.
	checkText(t, "08:15:01.123 2025-03-14 08:15:01,123,INFO,a", "08:15:02.87 2025-03-14 08:15:02,870,INFO,b")
	checkText(t, "08:15:01 2025-03-14 08:15:01,200,/a", "08:15:02 2025-03-14 08:15:02,503,/b")
	// A logger may separate its fields as a table does.
	checkText(t, "08:15:01 2025-03-14 08:15:01;INFO;a", "08:15:02 2025-03-14 08:15:02;ERROR;b\nKeyError: 1",
		"08:15:02 ;INFO;c", "08:15:03 2025-03-14 08:15:03;INFO;d")
	// The frames of a stack trace are no rows with an empty cell.
	checkText(t, "08:15:01 2025-03-14 08:15:01 failed"+strings.Repeat("\n\tat a.b(C.java:1)", 9)+"\nCaused by: d")
	// A quote that is never closed costs no record.
	checkText(t, "08:15:01 time,text", "08:15:01 2025-03-14 08:15:01,a", "08:15:02 2025-03-14 08:15:02,b",
		`08:15:03 2025-03-14 08:15:03,"cut`, "08:15:04 2025-03-14 08:15:04,c")
}

func TestSlowLog(t *testing.T) {
	const statement = "# User@Host: a[a] @ localhost []\n# Query_time: 2.1\nSET timestamp=%d;\nselect 1\nfrom t;"
	const start = "mysqld, Version: 8.0. started with:\nTcp port: 3306\nTime   Id Command    Argument"
	checkText(t, "08:15:01.5 "+start,
		"08:15:01.5 # Time: 2025-03-14T08:15:01.500000Z\n"+fmt.Sprintf(statement, 1741940099),
		"08:15:07 "+fmt.Sprintf(statement, 1741940107), "08:15:07 "+start,
		"09:15:01 # Time: 250314  9:15:01\n"+fmt.Sprintf(statement, 1741943701))
}

func TestPartsOfContainerLines(t *testing.T) {
	want := []string{"2025-03-14T08:15:02Z between", "2025-03-14T08:15:01Z one é line", "2025-03-14T08:15:04Z cut"}
	require.Equal(t, want, entries(t, "2025-03-14T08:15:01Z stdout P one \xc3\n2025-03-14T08:15:02Z stderr F between\n"+
		"2025-03-14T08:15:03Z stdout F \xa9 line\n2025-03-14T08:15:04Z stdout P cut\n", Options{}))
	require.Equal(t, want[:1], entries(t, "  \n2025-03-14T08:15:02Z stderr F between\n", Options{}))
	docker := func(second int, stream, text string) string {
		return fmt.Sprintf(`{"log":%q,"stream":%q,"time":"2025-03-14T08:15:0%dZ"}`+"\n", text, stream, second)
	}
	require.Equal(t, want, entries(t, docker(1, "stdout", "one é")+docker(2, "stderr", "between\n")+
		docker(3, "stdout", " line\r\n")+docker(4, "stdout", "cut"), Options{}))
	// A shipper has removed all line ends.
	require.Len(t, entries(t, docker(1, "stdout", "a")+docker(2, "stdout", "b"), Options{}), 2)
	// A line that never ends is read in pieces.
	part := "2025-03-14T08:15:01Z stdout P " + strings.Repeat("x", dockerPartSize) + "\n"
	pieces := entries(t, strings.Repeat(part, 300), Options{})
	require.Len(t, pieces, 2)
	require.Equal(t, 300*dockerPartSize, strings.Count(strings.Join(pieces, ""), "x"))
}

func TestTimesOfObjects(t *testing.T) {
	checkText(t, `08:15:01 {"msg":"before"}`, `08:15:01 {"time_local":"14\/Mar\/2025:08:15:01 +0000"}`,
		`08:15:02.5 {"ts":1.7419401025e9}`, `08:15:03 {"date":"2025-03-14","time":"08:15:03"}`,
		`08:15:03 {"expires_time":"2030-01-01T00:00:00Z","response_time":123456789}`)
	_, err := NewReader(strings.NewReader(`{"time":"03/02/2025 08:15:01"}`), Options{})
	require.ErrorIs(t, err, ErrDateOrder)
}

// fileEntries returns the times of a file's entries, and its guesses.
func fileEntries(t *testing.T, data []byte) (times []string, g Guesses) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "app.log")
	require.NoError(t, os.WriteFile(path, data, 0o600))
	f, r, err := OpenEntries(path, Options{Zone: time.UTC, Latest: modified})
	require.NoError(t, err)
	defer f.Close()
	for {
		e, err := r.Next()
		if err != nil {
			require.ErrorIs(t, err, io.EOF)
			return times, r.Guesses()
		}
		times = append(times, time.Unix(0, e.Time).UTC().Format(time.DateOnly))
	}
}

func TestYears(t *testing.T) {
	// The file was last written on 2 April 2025, and its lines pass that day.
	times, g := fileEntries(t, []byte("Mar 30 08:15:01 a\nApr  5 08:15:01 b\nDec 31 08:15:01 c\nJan  1 08:15:01 d\n"))
	require.Equal(t, []string{"2024-03-30", "2024-04-05", "2024-12-31", "2025-01-01"}, times)
	require.True(t, g.Year)
	times, g = fileEntries(t, []byte("Dec 31 08:15:01 a\n<30>1 2021-01-01T08:15:01Z b\nJan  2 08:15:01 c\n"))
	require.Equal(t, []string{"2020-12-31", "2021-01-01", "2021-01-02"}, times)
	require.False(t, g.Year)
	times, _ = fileEntries(t, []byte("[01.02 08:15:01] a\n[01.30 08:15:01] b\n"))
	require.Equal(t, []string{"2025-01-02", "2025-01-30"}, times)
}

func TestGuesses(t *testing.T) {
	_, g := fileEntries(t, []byte("17/06/09 08:15:01 CST a\n\tat b\npanic: c\n"))
	require.Equal(t, Guesses{Zone: time.UTC, AmbiguousZone: "CST", Order: YearMonthDay, Untimed: 1, Joined: 1}, g)
	_, g = fileEntries(t, []byte("1741940101 a\n"))
	require.Equal(t, Guesses{Numbers: true}, g)
}

func TestHoles(t *testing.T) {
	const line = "2025-03-14 08:15:01 a\n"
	hole := strings.Repeat("\x00", 300_000)
	require.Equal(t, entries(t, line+line, Options{}), entries(t, hole+line+line, Options{}))
	many := strings.Repeat(line, 50)
	require.Equal(t, entries(t, many+line, Options{}), entries(t, many+hole+line, Options{}))
}

func TestTimesThatTheFileHas(t *testing.T) {
	t.Run("day of a W3C log", func(t *testing.T) {
		checkText(t, "23:59:00 #Version: 1.0", "23:59:00 #Date: 2025-03-14 23:59:00", "23:59:00 #Fields: c-ip time",
			"23:59:01 ::1 23:59:01", "2025-03-15T00:00:02.5Z ::1 00:00:02.5",
			"2025-03-18T10:00:00Z #Date: 18-Mar-2025 10:00:00", "2025-03-18T10:00:00Z #Fields: time c-ip",
			"2025-03-18T10:01:00Z 10:01 ::1")
	})
	t.Run("milliseconds in a column", func(t *testing.T) {
		checkText(t, "08:15:01 ann | Login | 1741940101000 | ok", "08:15:02 bo b | Login | 1741940102000 | ok")
		checkText(t, "08:15:01 user|time", "08:15:01 ann|1741940101000", "08:15:02 ann|1741940102000")
		checkText(t, "08:15:01 a,in,1741940101000", "08:15:02 b,in,1741940102000")
		checkText(t, "- user|order", "- ann|1741940101000", "- ann|1741940102000")
		checkText(t, "- a | order 1741940101000 | ok", "- b | order 1741940102000 | ok")
	})

	const first, at = `{"time":"2025-03-14T08:15:01Z"}`, `"time":"2025-03-14T09:15:02Z"`
	for name, object := range map[string]string{
		"time in the first line of an object": "{" + at + ",\n" + `"msg":"a"}`,
		"time in the last line of an object":  `{"a":{"b":1}` + "\n," + at + "}",
		"object that is cut short":            "{" + at + `,"msg":"a`,
	} {
		t.Run(name, func(t *testing.T) {
			got := entries(t, first+"\n"+object+"\n"+first+"\n", Options{})
			require.Len(t, got, 3)
			require.Equal(t, "2025-03-14T09:15:02Z "+strings.ReplaceAll(object, "\n", ""), got[1])
		})
	}
}
