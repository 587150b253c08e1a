package distributor

import (
	"bytes"
	"encoding/binary"
	"errors"
	"testing"

	"github.com/golang/snappy"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"logstore/pkg/model/tenant"
	"logstore/pkg/push/wire"
)

// TestPartlyUnreadable pushes bodies of which a part cannot be read: the rest is stored, and the response counts and
// describes the errors.
func TestPartlyUnreadable(t *testing.T) {
	lim := conformanceLimits()
	lim.DiscoverServiceName = []string{"app"}
	f := func(path, contentType string, body []byte, wantText string, refused map[string]int, stored ...string) {
		t.Helper()
		d, m, _, _ := newTestDistributor(t, lim)
		h := wire.Header{ContentType: contentType}
		var req *wire.PushRequest
		var err error
		if path == "otlp" {
			rules, rulesErr := lim.OTLPConfig.Compile()
			require.NoError(t, rulesErr)
			req, err = wire.ReadOTLP(bytes.NewReader(body), h, wire.Options{}, rules, 0)
		} else {
			req, err = wire.ReadPush(bytes.NewReader(body), h, wire.Options{})
		}
		require.NoError(t, err)
		defer req.Release()
		var answer *PushError
		require.True(t, errors.As(d.Push(tenant.Inject(t.Context(), "u"), req), &answer))
		require.Equal(t, 400, answer.Status)
		require.Contains(t, answer.Text, wantText)
		require.Equal(t, len(stored), answer.Stored)
		total := 0
		for reason, n := range refused {
			total += n
			require.InDelta(t, n, testutil.ToFloat64(d.metrics.discarded.WithLabelValues(reason, "u")), 0)
		}
		require.Equal(t, total, answer.Refused)
		var lines []string
		for key := range m.streams {
			for _, e := range m.lines(key) {
				lines = append(lines, e.line)
			}
		}
		require.ElementsMatch(t, stored, lines)
	}
	const json, proto = "application/json", "application/x-protobuf"
	f("push", json, []byte(`{"streams":[{"stream":{"a":"1"},"values":[["1768867201000000000","x"],["noon","y"],["1768867202000000000","z"]]},{"stream":{"a.b":"2"},"values":[["1768867201000000000","x"]]}]}`),
		`1 errors like: couldn't parse labels`, map[string]int{wire.RefusedEntry: 1, wire.RefusedLabels: 1}, "x", "z")
	entry := func(ts []byte, line string) []byte {
		b := append([]byte{0x0a, byte(len(ts))}, ts...)
		b = append(append(b, 0x12, byte(len(line))), line...)
		return append([]byte{0x12, byte(len(b))}, b...)
	}
	good := binary.AppendUvarint([]byte{0x08}, 1768867201)
	stream := append([]byte("\x0a\x07{a=\"b\"}"), entry(good, "x")...)
	stream = append(stream, entry(append(bytes.Clone(good), 0x10, 0x80, 0x94, 0xeb, 0xdc, 0x03), "y")...) // 10^9 ns
	stream = append(stream, entry(good, "z")...)
	f("push", proto, snappy.Encode(nil, append([]byte{0x0a, byte(len(stream))}, stream...)),
		`timestamp out of range: 1000000000 ns is not a valid fraction of a second, in an entry of stream '{a="b"}'`, map[string]int{wire.RefusedEntry: 1}, "x", "z")
	f("otlp", json, []byte(`{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"timeUnixNano":"1","body":{"stringValue":"x"}},{"timeUnixNano":"noon","body":{"stringValue":"y"}}]}]}]}
{"resourceLogs":[{"scopeLogs":[{"scope":{"name":[7]},"logRecords":[{"timeUnixNano":"2"},{"timeUnixNano":"3"}]},{"logRecords":[{"timeUnixNano":"2","body":{"stringValue":"z"}}]}]}]}`),
		`2 errors like: cannot read JSON: expected an unsigned integer, found "noon"`, map[string]int{wire.RefusedEntry: 3}, "x", "z")
	f("otlp", json, []byte(`{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"x"}}]}]}]}{"resourceLogs":[{"scopeLogs":`),
		`expected '[', found the end`, map[string]int{wire.RefusedDocument: 1}, "x")
}
