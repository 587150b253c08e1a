package logcli

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

func TestChangeRow(t *testing.T) {
	f := func(row string, want ...string) {
		t.Helper()
		var c client.Change
		require.NoError(t, json.Unmarshal([]byte(row), &c))
		require.Equal(t, want, changeRow(c)[2:])
	}
	f(`{"kind":"value","change":"silent","whole":true,"value":"a","other":0.5,"other_lines":1200}`,
		"fell silent", "0 lines", "1,200 lines")
	f(`{"kind":"pattern","change":"level","value":"a\nb","level":"error","other_level":"warn","lines":1}`,
		"error a b", "1 line", "at level warn")
	f(`{"kind":"value","change":"new","name":"attempt","value":"2","level":"unknown","lines":9,"also_count":7}`,
		"attempt=2 and 7 more", "9 lines", "new")
	f(`{"kind":"pattern","change":"similar","value":"job failed","level":"error","lines":18}`,
		"error job failed", "18 lines", "similar lines")
	f(`{"kind":"number","name":"took","value":"took <_>","now":1.5,"other":0.0451,"unit":"s","with":["host=a"]}`,
		"took (95th percentile) in took <_> (host=a)", "1.5s", "45.1ms")
	f(`{"kind":"number","change":"higher","name":"took","unit":"s","with":["host=a"],`+
		`"tail":{"above":0.12,"lines":30,"other_lines":1,"median":2.3}}`,
		"took above 120ms (host=a)", "30 lines, median 2.3s", "1 line")
	f(`{"kind":"number","change":"lower","name":"took","tail":{"above":120,"other_lines":30,"median":2300}}`,
		"took above 120", "0 lines", "30 lines, median 2300")
}

func TestChangeTable(t *testing.T) {
	var got [][]string
	for _, row := range changeTable([]client.Change{
		{Service: "pay", Kind: "pattern", Value: "failed", Events: []client.Event{{Service: "cron", Value: "export"}}},
		{Service: "web", Kind: "pattern", Value: "retry"},
		{Service: "pay", Kind: "pattern", Value: "slow"},
	})[1:] {
		got = append(got, row[1:3])
	}
	want := [][]string{{"pay", "failed"}, {"", "  just before, in cron: export"}, {"pay", "slow"}, {"web", "retry"}}
	require.Equal(t, want, got)
}

func TestChangesFitTheTerminal(t *testing.T) {
	rows := [][]string{
		{"since", "service", "what", "now", "before"},
		{"08:00:00", "pay", "error cannot charge the card, because the bank is closed", "12 lines", "new"},
	}
	written := func(columns int) string {
		var out strings.Builder
		require.NoError(t, writeChanges(&cli.IO{Stdout: &out}, rows, columns))
		return out.String()
	}
	const table = "" +
		"since     service  what                                                      now       before\n" +
		"08:00:00  pay      error cannot charge the card, because the bank is closed  12 lines  new\n"
	require.Equal(t, table, written(0))
	require.Equal(t, table, written(93))
	require.Equal(t, ""+
		"since     service  now       before\n"+
		"08:00:00  pay      12 lines  new\n"+
		"    error cannot charge the card,\n"+
		"    because the bank is closed\n", written(40))
}
