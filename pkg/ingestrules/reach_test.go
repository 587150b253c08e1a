package ingestrules

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/assert"

	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

func maskedBy(t *testing.T, regex, line string) string {
	t.Helper()
	var s Stream
	rules := searching(t, Rule{Action: Mask, Regex: &regex}, "*")
	s.Bind(rules, "fake", labels.FromStrings("app", "a"), 1, pushedMetadata{})
	defer s.Release()
	entries := []wire.PushEntry{{Line: []byte(line)}}
	s.Apply(entries, 0)
	return string(entries[0].Line)
}

func TestAnchorsMatchOnlyAtTheEndsOfLines(t *testing.T) {
	const request = ` - "GET /?q=green%20tea HTTP/1.1" 200 "Bearer AAA%2BuSe" `
	assert.Equal(t, "[masked]"+request+"end", maskedBy(t, `^(\S+)`, "203.0.113.9"+request+"end"))
	assert.Equal(t, "ann"+request+"[masked]", maskedBy(t, `(\S+)$`, "ann"+request+"end"))
	// The other branches still read each string, and keep their groups.
	assert.Equal(t, "[masked]"+request+"end", maskedBy(t, `^\S+|\S+@\S+`, "203.0.113.9"+request+"end"))
	assert.Equal(t, `[masked] "a%20b" "[masked]"`, maskedBy(t, `^\S+|\w+@\w+`, `ann "a%20b" "bob%40host"`))
	assert.Equal(t, `[masked] "bob%40host"`, maskedBy(t, `^(\S+)|\w+@\w+`, `ann "bob%40host"`))
	assert.Equal(t, `ann "pw=[masked]"`, maskedBy(t, `(?:^|&)pw=([\w+]+)`, `ann "pw=a%2Bb"`))
	assert.JSONEq(t, `{"url":"1.2%20x","log":"[masked] - GET\n"}`,
		maskedBy(t, `^([\d.]+)`, `{"url":"1.2%20x","log":"203.0.113.9 - GET\n"}`))
}

func TestASecretEndsWithItsURL(t *testing.T) {
	const quoted = `password=(?:'([^']*)'|'(\w.*))`
	assert.Equal(t, "GET /?password=%27[masked] 500 3 ms", maskedBy(t, quoted, "GET /?password=%27OR+1%3D1 500 3 ms"))
	assert.Equal(t, "/?password=%27[masked]&user=ann\t500", maskedBy(t, quoted, "/?password=%27OR&user=ann\t500"))
	assert.Equal(t, "password=%27[masked]%27 500", maskedBy(t, quoted, "password=%27a b%27 500"))
	assert.Equal(t, `/a%20b password=\u0027[masked]`, maskedBy(t, quoted, `/a%20b password=\u0027a b`))
}

func TestAQuoteInAPasswordEndsNoMask(t *testing.T) {
	assert.JSONEq(t, `{"Message":"login password=[masked] failed"}`,
		maskedBy(t, `password=([^\s"]+)`, `{"Message":"login password=ab\u0022,K:G]wP failed"}`))
}

func TestAWrappedErrorIsNotDroppedByAnInnerField(t *testing.T) {
	for line, want := range map[string]bool{
		"ERROR failed status=1 ": false, "WARN slow upstream status=200 ": false, "INFO done status=0 ": true,
		"Main process exited, code=exited, status=203 ": false,
	} {
		for _, wrapper := range []string{`{"stream":"stdout","log":"`, `{"version":"1.1","level":6,"short_message":"`} {
			e := wire.PushEntry{Line: []byte(wrapper + line + secret + `\n"}`)}
			dropped, masked := outcome(t, "status<400", map[string]string{}, e)
			assert.Equal(t, [2]bool{want, true}, [2]bool{dropped, masked}, string(e.Line))
		}
	}
}

func TestAWrappedLineThatItsLabelCallsAnErrorIsKept(t *testing.T) {
	e := wire.PushEntry{Line: []byte(`{"log":"INFO done status=1 ` + secret + `\n"}`)}
	e.Metadata = []model.Pair{{Name: "detected_level", Value: "error"}}
	dropped, _ := outcome(t, "status<400", map[string]string{"level": "error"}, e)
	assert.False(t, dropped)
}

func TestAWrappedRequestIsDroppedAtAnyLevel(t *testing.T) {
	e := wire.PushEntry{Line: []byte(`{"log":"level=warn method=GET path=/login status=401 ` + secret + `\n"}`)}
	dropped, masked := outcome(t, "path:/login", map[string]string{}, e)
	assert.True(t, dropped)
	assert.True(t, masked)
}

func TestLabelsOfAWrappedError(t *testing.T) {
	const failed = `"message":"ERROR no answer host=db-1 status=1 duration_ms=3"}`
	for _, c := range []struct {
		search, host, line string
		want               bool
	}{
		{"host:pay-1 level>=error", "", `{"host":"pay-1",` + failed, true},
		{"host:pay-1 level>=error", "pay-1", `{` + failed, true},
		{"host:db-1", "", `{` + failed, true},
		{"status<400", "", `{` + failed, false},
		{"duration<100ms", "", `{` + failed, false},
		{"status<400", "", `{"message":"INFO done status=200"}`, true},
		{"-status<400 level>=error", "", `{` + failed, true},
		{"-duration<100ms", "", `{` + failed, true},
		{"duration>1s", "", `{"message":"ERROR no answer","duration":"5s"}`, true},
		{"status:5xx", "", `{"message":"level=error method=GET path=/x status=500"}`, true},
		{"path:/x", "", `{"message":"WARNING \"GET /x HTTP/1.1\" 404 12"}`, true},
	} {
		var s Stream
		rules := searching(t, Rule{Action: Label, Labels: map[string]string{"retention": "other"}}, c.search)
		s.Bind(rules, "fake", labels.FromStrings("app", "a", "host", c.host).WithoutEmpty(), 1, pushedMetadata{})
		s.Apply([]wire.PushEntry{{Line: []byte(c.line)}}, 0)
		assert.Equal(t, c.want, len(s.labelled) > 0, c)
		s.Release()
	}
}
