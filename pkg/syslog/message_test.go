package syslog

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/push/wire"
)

// describe returns the fields that a message has, and after a bar its text.
func describe(m *message) string {
	var fields []string
	add := func(name string, value []byte) {
		if len(value) > 0 {
			fields = append(fields, name+"="+string(value))
		}
	}
	add("time", m.time)
	add("host", m.host)
	add("app", m.app)
	add("pid", m.procID)
	add("id", m.msgID)
	add("seq", m.sequence)
	add("device", m.device)
	for _, p := range m.structured {
		add(p.Name, []byte(p.Value))
	}
	if m.unparsed {
		return strings.Join(append(fields, "unparsed"), " ")
	}
	return strings.Join(fields, " ") + "|" + string(m.text)
}

// In the samples, BSD and ISO stand for timestamps.
var sampleTimes = strings.NewReplacer("BSD", "Mar  1 08:15:01", "ISO", "2025-03-01T08:15:01.123456+01:00")

var samples = [][2]string{
	// RFC 5424
	{"<34>1 ISO gate su 812 ID47 - \ufeffsu failed", "time=ISO host=gate app=su pid=812 id=ID47|su failed"},
	{"<34>1 - - - - - - only nil", "|only nil"},
	{"<34>1 ISO gate su - - -", "time=ISO host=gate app=su|"},
	{"<34>1 ISO gate su - - -  relayed", "time=ISO host=gate app=su|relayed"},
	{"<34>1 ISO gate su - - -     indented", "time=ISO host=gate app=su|    indented"},
	{`<34>1 - - - - - [a@1 x="1" y="\"\]\\\n"][b z="]"] text`, `sd_a@1_x=1 sd_a@1_y="]\\n sd_b_z=]|text`},
	{`<34>1 - - - - - [origin ip="a" ip="b"][flag]`, "sd_origin_ip=a, b sd_flag=true|"},
	{`<34>1 - - - - - - [not structured="data"]`, `|[not structured="data"]`},
	{"<40>1 ISO host app web.3 - State changed", "time=ISO host=host app=app pid=web.3|State changed"},
	{"<34>1 0000-00-00T00:00:00Z gate su - - - no clock", "time=0000-00-00T00:00:00Z host=gate app=su|no clock"},
	{`<34>1 ISO gate su - - [a x="open] text`, "time=ISO host=gate app=su unparsed"},
	{"<34>1 ISO gate su - - " + strings.Repeat(`[a b=""]`, maxParameters+1), "time=ISO host=gate app=su unparsed"},
	{"<34>1 ISO g\xffte su - - - text", "unparsed"},
	{"<134>1 1740813301.123 MX84 flows src=192.0.2.1 dst=192.0.2.2 protocol=udp", "unparsed"},
	{"<34>1 fan is slow", "|1 fan is slow"},
	{"<40>1 ISO host app web.3 - [0b7e-11] [ann] GET", "time=ISO host=host app=app pid=web.3|[0b7e-11] [ann] GET"},
	{"<40>1 ISO host app web.3 - [INFO][main]: up", "time=ISO host=host app=app pid=web.3|[INFO][main]: up"},
	{`<40>1 ISO host app web.3 - [1 Mar] a="b"`, `time=ISO host=host app=app pid=web.3|[1 Mar] a="b"`},
	{`<40>1 - host app - - [ann@example.org] a="b"`, `host=host app=app|[ann@example.org] a="b"`},
	{"<40>1 - host app - - [token@41058] text", "host=host app=app sd_token@41058=true|text"},
	// RFC 3164
	{"<30>BSD nas smbd[77]: share opened", "time=BSD host=nas app=smbd pid=77|share opened"},
	{"<30>BSD nas postfix/smtpd[77]:tight", "time=BSD host=nas app=postfix/smtpd pid=77|tight"},
	{"<30>BSD nas postfix/submission/smtpd[1234567 cut", "time=BSD host=nas app=postfix/submission/smtpd|cut"},
	{"<30>BSD nas postfix/submission/smtpd[123456] a", "time=BSD host=nas app=postfix/submission/smtpd pid=123456|a"},
	{"<30>BSD nas queue[12 items] full", "time=BSD host=nas|queue[12 items] full"},
	{"<30>BSD nas getty@tty1[77] no colon", "time=BSD host=nas app=getty@tty1 pid=77|no colon"},
	{"<30>BSD nas kernel:   indented \xff", "time=BSD host=nas app=kernel|  indented \xff"},
	{"\ufeff<30> BSD 192.0.2.1 app: \ufefftext", "time=BSD host=192.0.2.1 app=app|text"},
	{"<30>BSD root: no host", "time=BSD app=root|no host"},
	{"<30>BSD crond[5]: USER root: no host", "time=BSD app=crond pid=5|USER root: no host"},
	{"<30>BSD MikroTik system,info user admin logged in", "time=BSD host=MikroTik|system,info user admin logged in"},
	{"<30>BSD rebooting", "time=BSD|rebooting"},
	{"<30>ISO nas app: text", "time=ISO host=nas app=app|text"},
	{"<30>Mar 1 2025 08:15:01.123 nas app: text", "time=Mar 1 2025 08:15:01.123 host=nas app=app|text"},
	{"<30>BSD 2025 nas app: text", "time=BSD 2025 host=nas app=app|text"},
	{"<30>BSD WEST-1 app: no zone", "time=BSD host=WEST-1 app=app|no zone"},
	{"<30>BSD 2001:db8::1 app: no year", "time=BSD host=2001:db8::1 app=app|no year"},
	{"BSD nas app[1]: no priority", "time=BSD host=nas app=app pid=1|no priority"},
	{"<30>app: no time", "app=app|no time"},
	{"<30>nas app[1]: no time", "host=nas app=app pid=1|no time"},
	// Words of the text are no names.
	{"<30>Connection refused: retrying", "|Connection refused: retrying"},
	{"<30>ERROR: disk", "|ERROR: disk"},
	{"<30>404: not found", "|404: not found"},
	{"<30>BSD nas ann@example.com: logged in", "time=BSD host=nas|ann@example.com: logged in"},
	{"<30>BSD nas http://example.com/ is down", "time=BSD host=nas|http://example.com/ is down"},
	{"<30>BSD 4111111111111111 was charged", "time=BSD|4111111111111111 was charged"},
	{"<30>2025-03-01 08:15:01,123 started the job", "time=2025-03-01 08:15:01,123|started the job"},
	{"<30>app: 2025-03-01 08:15:01 text", "app=app|2025-03-01 08:15:01 text"},
	// Devices
	{"<189>52: *BSD.345: %SYS-5-CONFIG_I: Configured", "time=BSD.345 seq=52|%SYS-5-CONFIG_I: Configured"},
	{"<189>52: sw1: 000045: .BSD UTC: %LINK-3-UPDOWN: up", "time=BSD UTC host=sw1 seq=000045|%LINK-3-UPDOWN: up"},
	{"<189>52: 000045: BSD: %LINK-3-UPDOWN: up", "time=BSD seq=000045|%LINK-3-UPDOWN: up"},
	{"<189>52: %LINK-3-UPDOWN: up", "seq=52|%LINK-3-UPDOWN: up"},
	{"<189>: 2025 Mar  1 08:15:01 UTC: %ETHPORT-5-IF_UP: up", "time=2025 BSD UTC|%ETHPORT-5-IF_UP: up"},
	{"<189>nx1: 2025 BSD UTC: %ETHPORT-5-IF_UP: up", "time=2025 BSD UTC host=nx1|%ETHPORT-5-IF_UP: up"},
	{"<189>192.0.2.1: 2025 BSD.123 CET: repeated", "time=2025 BSD.123 CET host=192.0.2.1|repeated"},
	{"<189>2025 BSD nx1 %ETHPORT-5-IF_UP: up", "time=2025 BSD host=nx1|%ETHPORT-5-IF_UP: up"},
	{"<189>2025 BSD nx1: %ETHPORT-5-IF_UP: up", "time=2025 BSD host=nx1|%ETHPORT-5-IF_UP: up"},
	{"<189>2025 BSD nx1 %$ VDC-1 %$ %VPC-2-UP: up", "time=2025 BSD host=nx1|%$ VDC-1 %$ %VPC-2-UP: up"},
	{"<189>sw1: *BSD.345: %LINK-3-UPDOWN: up", "time=BSD.345 host=sw1|%LINK-3-UPDOWN: up"},
	{"<189>52: 1w2d: %LINK-3-UPDOWN: up", "|52: 1w2d: %LINK-3-UPDOWN: up"},
	{"<166>Mar 01 2025 08:15:01 fw1 : %ASA-6-302013: Built", "time=Mar 01 2025 08:15:01 host=fw1|%ASA-6-302013: Built"},
	{"<190>2025-03-01 08:15:01 core %%01SHELL/5/LOGIN: in", "time=2025-03-01 08:15:01 host=core|%%01SHELL/5/LOGIN: in"},
	{`<189>date=2025-03-01 time=08:15:01 devname="fw"`, `|date=2025-03-01 time=08:15:01 devname="fw"`},
	{"<30>BSD ap 78ab,U6-6.5+14: hostapd[9]: up", "time=BSD host=ap app=hostapd pid=9 device=78ab,U6-6.5+14|up"},
	{"<30>BSD U7PG2,f09f,v4.3: hostapd: up", "time=BSD app=hostapd device=U7PG2,f09f,v4.3|up"},
	{"<30>BSD UDM UDM kernel: up", "time=BSD host=UDM app=kernel|up"},
	{"<30>BSD fw CEF:0|Vendor|Product", "time=BSD host=fw|CEF:0|Vendor|Product"},
	// No syslog
	{"fan 2 is slow", "unparsed"},
	{"note: no header", "unparsed"},
	{"2025-03-01 08:15:01 INFO main: started", "unparsed"},
	{"<192>BSD nas app: no such facility", "unparsed"},
	{"<13", "unparsed"},
}

