package logline

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
)

// describe returns the fields of a header other than time and message.
func describe(h *Header) string {
	var parts []string
	add := func(name, value string) {
		if value != "" {
			parts = append(parts, name+"="+value)
		}
	}
	add("level", h.Level.String())
	add("priority", h.Priority.String())
	add("host", string(h.Host))
	add("process", string(h.Process))
	add("pid", string(h.PID))
	add("thread", string(h.Thread))
	add("logger", string(h.Logger))
	add("site", string(h.CallSite))
	return strings.Join(parts, " ")
}

// headers are lines with a mark where their message begins, and the fields of their header.
var headers = []struct{ line, fields string }{
	// Go
	{"E0314 08:15:02.000001       1 queue.go:114] ▸sync failed", "level=error pid=1 site=queue.go:114"},
	{"I20250314 08:15:02.000001 77 db.cc:9] ▸retrying after error", "level=info pid=77 site=db.cc:9"},
	{"2025/03/14 08:15:01 main.go:12: ▸listening", "site=main.go:12"},
	{"2025/03/14 08:15:01 INFO ▸served path=/", "level=info"},
	{"2025-03-14T08:15:01.1Z\tinfo\traft\tnode/run.go:7\t▸elected\t{}", "level=info logger=raft site=node/run.go:7"},
	{"ERRO[0003] ▸no route", "level=error pid=0003"},
	{"2025-03-14 08:15:01.123456 W | etcdserver: ▸slow read", "level=warn logger=etcdserver"},
	{"2025-03-14T08:15:01Z E! [agent] ▸cannot write", "level=error thread=agent"},
	// Servers
	{"2025/03/14 08:15:01 [crit] 7#8: *3 ▸open() failed", "level=critical pid=7 thread=8"},
	{"[Fri Mar 14 08:15:01.123456 2025] [core:warn] [pid 7:tid 8] ▸AH1: x", "level=warn pid=7 thread=8 logger=core"},
	{"[Fri Mar 14 08:15:01 2025] [notice] ▸child in error state", "level=notice"},
	{`192.0.2.7 - ann [14/Mar/2025:08:15:01 +0000] ▸"GET /error HTTP/1.1" 200 2`, "host=192.0.2.7"},
	{"2025-03-14 08:15:01.123 UTC [812] LOG:  ▸no error", "level=info pid=812"},
	{"2025-03-14 08:15:01.123 -03 [812] ann@shop FATAL:  ▸no role", "level=fatal pid=812 logger=ann@shop"},
	{"2025-03-14 08:15:01 UTC [812]: [3-1] user=a,db=b PANIC:  ▸no space", "level=fatal pid=812 thread=3-1"},
	{"2025-03-14T08:15:01.123456Z 0 [System] [MY-010116] [Server] ▸starting", "level=info pid=0 thread=MY-010116"},
	{"2025-03-14  8:15:01 0 [Note] ▸InnoDB: no error", "level=info pid=0"},
	{"2025-03-14T08:15:01.123+0000 W  NETWORK  [conn1] ▸closed", "level=warn thread=conn1 logger=NETWORK"},
	{"812:M 14 Mar 2025 08:15:01.123 # ▸no memory", "level=warn pid=812"},
	// Java, .NET, Python, Ruby, PHP, Rust
	{"2025-03-14 08:15:01,123 WARN [pool 1] a.b.Shop: ▸no stock", "level=warn thread=pool 1 logger=a.b.Shop"},
	{"08:15:01.123 [main] DEBUG a.b.Shop - ▸[x] an error", "level=debug thread=main logger=a.b.Shop"},
	{"2025-03-14 08:15:01.123  INFO 812 --- [  main] a.Shop   : ▸up", "level=info pid=812 thread=main logger=a.Shop"},
	{"INFO  2025-03-14 08:15:01,123 shop.Main - ▸started", "level=info logger=shop.Main"},
	{"[main] ERROR Shop - ▸stopped", "level=error thread=main logger=Shop"},
	{"14-Mar-2025 08:15:01.123 SEVERE [main] ▸start failed", "level=error thread=main"},
	{"Mar 14, 2025 8:15:01 AM a.b.Shop start\nFINE: ▸no error", "level=debug logger=a.b.Shop"},
	{"[08:15:01] [Server thread/WARN]: ▸too slow", "level=warn"},
	{"2025-03-14 08:15:01.123 +00:00 [WRN] ▸Login refused", "level=warn"},
	{"[08:15:01 FTL] ▸Host ended", "level=fatal"},
	{"fail: Shop.Orders[17]\n      ▸no info", "level=error logger=Shop.Orders"},
	{"dbug: Shop.Orders[0] ▸read", "level=debug logger=Shop.Orders"},
	{"2025-03-14 08:15:01.1234|Warn|Shop.Orders|▸no stock", "level=warn logger=Shop.Orders"},
	{"2025-03-14 08:15:01, Info      CBS    ▸Failed with error", "level=info logger=CBS"},
	{"WARNING:root:▸no stock", "level=warn logger=root"},
	{"2025-03-14 08:15:01,123 - shop - INFO - ▸an error", "level=info logger=shop"},
	{"[2025-03-14 08:15:01,123: ERROR/MainProcess] ▸lost", "level=error"},
	{"[W 2025-03-14 08:15:01.123 App] ▸no kernel", "level=warn"},
	{"E, [2025-03-14T08:15:01.123456 #812] ERROR -- : ▸lost", "level=error"},
	{"[2025-03-14 08:15:01] shop.NOTICE: ▸an error", "level=notice logger=shop"},
	{"[2025-03-14T08:15:01Z WARN  shop::db] ▸slow", "level=warn"},
	{"\x1b[2m2025-03-14T08:15:01Z\x1b[0m \x1b[32m INFO\x1b[0m shop::db: ▸up", "level=info logger=shop::db"},
	// syslog and containers
	{"Mar  4 08:15:01 web1 sshd[812]: ▸Accepted key", "host=web1 process=sshd pid=812"},
	{"Mar 14 08:15:01 web kernel: ▸[ 1.5] link up", "host=web process=kernel"},
	{"Mar 14 08:15:01 mac Shop Helper[7] (a.b[8]): ▸gone", "host=mac process=Shop Helper pid=7"},
	{"2025-03-14T08:15:01+01:00 web cron[7]: ▸ran", "host=web process=cron pid=7"},
	{"Mar 14 08:15:01 web daemon.err dns[7]: ▸no info", "priority=error host=web process=dns pid=7"},
	{"<11>Mar 14 08:15:01 web shop: ▸no info", "priority=error host=web process=shop"},
	{`<30>1 2025-03-14T08:15:01Z web shop 812 - [a b="]"][c] ▸up`, "priority=info host=web process=shop pid=812"},
	{"<14>1 - - - - - - WARN ▸slow", "level=warn priority=info"},
	{"Mar 14 08:15:01 web shop[7]: warning: ▸no info", "level=warn host=web process=shop pid=7"},
	{"<4>▸low battery", "priority=warn"},
	{"Mar 14 08:15:01 n1 k[7]: W0314 08:15:01.1 7 a.go:1] ▸x", "level=warn host=n1 process=k pid=7 site=a.go:1"},
	{"2025-03-14T08:15:01.1Z stderr F ▸an error", ""},
	{"web-1  | 2025-03-14 08:15:01 ERROR ▸lost", "level=error host=web-1"},
	{"- 1741940101 2025.03.14 n7 2025-03-14-08.15.01.123456 n7 RAS APP FATAL ▸no info", "level=fatal host=2025.03.14"},
	// Android
	{"03-14 08:15:01.123  1702  2395 E Shop: ▸order: failed", "level=error pid=1702 thread=2395 logger=Shop"},
	{"03-14 08:15:01.123  1702  2395 I am_start: ▸[0,1]", "level=info pid=1702 thread=2395 logger=am_start"},
	{"W/Shop    ( 812): ▸no error", "level=warn pid=812 logger=Shop"},
	{"20250314-8:15:1:98|Step_Count|3000|▸changed", "pid=3000 logger=Step_Count"},
	{"03-14 08:15:01.123  1702  2395 F libc    : ▸no info", "level=fatal pid=1702 thread=2395 logger=libc"},
	{"03-14 08:15:01.123 E/Runtime( 812): ▸FATAL EXCEPTION", "level=error pid=812 logger=Runtime"},
	{"2025-03-14 08:15:01.123 7-8/a.shop E/Shop: ▸no info", "level=error logger=Shop"},
	{"2025-03-14 08:15:01.123  7-8  Shop  a.shop  E  ▸no info", "level=error"},
	// Others
	{"2025-03-14 08:15:01 UTC:10.0.0.1(5432):a@b:[7]:LOG:  ▸no error", "level=info"},
	{"2025-03-14 08:15:01 UTC [7] ann psql shop DEBUG1:  ▸no error", "level=debug pid=7"},
	{"2025.03.14 08:15:01.123456 [ 7 ] {a-1} <Information> ▸no error", "level=info pid=7 thread=a-1"},
	{"Fri Mar 14 08:15:01 2025 daemon.notice dns[7]: ▸no error", "priority=notice process=dns pid=7"},
	{"Mar 14 08:15:01 mail.example.com auth.py[7]: ▸up", "host=mail.example.com process=auth.py pid=7"},
	{"8:15AM INF ▸no error", "level=info"},
	{"I250314 08:15:01.123456 7 a.go:1 ▸no error", "level=info pid=7 site=a.go:1"},
	{"2025-03-14 08:15:01.123 812 LOG ▸no error", "level=info pid=812"},
	{"2025-03-14 08:15:01.123 UTC [812] LOG ▸no error", "level=info pid=812"},
	{"2025-03-14 08:15:01.123+00:00 [noti] <0.44.0> ▸no error", "level=notice thread=0.44.0"},
	{"[8]{-1}[-1/-1] 2025-03-14 08:15:01.123456 w ▸Backup Saver.cpp(00041) : no error", "level=warn pid=8"},
	{"[2025-03-14T08:15:01.123Z] I guardd: ▸action=error", "level=info logger=guardd"},
	{"Mar 14 08:15:01 n1 fenced[8] (main) \tnotice: ▸up", "level=notice host=n1 process=fenced pid=8 thread=main"},
	{"Mar 14 08:15:01 n1 fenced[8]:  crit: ▸no error", "level=critical host=n1 process=fenced pid=8"},
	// Words that belong to the message
	{"2025-03-14 08:15:01 ▸Error opening the file", ""},
	{"2025-03-14 08:15:01 ▸connection failed: timeout", ""},
	{"2025-03-14 08:15:01 ▸I am up", ""},
	{"2025-03-14 08:15:01 ▸LOG rotated", ""},
	{"2025-03-14 08:15:01 ▸e is 2.7 or so", ""},
	{"2025-03-14 08:15:01 ▸set level to DEBUG", ""},
	{"2025-03-14 08:15:01 ▸level=info msg=got ERROR x", ""},
	{"2025-03-14 08:15:01 [config] ▸not found", "thread=config"},
	{"2025-03-14 08:15:01 INFO ▸5 retries left", "level=info"},
	{"2025-03-14 08:15:01 INFO ▸user [ann] left", "level=info"},
	{"2025-03-14 08:15:01 INFO ▸started - all is well", "level=info"},
	{"2025-03-14 08:15:01 ERROR ▸java.io.IOException: closed", "level=error"},
	{"2025-03-14 08:15:01 INFO ▸[all is well]", "level=info thread=all is well"},
	{"▸expired 2025-03-14 08:15:01 for ann", ""},
	{"▸Log started: 2025-03-14  08:15:01", ""},
	{"▸I/O error: no disk", ""},
	{"▸notice: a word", ""},
	{"▸fail: a word", ""},
	{"▸panic: runtime error", ""},
	{"▸[4960] db-1002: checkpoint", ""},
	{"▸ts=2025-03-14T08:15:01Z level=info", ""},
	{`▸{"time":"2025-03-14T08:15:01Z"}`, ""},
	{"▸\tat a.b.Shop.run(Shop.java:7)", ""},
	{"▸", ""},
}

