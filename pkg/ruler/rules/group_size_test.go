package rules

import (
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"logstore/internal/testshort"
)

func TestDecodingBytesCoverTheSyntaxTree(t *testing.T) {
	testshort.SkipMeasurement(t)
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	for _, form := range [][3]string{
		{"[", "1,", "]"}, {"{", "a,", "}"}, {"[", "[],", "]"}, {"[", `{"a":1},`, "]"},
		{"", "-\n", ""}, {"", "?\n", ""}, {"", "a:\n", ""}, {"", "- - - a\r", ""}, {"", "words ", ""},
	} {
		text := []byte(form[0] + strings.Repeat(form[1], 20_000) + form[2])
		before := heap()
		var n yaml.Node
		require.NoError(t, yaml.Unmarshal(text, &n), form)
		require.Less(t, heap()-before, DecodingBytes(text), form)
		runtime.KeepAlive(&n)
	}
}

func TestRepeatedKeyIsReportedOnce(t *testing.T) {
	_, err := DecodeGroup([]byte(strings.Repeat("name: g\nrules: []\n", 100)))
	require.EqualError(t, err, `mapping key "name" already defined (line 3, column 1)`)
}

func TestAliasesOfManySmallNodesAreBounded(t *testing.T) {
	rule := "&r {alert: a, expr: b, labels: {a, b, c, d, e, f, g, h, i, j, k, l, m}}"
	_, err := DecodeGroup([]byte("{name: g, rules: [" + rule + strings.Repeat(", *r", 20_000) + "]}"))
	require.ErrorIs(t, err, errAliases)
}