func TestParse(t *testing.T) {
	for _, sample := range samples {
		frame := sampleTimes.Replace(sample[0])
		m := parse([]byte(frame))
		assert.Equal(t, sampleTimes.Replace(sample[1]), describe(&m), frame)
		if m.unparsed {
			assert.Equal(t, frame, string(m.text))
		}
	}
}

// FuzzParse checks that any frame becomes an entry that the distributor accepts, and that no text is lost but a header.
func FuzzParse(f *testing.F) {
	for _, sample := range samples {
		f.Add([]byte(sampleTimes.Replace(sample[0])))
	}
	lim := limits.DefaultLimits()
	c := newFixture()
	header := &lastHeader{}
	f.Fuzz(func(t *testing.T, data []byte) {
		original := bytes.Clone(data)
		key, entry := c.convert(&frame{data: data, sender: testSender, arrival: testNow, header: header}, &lim)
		require.Equal(t, original, data)
		require.True(t, bytes.HasSuffix(data, entry.Line))
		if valueOf(entry.Metadata, "syslog_unparsed") != "" {
			require.Equal(t, data, entry.Line)
		}
		set, err := wire.ParseLabels(key.labels())
		require.NoError(t, err)
		for _, label := range set {
			require.NotEmpty(t, label.Value)
			require.LessOrEqual(t, len(label.Value), maxName)
			require.NotContains(t, label.Value, " ")
		}
		require.WithinRange(t, time.Unix(0, entry.Timestamp), testNow.Add(-maxDelay), testNow.Add(2*maxAhead))
	})
}