func TestParse(t *testing.T) {
	for _, c := range headers {
		head, message, _ := strings.Cut(c.line, "▸")
		h := Parse([]byte(head + message))
		assert.Equal(t, c.fields+" ▸"+message, describe(&h)+" ▸"+string(h.Message), c.line)
	}
}

// TestCommonLevelAgainstParser compares the fast path with the parser.
func TestCommonLevelAgainstParser(t *testing.T) {
	decided := 0
	for _, c := range headers {
		p := parser{line: []byte(strings.Replace(c.line, "▸", "", 1))}
		p.run()
		if level, _, ok := commonLevel(p.line); ok {
			decided++
			assert.Equal(t, p.level, level, c.line)
		}
	}
	require.Greater(t, decided, 15)
}

func TestParseTime(t *testing.T) {
	require.Equal(t, "14/Mar/2025:08:15:01 +0000", string(Parse([]byte("::1 - - [14/Mar/2025:08:15:01 +0000] x")).Time))
	require.Nil(t, Parse([]byte("INFO up")).Time)
}

// checkLine checks what holds for any bytes.
func checkLine(t *testing.T, line []byte) {
	t.Helper()
	h := Parse(line)
	level, priority, message := ParseLevel(line)
	if level != h.Level || level == NoLevel && priority != h.Priority || message > len(line) ||
		!strings.HasSuffix(string(line), string(h.Message)) {
		t.Fatalf("Parse and ParseLevel disagree on %q", line)
	}
	ParseAccess(line)
	var s Stamp
	if s.Scan(line, OrderUnknown) > len(line) {
		t.Fatalf("the time of %q is longer than the line", line)
	}
}

