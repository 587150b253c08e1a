package logfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/gzip"
	"github.com/stretchr/testify/require"
)

var modified = time.Date(2025, 4, 2, 12, 0, 0, 0, time.UTC)

// entries returns "time text" of each entry.
func entries(t testing.TB, text string, opts Options) []string {
	t.Helper()
	if opts.Zone == nil {
		opts.Zone = time.UTC
	}
	if opts.Latest.IsZero() {
		opts.Latest = modified
	}
	r, err := NewReader(strings.NewReader(text), opts)
	require.NoError(t, err)
	var out []string
	for {
		e, err := r.Next()
		if errors.Is(err, io.EOF) {
			return out
		}
		require.NoError(t, err)
		at := "-"
		if e.Time != 0 {
			at = time.Unix(0, e.Time).UTC().Format("2006-01-02T15:04:05.999999999Z")
		}
		out = append(out, at+" "+string(e.Text))
	}
}

// The same timestamp, or its second, in the formats that programs write.
func TestStampForms(t *testing.T) {
	for _, c := range []struct{ line, want string }{
		{`2025-03-14T08:15:01.123Z INFO started`, "2025-03-14T08:15:01.123Z"},
		{`2025-03-14T09:15:01.123+01:00 INFO started`, "2025-03-14T08:15:01.123Z"},
		{`2025-03-14T08:15:01.123456789+0000 stdout`, "2025-03-14T08:15:01.123456789Z"},
		{`2025-03-14 08:15:01.123 UTC [1] LOG:  ready`, "2025-03-14T08:15:01.123Z"},
		{`2025-03-14 09:15:01 CET [1] LOG:  ready`, "2025-03-14T08:15:01Z"},
		{`2025-03-14 08:15:01+00 LOG`, "2025-03-14T08:15:01Z"},
		{`2025-03-14 08:15 INFO only minutes`, "2025-03-14T08:15:00Z"},
		{`2025-03-14 08:15:01,123 [main] INFO  a.b - c`, "2025-03-14T08:15:01.123Z"},
		{`[2025-03-14 08:15:01,123][INFO ][o.e.n.Node] [n1] started`, "2025-03-14T08:15:01.123Z"},
		{`[2025-03-14T08:15:01.123456+00:00] production.ERROR: no stock`, "2025-03-14T08:15:01.123456Z"},
		{`[2025-03-14T08:15:01,123][INFO ][o.o.n.Node] started`, "2025-03-14T08:15:01.123Z"},
		{`I, [2025-03-14T08:15:01.123456 #4711]  INFO -- : started`, "2025-03-14T08:15:01.123456Z"},
		{`2025/03/14 08:15:01 [error] 7#7: *1 open() failed`, "2025-03-14T08:15:01Z"},
		{`2025.03.14 08:15:01.123456 [ 4711 ] {} <Information> Application: started`, "2025-03-14T08:15:01.123456Z"},
		{`20250314 08:15:01.123 INFO compact`, "2025-03-14T08:15:01.123Z"},
		{`20250314T081501Z INFO compact`, "2025-03-14T08:15:01Z"},
		{`20250314-08:15:01:123 INFO compact`, "2025-03-14T08:15:01.123Z"},
		{`250314  8:15:01 [Note] mysqld: ready for connections.`, "2025-03-14T08:15:01Z"},
		{`14-Mar-2025 08:15:01.123 INFO [main] org.apache.catalina.startup.Catalina.start Server startup`, "2025-03-14T08:15:01.123Z"},
		{`14-Mar-2025 08:15:01.123 queries: info: client 192.0.2.17#4711: query: example.com IN A`, "2025-03-14T08:15:01.123Z"},
		{`1:M 14 Mar 2025 08:15:01.123 * Ready to accept connections`, "2025-03-14T08:15:01.123Z"},
		{`4711:C 14 Mar 2025 08:15:01.123 # oO0OoO0OoO0Oo Redis is starting`, "2025-03-14T08:15:01.123Z"},
		{`Mar 14, 2025 8:15:01 AM com.example.Main main`, "2025-03-14T08:15:01Z"},
		{`Mar 14, 2025 8:15:01 PM com.example.Main main`, "2025-03-14T20:15:01Z"},
		{`Fri Mar 14 08:15:01 2025 : Info: Ready to process requests`, "2025-03-14T08:15:01Z"},
		{`Fri Mar 14 08:15:01 UTC 2025 backup started`, "2025-03-14T08:15:01Z"},
		{`Fri, 14 Mar 2025 08:15:01 GMT server started`, "2025-03-14T08:15:01Z"},
		{`Fri, 14 Mar 2025 09:15:01 +0100 server started`, "2025-03-14T08:15:01Z"},
		{`[14/Mar/2025 08:15:01] "GET / HTTP/1.1" 200 12`, "2025-03-14T08:15:01Z"},
		{`::1 - - [14/Mar/2025:08:15:01 +0000] "GET / HTTP/1.1" 200 12`, "2025-03-14T08:15:01Z"},
		{`www.example.com:443 192.0.2.17 - - [14/Mar/2025:08:15:01 +0000] "GET /x[1] HTTP/1.1" 200 12`, "2025-03-14T08:15:01Z"},
		{`1741940101.123    212 192.0.2.17 TCP_MISS/200 5316 GET http://example.com/ - DIRECT/192.0.2.20 text/html`, "2025-03-14T08:15:01.123Z"},
		{`[1741940101] SERVICE ALERT: web1;HTTP;CRITICAL;SOFT;1;timeout`, "2025-03-14T08:15:01Z"},
		{`1741940101123 INFO milliseconds`, "2025-03-14T08:15:01.123Z"},
		{`I0314 08:15:01.123456       1 server.go:42] started`, "2025-03-14T08:15:01.123456Z"},
		{`Mar 14 08:15:01 web1 sshd[1]: Connection closed`, "2025-03-14T08:15:01Z"},
		{`Mar 14 08:15:01.123 web1 sshd[1]: Connection closed`, "2025-03-14T08:15:01.123Z"},
		{`<13>Mar 14 08:15:01 web1 shop: started`, "2025-03-14T08:15:01Z"},
		{`<13>1 2025-03-14T08:15:01Z web1 shop - - - started`, "2025-03-14T08:15:01Z"},
		{`14.03.2025 08:15:01 INFO Dienst gestartet`, "2025-03-14T08:15:01Z"},
		{`14/03/2025 08:15:01 INFO service started`, "2025-03-14T08:15:01Z"},
		{`03/14/2025 08:15:01 AM INFO service started`, "2025-03-14T08:15:01Z"},
		{`25/03/14 08:15:01 INFO SparkContext: Running Spark`, "2025-03-14T08:15:01Z"},
		{`time="2025-03-14T08:15:01Z" level=info msg="started"`, "2025-03-14T08:15:01Z"},
		{`level=info ts=2025-03-14T08:15:01.123Z caller=main.go:1 msg="at 2020-01-01 00:00:00"`, "2025-03-14T08:15:01.123Z"},
		{`level=info t=1741940101.5 msg=x`, "2025-03-14T08:15:01.5Z"},
		{`INFO  2025-03-14 08:15:01,123 [shard 0] init - started`, "2025-03-14T08:15:01.123Z"},
		{`INFO:root:2025-03-14 08:15:01 started`, "2025-03-14T08:15:01Z"},
		{`web-1  | 2025-03-14T08:15:01Z started`, "2025-03-14T08:15:01Z"},
		{`"2025-03-14 08:15:01","info","started"`, "2025-03-14T08:15:01Z"},
		{"2025-03-14\t08:15:01\tFRA50\t5316\t192.0.2.17\tGET", "2025-03-14T08:15:01Z"},
		{`h2 2025-03-14T08:15:01.123456Z app/lb/1 192.0.2.17:1 10.0.0.1:80 0.000 0.001 0.000 200 200 34 366 "GET https://example.com:443/ HTTP/2.0"`, "2025-03-14T08:15:01.123456Z"},
		{`haproxy[1]: 192.0.2.17:4711 [14/Mar/2025:08:15:01.123] http-in static/srv1 10/0/30/69/109 200 2750`, "2025-03-14T08:15:01.123Z"},
		{`{"time":"2025-03-14T08:15:01Z","msg":"started"}`, "2025-03-14T08:15:01Z"},
		{`{"msg":"started","t":{"$date":"2025-03-14T08:15:01.123+00:00"},"s":"I"}`, "2025-03-14T08:15:01.123Z"},
		{`{"instant":{"epochSecond":1741940101,"nanoOfSecond":5000000},"level":"INFO"}`, "2025-03-14T08:15:01.005Z"},
		{`{"Timestamp":"2025-03-14T08:15:01.0000000+00:00","Level":"Information"}`, "2025-03-14T08:15:01Z"},
		{`{"created":"x","eventTime":"2025-03-14T08:15:01Z","eventName":"GetObject"}`, "2025-03-14T08:15:01Z"},
	} {
		got := entries(t, c.line+"\n", Options{})
		require.Len(t, got, 1, c.line)
		at, _, _ := strings.Cut(got[0], " ")
		require.Equal(t, c.want, at, c.line)
	}
}

