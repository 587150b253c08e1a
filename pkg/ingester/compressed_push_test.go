package ingester

import (
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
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

// startBarring starts an ingester that notes in barred whether earlier releases are barred.
func startBarring(t *testing.T, dir string, barred *atomic.Bool) *node {
	t.Helper()
	n := build(t, testConfig(dir), newMemStore(), nil)
	n.logs.bar.set = func(now bool) error {
		barred.Store(now)
		return nil
	}
	n.run()
	require.Eventually(t, func() bool { return n.Ready() == nil }, waitLong, waitShort)
	return n
}

func TestCompressedPushesAreReplayedAndBarEarlierReleases(t *testing.T) {
	var barred atomic.Bool
	dir, crashed := t.TempDir(), t.TempDir()
	n := startBarring(t, dir, &barred)
	plain := app("plain", at(plainBegin, strings.Repeat("x", 500), "detected_level", "info"))
	n.push("t", plain)
	require.False(t, barred.Load(), "plain lines need no new record")

	attributed, size := attributedPush()
	before := n.logs.data.Size()
	n.push("t", attributed)
	require.Less(t, n.logs.data.Size()-before, int64(size/4))
	require.True(t, barred.Load())
	copyDirConsistently(t, n.Ingester, dir, crashed)
	n.end()

	report, err := InspectLog(t.Context(), crashed, nil)
	require.NoError(t, err)
	require.EqualValues(t, 1+len(attributed.Entries), report.Tenants["t"].Entries)

	// After a crash and after a clean stop, all entries are there, and a clean stop leaves no compressed push.
	for _, dir := range []string{dir, crashed, crashed} {
		require.False(t, barred.Load())
		n = startBarring(t, dir, &barred)
		require.Equal(t, n.logs.data.Size() > 0, barred.Load())
		require.Equal(t, sorted(expect("t", plain, attributed)), sorted(inMemory(t, n.Ingester, "t")))
		n.end()
		require.Zero(t, n.logs.data.Size())
	}
}

func TestPushIsLoggedWholeIfEarlierReleasesCannotBeBarred(t *testing.T) {
	n := start(t, testConfig(t.TempDir()), newMemStore(), nil)
	defer n.end()
	n.logs.bar.set = func(bool) error { return errors.New("no space left on device") }
	attributed, size := attributedPush()
	n.push("t", attributed)
	require.Greater(t, n.logs.data.Size(), int64(size))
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
