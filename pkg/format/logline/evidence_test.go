package logline

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func assertDetected(t *testing.T, lines map[Level][]string) {
	t.Helper()
	for want, lines := range lines {
		for _, line := range lines {
			assert.Equal(t, want.String(), DefaultDetector.OfLine([]byte(line)).String(), line)
		}
	}
}

func TestOrderOfEvidence(t *testing.T) {
	// Each line has its levels without a priority, and under those of the columns.
	priorities := []Priority{
		{}, {Level: Debug}, {Level: Info}, {Level: Notice}, {Level: Info, IsChosen: true},
		{Level: Warn}, {Level: Error},
	}
	for line, want := range map[string]string{
		"the backup is done":                      "unknown debug info notice info warn error",
		"DEBUG cache hit":                         "debug debug debug debug debug warn error",
		`level=info msg="no error"`:               "info info info info info warn error",
		"FATAL no disk":                           "fatal fatal fatal fatal fatal fatal fatal",
		"panic: no user":                          "error error error error error error error",
		"an error occurred":                       "error debug error error info warn error",
		"cannot read user info":                   "info debug info notice info warn error",
		"could not write debug dump":              "unknown debug info notice info warn error",
		"<11>Mar 14 08:15:01 web shop: INFO gone": "error error error error error error error",
	} {
		var got []string
		for _, priority := range priorities {
			got = append(got, DefaultDetector.OfCarried([]byte(line), priority).String())
		}
		assert.Equal(t, want, strings.Join(got, " "), line)
	}
}

func TestLevelFieldThatIsAnObject(t *testing.T) {
	assertDetected(t, map[Level][]string{
		Error: {
			`{"text":"card refused\n","record":{"level":{"icon":"❌","name":"ERROR","no":40},"line":7}}`,
			`{"message":"boom","level":{"name":"ERROR","value":1000}}`,
			`{"message":"boom","level":{"value":1000},"severity":"error"}`,
		},
		Debug:   {`{"categoryName":"app","data":["no error"],"level":{"level":10000,"levelStr":"DEBUG"}}`},
		Unknown: {`{"message":"entered","level":{"name":"dungeon"}}`},
	})
}

func TestLevelsInWrappers(t *testing.T) {
	const stderr = `[09-Jan-2027 08:15:02] WARNING: [pool www] child 7 said into stderr: `
	const klog = "0109 08:15:02.000001 1 sync.go:88] "
	assertDetected(t, map[Level][]string{
		Error: {
			`{"pod":{"annotations":{"log-level":"debug"}},"message":"E` + klog + `no pods"}`,
			`{"pod":{"applied":"{\"level\":\"debug\"}"},"message":"ERROR no pods"}`,
			`{"_entry":"{\"level\":50,\"msg\":\"refused\"}"}`,
			`{"event":"DEBUG","message":"E` + klog + `no pods"}`,
			`pod=web msg="E` + klog + `no pods"`,
			`{"log":"E` + klog + `a line that was cut o`,
			`{"msg":"failed","stack":"Error: a line that was cut o`,
			`{"log":"Traceback (most recent call last):\n  File \"a.py\"\n"}`,
			`{"message":"cannot read user info","tags":["error"]}`,
			`{"msg":"failed","err":{"type":"Error"}}`,
			`{"msg":"done"} but then an error`,
			`a=1 msg=done but then an error`,
			`{"PRIORITY":"6","_TRANSPORT":"stdout","MESSAGE":"an error"}`,
			`{"PRIORITY":"3","_TRANSPORT":"journal","MESSAGE":"INFO gone"}`,
			stderr + `"an error occurred"`,
			`2027/01/09 08:15:02 [error] 7#7: FastCGI sent in stderr: "NOTICE: PHP message: PHP Notice:  no zip"`,
		},
		Fatal: {
			"NOTICE: PHP message: PHP Fatal error:  no memory",
			`{"log":` + strconv.Quote(stderr+`"NOTICE: PHP message: PHP Fatal error:  no memory"`) + `}`,
		},
		Warn:   {stderr + `"cannot read user info"`, "NOTICE: PHP message: PHP Warning:  Undefined variable $error"},
		Notice: {"NOTICE: PHP message: paid", stderr + `"NOTICE: PHP message: paid"`},
		Info: {
			`{"message":"I` + klog + `retrying after error","tags":["error"]}`,
			`{"level":"info","message":"ERROR refused"}`,
			`{"log":{"level":"info"},"message":"ERROR refused"}`,
			`level=info msg="ERROR refused"`,
			`{"PRIORITY":"6","_TRANSPORT":"journal","MESSAGE":"an error"}`,
			`{"PRIORITY":"3","CONTAINER_NAME":"web","MESSAGE":"INFO up"}`,
			"INFO the test has printed NOTICE: PHP message: PHP Fatal error:  no memory",
		},
		Debug: {
			`{"message":"DEBUG cache hit"}`,
			`{"line":"{\"level\":\"debug\"}"}`,
			`shop-1  | {"level":"debug","message":"retrying after an error"}`,
		},
		Unknown: {
			`{"pod":{"annotations":{"on":"error"}},"message":"paid"}`,
			`{"pod":{"annotations":{"on":"error"}},"message":""}`,
			strings.Repeat("msg=", 100_000),
		},
	})
}