// Numbers and words that look like timestamps, but are not.
func TestNoStamps(t *testing.T) {
	for _, line := range []string{
		"article 17 costs 12.50", "version 1.2.3 of 2025", "192.168.0.1 is up", "ratio 3:2", "Marvin went home", "[91823.114202] eth0: link becomes ready",
		"order 1741940101 taken", "Sunday is closed", "2025-13-14 08:15:01 has no such month", "2025-02-30 08:15:01", "phone 030/12345678", "25:61:00",
	} {
		require.Equal(t, []string{"- " + line}, entries(t, line, Options{}), line)
	}
}

func TestStackTracesAndBlankLines(t *testing.T) {
	require.Equal(t, []string{
		"2025-03-14T08:15:01Z before", "2025-03-14T08:15:01Z 2025-03-14 08:15:01 a\n\tat x\n\nCaused by: y", "2025-03-14T08:15:02Z 2025-03-14 08:15:02 b",
	}, entries(t, "before\n2025-03-14 08:15:01 a\r\n\tat x\n\nCaused by: y\n\n2025-03-14 08:15:02 b\n\n", Options{}))
	// JSON lines stay separate, and the output of a crash between them is an entry.
	require.Equal(t, []string{
		`2025-03-14T08:15:01Z {"time":"2025-03-14T08:15:01Z"}`, "2025-03-14T08:15:01Z panic: x\ngoroutine 1", `2025-03-14T08:15:02Z {"time":"2025-03-14T08:15:02Z"}`,
	}, entries(t, "{\"time\":\"2025-03-14T08:15:01Z\"}\npanic: x\ngoroutine 1\n{\"time\":\"2025-03-14T08:15:02Z\"}\n", Options{}))
	// A long trace is split at the maximum length of a line.
	long := entries(t, "2025-03-14 08:15:01 a\n"+strings.Repeat("\t"+strings.Repeat("x", 98)+"\n", 30), Options{MaxText: 1000})
	require.Len(t, long, 4)
	for _, e := range long {
		require.LessOrEqual(t, len(e), 1021)
		require.True(t, strings.HasPrefix(e, "2025-03-14T08:15:01Z "))
	}
}

