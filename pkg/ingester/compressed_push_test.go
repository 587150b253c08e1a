package ingester

import (
	"encoding/hex"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

// attributedPush returns a stream that is mostly metadata, and its size.
func attributedPush() (s writeapi.Stream, size int) {
	r := refeval.NewRandom(1)
	s = app("shop")
	for k := range 50 {
		e := attributedEntry(r, 4, k)
		pushed := wire.PushEntry{Timestamp: e.Timestamp, Line: []byte(e.Line), Metadata: e.Metadata}
		s.Entries, size = append(s.Entries, pushed), size+pushed.Size()
	}
	return s, size
}

func TestCompressedPushesAreReplayed(t *testing.T) {
	dir, crashed := t.TempDir(), t.TempDir()
	n := start(t, testConfig(dir), newMemStore(), nil)
	plain := app("plain", at(plainBegin, strings.Repeat("x", 500), "detected_level", "info"))
	n.push("t", plain)

	attributed, size := attributedPush()
	before := n.logs.data.Size()
	n.push("t", attributed)
	require.Less(t, n.logs.data.Size()-before, int64(size/4))
	copyDirConsistently(t, n.Ingester, dir, crashed)
	n.end()

	report, err := InspectLog(t.Context(), crashed, nil)
	require.NoError(t, err)
	require.EqualValues(t, 1+len(attributed.Entries), report.Tenants["t"].Entries)

	// After a crash and after a clean stop, all entries are there.
	for _, dir := range []string{dir, crashed, crashed} {
		n = start(t, testConfig(dir), newMemStore(), nil)
		require.Equal(t, sorted(expect("t", plain, attributed)), sorted(inMemory(t, n.Ingester, "t")))
		n.end()
	}
}

// What was logged once must stay readable.
func TestGoldenCompressedPush(t *testing.T) {
	record, err := hex.DecodeString("05ff060000734e61507059003e00005fe1a8514a880107013200000002016102046e6f64" +
		"65066e6f64652d31026f73056c696e75780401625619004007017401036170700473686f700d000000")
	require.NoError(t, err)
	push, err := pushOf(record, new([]byte))
	require.NoError(t, err)

	var got []string
	define := func(d definition) { got = append(got, d.tenant+d.labels.String()) }
	require.NoError(t, readPush(push, define, func(id uint64, r entryBatch) {
		require.NoError(t, r.Scan(push[r.lo:r.hi]))
		got = append(got, fmt.Sprint(id, r.Entries, r.Size))
	}))
	require.Equal(t, []string{`t{app="shop"}`, "7 2 36"}, got)

	for size := 1; size < len(record); size++ {
		if push, err = pushOf(record[:size], new([]byte)); err == nil {
			err = readPush(push, define, func(uint64, entryBatch) {})
		}
		require.ErrorIs(t, err, errRecord)
	}
}