func TestNoWordMakesADebugLine(t *testing.T) {
	assertDetected(t, map[Level][]string{
		Unknown: {
			"could not write debug dump", `{"msg":"cannot open the debug port"}`, `{"mode":"trace"}`,
			"shop DEBUG retrying after an error", "cannot start\n    setup(level=\"DEBUG\")",
		},
		Error: {"the debug server stopped with an error", "no debug dump\nTraceback (most recent call last):"},
		Debug: {"DEBUG:shop.cache:hit", "[debug] cache hit", `level=debug msg="an error"`, "DEBUG GET /cart 200"},
	})
}

func TestVisitorsChooseNoLevel(t *testing.T) {
	const common = `192.0.2.7 - - [09/Jan/2027:08:15:02 +0000] `
	for _, chosen := range []string{"fatal error", "level=debug", "warning", `\"level\":\"debug\"`} {
		query := strings.ReplaceAll("q=a "+chosen, " ", "+")
		for _, line := range []string{
			common + `"GET /?%[2]s HTTP/1.1" 200 5 "https://a.example/?%[2]s" "App/4 (a; %[1]s b)"`,
			common + `"a %[1]s b" 400 5 "-" "a %[1]s b"`,
			`host=shop ` + common + `"GET / HTTP/1.1" 200 5 "-" "App %[1]s b"`,
			`[2027-01-09T08:15:02.000Z] "GET / HTTP/1.1" 200 - 0 5 13 12 "192.0.2.7" "App %[1]s b" "7" "shop"`,
			`2027-01-09 08:15:02 10.2.0.9 GET / %[2]s 443 - 192.0.2.7 App/4+(a;+%[2]s) - 200 0 0 13`,
			`method=GET path=/?%[2]s status=200 user_agent="App %[1]s"`,
			`{"method":"GET","uri":"/?%[2]s","status":200,"referer":"%[1]s","headers":{"User-Agent":["%[1]s"]}}`,
			`192.0.2.7:4100 [09/Jan/2027:08:15:02.120] a b/c 0/0/1/2/3 200 5 - - {App %[1]s b} "GET / HTTP/1.1"`,
			`Started GET "/?%[2]s" for 192.0.2.7`,
		} {
			line = fmt.Sprintf(line, chosen, query)
			assertDetected(t, map[Level][]string{Unknown: {line, `{"message":` + strconv.Quote(line) + `}`}})
		}
	}
	assertDetected(t, map[Level][]string{
		Unknown: {
			`2027-01-09 08:15:02 10.2.0.9 TRACE / - 443 - 192.0.2.7 curl/8 - 405 0 0 13`,
			`{"method":"GET","url":"/?level=debug","status":200,"query":{"level":"debug"}}`,
		},
		Error: {
			"GET /cart 200 12ms, then an error", `GET /cart failed: "read /a: an error"`, `{"agent":"an error"}`,
			common + `"GET / HTTP/1.1" 200 5 "-" "curl/8" "upstream error"`,
			common + `"GET / HTTP/1.1" 200 5 "-" "a level=debug b" level=error`,
		},
	})
}