func TestDateOrder(t *testing.T) {
	_, err := NewReader(strings.NewReader("03/04/2025 08:15:01 a\n"), Options{})
	require.ErrorIs(t, err, ErrDateOrder)
	require.Equal(t, []string{"2025-04-03T08:15:01Z 03/04/2025 08:15:01 a"}, entries(t, "03/04/2025 08:15:01 a", Options{Order: DayMonthYear}))
	require.Equal(t, []string{"2025-03-04T08:15:01Z 03/04/2025 08:15:01 a"}, entries(t, "03/04/2025 08:15:01 a", Options{Order: MonthDayYear}))
	// Another line decides: there is no month 13.
	require.Equal(t, "2025-02-01T08:15:01Z 01/02/2025 08:15:01 a", entries(t, "01/02/2025 08:15:01 a\n13/02/2025 08:15:01 b", Options{})[0])
	// So does a day in the future.
	require.Equal(t, "2025-02-12T08:15:01Z 02/12/2025 08:15:01 a", entries(t, "02/12/2025 08:15:01 a", Options{})[0])
}

func TestClocksGoBack(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	require.NoError(t, err)
	require.Equal(t, []string{
		"2024-10-27T00:30:00Z 2024-10-27 02:30:00 a", "2024-10-27T00:59:59Z 2024-10-27 02:59:59 b",
		"2024-10-27T01:00:01Z 2024-10-27 02:00:01 c", "2024-10-27T01:59:59Z 2024-10-27 02:59:59 d", "2024-10-27T02:00:00Z 2024-10-27 03:00:00 e",
	}, entries(t, "2024-10-27 02:30:00 a\n2024-10-27 02:59:59 b\n2024-10-27 02:00:01 c\n2024-10-27 02:59:59 d\n2024-10-27 03:00:00 e\n", Options{Zone: berlin}))
}

