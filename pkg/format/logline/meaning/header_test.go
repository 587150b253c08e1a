package meaning

import (
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/logline"
)

func TestHeader(t *testing.T) {
	f := func(line, message, source string) {
		t.Helper()
		e := Read(line, labels.EmptyLabels())
		h := e.Header(logline.Error)
		rest, ok := strings.CutPrefix(WithoutEscapes(e.Message.Value), h.Text)
		require.True(t, ok)
		require.Equal(t, []string{message, source}, []string{rest, h.Source})
	}
	const day, trace, span = "2026-03-17 14:05:09", "4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"
	f("[Sat Mar 14 08:00:00.208965 2026] [php:error] [pid 7] [client 192.0.2.13:34051] no cart",
		"no cart", "[php:error] [pid 7] [client 192.0.2.13:34051]")
	const gin = `[GIN] 2026/03/17 - 14:05:12 | 502 |  2.02s |  10.0.0.7 | POST     "/checkout"`
	f(gin, gin, "")
	f("14-Mar-2026 08:00:00.123 SEVERE [exec-1] no cart", "no cart", "[exec-1]")
	f("Mar  7 14:05:09 web1 CRON[7]: started", "started", "web1 CRON[7]")
	f(day+",120 ERROR payments [trace_id="+trace+" span_id="+span+"] failed", "failed", "payments")
	f(day+",120 - payments - ERROR - slow - very slow", "slow - very slow", "payments")
	f(day+".120 | ERROR    | app:run:7 - 3 - 2 is 1", "3 - 2 is 1", "app:run:7")
	f(day+".120 ERROR 1 --- [    main] ["+trace+"-"+span+"] c.e.App   : up", "up", "1 [main] c.e.App")
	f("2026-03-17T14:05:09.000010000Z "+day+" \x1b[31mERROR\x1b[0m failed", "failed", "")
	f("18:56:07.322 ERROR  c.R#53 TraceID: "+trace+" SpanID: "+span+" failed", "failed", "c.R#53")
	f(day+" INFO paid", "paid", "INFO")
	f(day+" ERROR lookup of trace_id="+trace+" failed", "lookup of trace_id="+trace+" failed", "")
	f(`{"log":"x","msg":"`+day+` ERROR [main] failed"}`, "failed", "[main]")
	for _, header := range []string{
		day + " ", day + " ERROR ", "[" + day + "] [ERROR] ", "ERROR " + day + " ",
		"2026-03-17T14:05:10.000010000Z " + day + " ERROR ", day + " ERROR trace_id=" + trace + " ",
	} {
		for _, message := range []string{
			"00:07:13 elapsed", "2025-12-24 18:00:00 was the last backup", "[00:07:13] elapsed", "00:07:13",
			"00:07:13 - 00:09:00 is missing",
		} {
			f(header+message, message, "")
		}
	}
	for _, message := range []string{"2026-02-17 14:05:09 is the cutoff", "2025-03-17 14:05:09 is the cutoff"} {
		f(day+" ERROR "+message, message, "")
	}
	f("Mar  7 14:05:09 web1 backup[7]: 00:07:13 elapsed", "00:07:13 elapsed", "web1 backup[7]")
	f(day+" [WARNING] Mar 17 14:05:09 disk almost full", "disk almost full", "[WARNING]")
	f("2027-01-04T17:00:01.123456789Z INFO 01/04/2027 17:00:01 listening", "listening", "INFO")
	f("14:05:09,100 INFO  [stdout] (default task-1) 2026-03-17 14:05:09,100 listening", "listening",
		"INFO [stdout] (default task-1)")
	f("14:05:09,100 INFO  [main] 2026-03-17 13:05:09 is the cutoff", "2026-03-17 13:05:09 is the cutoff", "INFO [main]")
	f("2026-03-17 02:07:13 00:07:13 elapsed", "00:07:13 elapsed", "")
	f("Mar 17 14:05:09 web1 app[7]: [INFO] 2026-03-17 14:05:09,100 listening", "listening",
		"web1 app[7] [INFO] 2026-03-17 14:05:09,100")
	f("2026-03-17T12:05:09.000010000Z "+day+" listening", "listening", "")
	for _, line := range []string{"", "ERRORS are rare", "a - b", "[1,2] 3"} {
		f(line, line, "")
	}
}

func TestBeforeFields(t *testing.T) {
	const prefix = "2026-03-17T14:05:09.120345678Z stderr F "
	for line, want := range map[string]string{
		prefix + `{"msg":"paid"}`:      prefix,
		prefix + "level=info msg=paid": prefix,
		prefix + "paid":                "",
		`{"msg":"paid"}`:               "",
	} {
		require.Equal(t, want, Read(line, labels.EmptyLabels()).BeforeFields(), line)
	}
}
