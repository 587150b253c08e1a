package wire

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
)

// checkPush decodes a push in which $ stands for a time. It checks the number of entries, and that the refusal has the
// wanted text, or that there is none if that is empty.
func checkPush(t *testing.T, decode func(*PushRequest, []byte) error, in string, entries int, want string) {
	t.Helper()
	r := GetPushRequest()
	defer r.Release()
	got := refusal(r, decode(r, []byte(strings.ReplaceAll(in, "$", `"1768867201000000000"`))))
	require.Equal(t, want == "", got == "", "%s: %s", in, got)
	require.Contains(t, got, want, in)
	require.Equal(t, entries, r.Entries(), in)
}

func TestUnknownKeysOfPushes(t *testing.T) {
	f := func(in string, entries int, want string) {
		t.Helper()
		checkPush(t, func(r *PushRequest, b []byte) error { return r.DecodeJSON(b, Options{}) }, in, entries, want)
	}
	const good = `{"stream":{"a":"b"},"values":[[$,"x"]]}`
	stream := func(members string, entries int, want string) {
		t.Helper()
		f(`{"streams":[`+good+`,{"stream":{"a":"c"},`+members+`}]}`, 1+entries, want)
	}
	f(`{"streams":[`+good+`],"comment":"text","tags":["a","b"],"meta":{"line":"7"}}`, 1, "")
	f(`{"streams":[`+good+`],"streams":[`+good+`]}`, 2, "")
	f(`{"streams":[`+good+`],"stream":[`+good+`]}`, 1, `key "stream" is not stored, expected the key "streams"`)
	f(`{"streams":[`+good+`]}`+good, 1, `expected the key "streams"`)
	f(`{"streams":[`+good+`]}{"message":"x"}`, 1, `"message"`)
	f(`{"streams":`+good+`,"streams":[`+good+`]}`, 0, "expected '['")

	stream(`"Values":[[$,"x"]]`, 1, "")
	stream(`"values":[[$,"x"]],"values":[[$,"y"]],"entries":[{"ts":$,"line":"z"}]`, 3, "")
	stream(`"values":[],"hash":"abc"`, 0, "")
	stream(`"values":null,"hash":7,"x":[ ],"y":""`, 0, "")
	stream(`"value":[[$,"x"]]`, 0, `key "value" is not stored, expected the key "values"`)
	stream(`"values":null,"lines":["x"]`, 0, `"lines"`)
	stream(`"line":"x"`, 0, `"line"`)
	stream(`"values":[[$,"x"]],"more":[[$,"y"]]`, 1, `"more"`)
	stream(`"values":[],"entrys":[{"line":"y","ts":$}]`, 0, `"entrys"`)
	stream(`"values":[[$,"x"]],"stream":{"a":"d"},"values":[[$,"y"]]`, 0, `duplicate key "stream"`)

	stream(`"values":[[$,"x",{},{"parsed":"1"}]]`, 1, "")
	stream(`"values":[[$,"x",{},$,"y"],[$,"z"]]`, 1, "text in item 4")
	stream(`"values":[[$,"x",null,[$,"y"]]]`, 0, "text in item 4")
	stream(`"entries":[{"ts":$},{"ts":$,"line":"x","level":"info"}]`, 2, "")
	stream(`"entries":[{"ts":$,"message":"x"},{"ts":$,"line":"y"}]`, 1, `expected the key "line"`)
	stream(`"entries":[{"ts":$,"line":"x","line":"y"}]`, 0, `duplicate key "line"`)

	stream(`"values":[["1768867201.5","x"]]`, 0, "looks like seconds")
	stream(`"values":[[1768867201000,"x"]]`, 0, "looks like milliseconds")
	stream(`"entries":[{"ts":1768867201.5,"line":"x"}]`, 0, "looks like seconds")
}

func TestUnknownKeysOfOTLP(t *testing.T) {
	f := func(in string, entries int, want string) {
		t.Helper()
		checkPush(t, func(r *PushRequest, b []byte) error {
			return r.DecodeOTLP(b, true, rules(t, limits.DefaultOTLPConfig()), 1)
		}, in, entries, want)
	}
	const record = `{"timeUnixNano":$,"body":{"stringValue":"x"}}`
	const scope = `{"logRecords":[` + record + `]}`
	const resource = `{"scopeLogs":[` + scope + `]}`
	inResource := func(members string, entries int, want string) {
		t.Helper()
		f(`{"resourceLogs":[`+resource+`,{`+members+`}]}`, 1+entries, want)
	}
	inRecord := func(members string, entries int, want string) {
		t.Helper()
		inResource(`"scopeLogs":[{"logRecords":[{"timeUnixNano":$,`+members+`}]}]`, entries, want)
	}
	f(`{"resourceLogs":[`+resource+`],"future":[{"a":"b"}]}`, 1, "")
	f(`{"resourceLogs":[`+resource+`],"resource_logs":[`+resource+`]}`, 2, "")
	f(`{"ResourceLogs":[`+resource+`]}`, 0, `expected the key "resourceLogs"`)
	f(`{"resourceLogs":[`+resource+`],"resourceLog":[`+resource+`]}`, 1, `"resourceLog"`)
	f(`{"streams":[{"stream":{"a":"b"},"values":[[$,"x"]]}]}`, 0, `"streams"`)

	inResource(`"resource":{"future":"x"}`, 0, "")
	inResource(`"instrumentationLibraryLogs":[`+scope+`],"scopeLogs":[`+scope+`]`, 1, "")
	inResource(`"instrumentationLibraryLogs":[`+scope+`]`, 0, `expected the key "scopeLogs"`)
	inResource(`"logRecords":[`+record+`]`, 0, `expected the key "scopeLogs"`)
	inResource(`"scopeLogs":[{"logs":[`+record+`]}]`, 0, `expected the key "logRecords"`)
	inResource(`"resource":{},"scopeLogs":[`+scope+`],"resource":{}`, 0, `"resource" would replace`)

	inRecord(`"body":{"stringValue":"x","future":"y"},"name":"z"`, 1, "")
	inRecord(`"eventName":"e","future":"y"`, 1, "")
	inRecord(`"body":{},"attributes":[{"key":"k","value":{"future":"y"}}]`, 1, "")
	inRecord(`"eventName":"e","message":"x"`, 0, `expected the key "body"`)
	inRecord(`"eventName":"e","bdy":{"stringValue":"x"}`, 0, `expected the key "body"`)
	inRecord(`"content":"x"`, 0, `expected the key "body"`)
	inRecord(`"body":"x"`, 0, "expected '{'")
	inRecord(`"body":{"StringValue":"x"}`, 0, `expected the key "stringValue"`)
	inRecord(`"body":{"int":7}`, 0, `"int"`)
	inRecord(`"body":{"kvlistValue":{"value":[{"key":"k"}]}}`, 0, `expected the key "values"`)
	inRecord(`"body":{"kvlistValue":{"values":[{"key":"k","val":{"intValue":1}}]}}`, 0, `expected the key "value"`)
	inRecord(`"body":{"stringValue":"x"},"body":{"stringValue":"y"}`, 0, `"body" would replace`)
	inRecord(`"body":{"stringValue":"x","intValue":7}`, 0, `"intValue" would replace`)
}