func TestTimesWithoutDays(t *testing.T) {
	path := filepath.Join(t.TempDir(), "app.log")
	require.NoError(t, os.WriteFile(path, []byte("23:59:58.001 [main] INFO a\n23:59:57.999 [main] INFO b\n00:00:01.000 [main] INFO c\n11:00:00.000 [main] INFO d\n"), 0o600))
	f, r, err := OpenEntries(path, Options{Zone: time.UTC, Latest: modified})
	require.NoError(t, err)
	defer f.Close()
	var got []string
	for {
		e, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		require.NoError(t, err)
		got = append(got, time.Unix(0, e.Time).UTC().Format(time.RFC3339Nano))
	}
	require.Equal(t, []string{"2025-04-01T23:59:58.001Z", "2025-04-01T23:59:57.999Z", "2025-04-02T00:00:01Z", "2025-04-02T11:00:00Z"}, got)
	require.True(t, r.Guesses().Day)
}

func TestObjectsOverSeveralLines(t *testing.T) {
	want := []string{`2025-03-14T08:15:01Z {"time":"2025-03-14T08:15:01Z","a":{"b":[1,"}"]}}`, `2025-03-14T08:15:02Z {"time":"2025-03-14T08:15:02Z"}`}
	objects := "{\n  \"time\": \"2025-03-14T08:15:01Z\",\n  \"a\": {\"b\": [1, \"}\"]}\n}\n{\n  \"time\": \"2025-03-14T08:15:02Z\"\n}\n"
	require.Equal(t, want, entries(t, objects, Options{}))
	array := "[" + strings.Replace(objects, "}\n{", "},\n{", 1) + "]\n"
	require.Equal(t, want, entries(t, array, Options{}))
	require.Equal(t, want, entries(t, `{"Records": `+array+"}", Options{}))
}

func TestPacked(t *testing.T) {
	var b bytes.Buffer
	for _, line := range []string{"2025-03-14 08:15:01 a\n", "2025-03-14 08:15:02 b\n"} { // as cat a.gz b.gz does
		w := gzip.NewWriter(&b)
		_, err := w.Write([]byte(line))
		require.NoError(t, err)
		require.NoError(t, w.Close())
	}
	path := filepath.Join(t.TempDir(), "app.log.1")
	require.NoError(t, os.WriteFile(path, b.Bytes(), 0o600))
	f, r, err := OpenEntries(path, Options{Zone: time.UTC, Latest: modified})
	require.NoError(t, err)
	defer f.Close()
	for _, want := range []string{"2025-03-14 08:15:01 a", "2025-03-14 08:15:02 b"} {
		e, err := r.Next()
		require.NoError(t, err)
		require.Equal(t, want, string(e.Text))
	}
	require.NoError(t, os.WriteFile(path, append([]byte("PK\x03\x04"), make([]byte, 100)...), 0o600))
	_, _, err = OpenEntries(path, Options{})
	require.ErrorIs(t, err, ErrNoText)
	require.ErrorContains(t, err, "ZIP")
}

