package client

import (
	"bufio"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const exported = `{"reached":"3"}
{"warning":"early"}
{"timestamp":"0","line":"{\"status\":\"complete\"}","labels":{"a":"b"},"parsed":{"status":"complete"}}
{"news":"of a later release"}
{"timestamp":"7","line":""}
{"status":"incomplete","entries":2,"warnings":["late"],"stats":{"n":1}}`

func readExport(t *testing.T, body string, limit int) (entries []Entry, warnings []string, err error) {
	cfg := DefaultConfig()
	cfg.Warn = func(warning string) { warnings = append(warnings, warning) }
	c, err := New(cfg)
	require.NoError(t, err)
	e := &Export{client: c, records: bufio.NewScanner(strings.NewReader(body))}
	e.request.Limit = limit
	if entries, err = e.Read(limit); err == nil {
		require.NotNil(t, e.Summary())
	}
	return entries, warnings, err
}

func TestExportEndsOnlyWithItsStatus(t *testing.T) {
	for _, limit := range []int{2, 3} {
		entries, warnings, err := readExport(t, exported, limit)
		require.NoError(t, err)
		require.Equal(t, []string{"early", "late"}, warnings)
		require.Equal(t, map[string]string{"a": "b", "status": "complete"}, entries[0].Labels)
		require.Equal(t, []Entry{{Timestamp: 7}}, entries[1:])

		for cut := range len(exported) {
			_, _, err := readExport(t, exported[:cut], limit)
			require.ErrorIs(t, err, errCutShort, exported[:cut])
		}
	}
}

func FuzzExport(f *testing.F) {
	f.Add(exported)
	f.Add(`{"status":"error","code":503,"error":"stopping"}`)
	f.Fuzz(func(t *testing.T, body string) {
		entries, _, err := readExport(t, body, len(body)+1)
		require.True(t, err == nil || entries == nil)
	})
}