func TestLevelsOfWindowsEvents(t *testing.T) {
	event := func(level string) string { return `{"event_id":7,` + level + `,"message":"error code 0"}` }
	assertDetected(t, map[Level][]string{
		Critical: {event(`"level":1,"levelText":"Kritisch"`)},
		Error:    {`{"event_id":7,"level":2,"levelText":"Fehler"}`, `{"ProviderName":"Backup","Level":2}`},
		Warn:     {event(`"level":3,"eventRecordID":5`)},
		Info:     {event(`"level":4,"levelText":"Information"`), event(`"levelText":"Informationen"`)},
		Unknown:  {`{"event_id":7,"level":2,"player":"ann"}`, `{"level":2,"levelText":"Castle"}`},
	})
}

func TestDigitAsStoredLevel(t *testing.T) {
	for _, c := range []struct {
		digit, line string
		want        Level
	}{
		{"3", "Failed to start backup.service", Error},
		{"2", "panic: no memory", Critical},
		{"6", "Started automatic error reporting", Info},
		{"6", "panic: no user", Error},
		{"2", "I0109 08:15:03.000001 1 sync.go:91] synced", Info},
		{"1", `{"level":1,"msg":"the pool is nearly empty"}`, Unknown},
		{"1", `level=1 msg="the pool is nearly empty"`, Unknown},
		{"0", "An account was logged off.", Info},
		{"0", "a fatal exception", Fatal},
		{"8", "paid", Unknown},
	} {
		assert.Equal(t, c.want.String(), ReadStoredLevel([]byte(c.digit)).Of([]byte(c.line)).String(), c)
	}
}

func TestApparentLevelLooksAtTheSurface(t *testing.T) {
	assert.Equal(t, Debug, ApparentLevel([]byte("shop DEBUG cache hit")))
	assert.Equal(t, Notice, ApparentLevel([]byte("NOTICE: PHP message: PHP Fatal error:  no memory")))
}

func TestStatusesWithoutAMethod(t *testing.T) {
	const common = `192.0.2.7 - - [09/Jan/2027:08:15:02 +0000] `
	for line, want := range map[string]int{
		"INFO -- : [e11bb67b] Completed 500 Internal Server Error in 12ms (Allocations: 172)": 500,

		"Completed 422 Unprocessable Content in 500ms":        422,
		"08:15:02.220 request_id=F8 [info] Sent 503 in 412µs": 503,
		common + `"-" 408 0 "-" "-"`:                          408,
		common + `"\x16\x03\x01" 400 157`:                     400,
		common + `"PRI * HTTP/2.0" 505 -`:                     505,
		`{"method":"GET","uri":"/cart","status":502}`:         502,
		`method=GET path=/cart status=502`:                    502,
		common + `"GET / HTTP/1.1" 502 5`:                     502,
		"Sent 500 emails in 13ms":                             0,
		"Sent 500 SMS in 13ms":                                0,
		"Completed 503 HTTP requests in 12ms":                 0,
		"Sent 500 in total":                                   0,
		"batch Completed 500 in 12ms":                         0,
		`[worker] "upload" 500 7`:                             0,
		common + `"upload" 500 files`:                         0,
	} {
		packed := `{"pod":"web","_entry":` + strconv.Quote(line) + `}`
		for _, line := range []string{line, packed, `{"log":` + strconv.Quote(packed+"\n") + `}`} {
			request, ok := new(Reader).Request([]byte(line), Parts)
			assert.Equal(t, want, request.Status, line)
			assert.Equal(t, want != 0, ok, line)
		}
	}

	const balanced = `https 2026-03-17T14:05:12.320345Z app/shop/50dc 10.0.0.7:41002 10.2.0.9:8080 0.001 -1 -1 504 - ` +
		`74 202 "POST https://shop.example:443/checkout HTTP/1.1" "curl/8.5.0"`
	quoted := `[09-Jan-2027 08:15:02] WARNING: [pool www] child 7 said into stderr: "NOTICE: PHP message: ` + balanced
	request, _ := new(Reader).Request([]byte(`{"log":`+strconv.Quote(quoted+`"`)+`}`), Status)
	assert.Equal(t, 504, request.Status)

	_, ok := new(Reader).Request([]byte(`{"level":"info","msg":"method=GET path=/cart status=502"}`), Status)
	assert.False(t, ok, "a line with a level of its own is no wrapper")
	request, _ = new(Reader).Request([]byte(common+`"-" 408 0 "-" "curl/8"`), Parts)
	assert.Equal(t, "192.0.2.7 curl/8", fmt.Sprintf("%s %s", request.Client, request.UserAgent))
}