func TestTruncatedLines(t *testing.T) {
	var lines []string
	for _, c := range headers {
		lines = append(lines, strings.Replace(c.line, "▸", "", 1))
	}
	for _, c := range requests {
		lines = append(lines, c.line)
	}
	for _, line := range lines {
		for n := range len(line) {
			checkLine(t, []byte(line)[:n:n])
			checkLine(t, []byte(line[n:]))
		}
	}
}

func TestNoAllocations(t *testing.T) {
	testshort.SkipMeasurement(t)
	var lines [][]byte
	for _, c := range headers {
		lines = append(lines, []byte(strings.Replace(c.line, "▸", "", 1)))
	}
	for _, c := range requests {
		lines = append(lines, []byte(c.line))
	}
	require.Zero(t, testing.AllocsPerRun(10, func() {
		for _, line := range lines {
			Parse(line)
			ParseLevel(line)
			ParseAccess(line)
		}
	}))
}

func FuzzParse(f *testing.F) {
	for _, c := range headers {
		f.Add([]byte(strings.Replace(c.line, "▸", "", 1)))
	}
	for _, c := range requests {
		f.Add([]byte(c.line))
	}
	f.Add([]byte("Mar 14 08:15:01 web1 daemon.err\x0f]: Accepted key"))
	f.Fuzz(checkLine)
}