func TestLogName(t *testing.T) {
	for name, want := range map[string]string{
		"/var/log/syslog": "/var/log/syslog", "/var/log/syslog.1": "/var/log/syslog", "/var/log/syslog.2.gz": "/var/log/syslog",
		"app.log-20250314.gz": "app.log", "app.log.2025-03-14": "app.log", "app-2025-03-14.log": "app-2025-03-14.log", "a.gz": "a",
	} {
		require.Equal(t, want, LogName(name))
	}
}

func FuzzReader(f *testing.F) {
	for _, text := range []string{
		"2025-03-14 08:15:01 a\n b\n", "{\"time\":1}\n", "[{\"a\":[}]", "__CURSOR=x\nMESSAGE\n\x01\x00\x00\x00\x00\x00\x00\x00a\n\n", "a,b\n1,2025-03-14 08:15:01\n",
		"a-1 | Error: x\nb-1 | y\na-1 | \tat z\nrest", "[pod/a/b] 2025-03-14T08:15:01.123456789Z panic: x",
		"08:15:01 a\n07:15:01 b", "Mar 14 08:15:01 x", "2025-03-14T08:15:01Z stdout P a", "{\"Records\":[{}", "14/Mar/2025:08:15:01 +0100",
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		r, err := NewReader(bytes.NewReader(text), Options{Zone: time.UTC, Latest: modified})
		if err != nil {
			return
		}
		for end := int64(0); ; {
			e, err := r.Next()
			if err != nil {
				return
			}
			if e.End < end || e.Text == nil {
				t.Fatalf("entry %q ends at %d, the one before at %d", e.Text, e.End, end)
			}
			end = e.End
		}
	})
}

func BenchmarkReader(b *testing.B) {
	for name, line := range map[string]string{
		"iso":  "2025-03-14 08:15:%02d,%03d INFO  [http-nio-8080-exec-3] com.example.shop.OrderController - order is taken, 3 articles, 12.50\n",
		"clf":  "192.0.2.17 - - [14/Mar/2025:08:15:%02d +0100] \"GET /shop/cart?item=%d HTTP/1.1\" 200 5316 \"https://www.example.com/shop\" \"Mozilla/5.0 (X11; Linux x86_64)\"\n",
		"json": "{\"level\":\"info\",\"ts\":\"2025-03-14T08:15:%02d.%03dZ\",\"msg\":\"order is taken\",\"articles\":3,\"price\":12.50,\"caller\":\"orders.go:42\"}\n",
	} {
		b.Run(name, func(b *testing.B) {
			var text bytes.Buffer
			for i := range 50_000 {
				fmt.Fprintf(&text, line, i/1000, i%1000)
			}
			b.SetBytes(int64(text.Len()))
			for b.Loop() {
				r, err := NewReader(bytes.NewReader(text.Bytes()), Options{Zone: time.UTC, Latest: modified})
				require.NoError(b, err)
				n := 0
				for {
					if _, err := r.Next(); err != nil {
						break
					}
					n++
				}
				require.Equal(b, 50_000, n)
			}
		})
	}
}

// TestObjectsBehindText reads a log of JSON lines that begins with other output of the program, as in containers.
func TestObjectsBehindText(t *testing.T) {
	const text = "Starting the server\n\n{\"level\":\"info\",\"time\":\"2025-03-14T08:15:01Z\",\"msg\":\"ready\"}\nnot JSON\n{\"time\":\"2025-03-14T08:15:02Z\",\"msg\":\"done\"}\n"
	require.Equal(t, []string{
		"2025-03-14T08:15:01Z Starting the server",
		`2025-03-14T08:15:01Z {"level":"info","time":"2025-03-14T08:15:01Z","msg":"ready"}`,
		"2025-03-14T08:15:01Z not JSON",
		`2025-03-14T08:15:02Z {"time":"2025-03-14T08:15:02Z","msg":"done"}`,
	}, entries(t, text, Options{}))
}
