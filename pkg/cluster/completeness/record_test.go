package completeness

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const goldenKey = registerPrefix + "893c9d8a062ca86c-000000000000000c-19b2dcd7c0000007.json"

// TestRecordFormat reads and writes the first version of a record.
func TestRecordFormat(t *testing.T) {
	golden, err := os.ReadFile("testdata/record-1.json")
	require.NoError(t, err)
	r, err := parseRecord(goldenKey, golden)
	require.NoError(t, err)
	require.Equal(t, []Placement{on("loki-1"), in("a", "b")}, r.Exposed)
	require.Equal(t, strings.TrimSpace(string(golden)), string(encode(r)))
	a, number, ok := parseKey(goldenKey)
	require.True(t, ok)
	require.Equal(t, r.author(), a)
	require.Equal(t, r.Number, number)
	require.Equal(t, registerPrefix+"forgotten-9d131424ef801241.json", forgottenKey("loki-1"))

	_, err = parseRecord(goldenKey, []byte(strings.Replace(string(golden), `"version":1`, `"version":2`, 1)))
	require.ErrorContains(t, err, "its version is 2")
}

func FuzzRecord(f *testing.F) {
	golden, err := os.ReadFile("testdata/record-1.json")
	require.NoError(f, err)
	f.Add(goldenKey, golden)
	f.Fuzz(func(t *testing.T, key string, text []byte) {
		parseKey(key)
		if r, err := parseRecord(key, text); err == nil {
			again, err := parseRecord(key, encode(r))
			require.NoError(t, err)
			require.Equal(t, encode(r), encode(again))
		}
	})
}

// TestRecordWithALog reads and writes the fields that release 0.5.0 does not have.
func TestRecordWithALog(t *testing.T) {
	golden, err := os.ReadFile("testdata/record-1-wal.json")
	require.NoError(t, err)
	r, err := parseRecord(goldenKey, golden)
	require.NoError(t, err)
	require.EqualValues(t, 900, r.WAL.Position)
	require.Equal(t, strings.TrimSpace(string(golden)), string(encode(r)))
}

// TestRecordWithAnUnfinishedStop reads and writes the fields that release 0.11.0 does not have.
func TestRecordWithAnUnfinishedStop(t *testing.T) {
	golden, err := os.ReadFile("testdata/record-1-unfinished.json")
	require.NoError(t, err)
	r, err := parseRecord(goldenKey, golden)
	require.NoError(t, err)
	require.Equal(t, []process{{ID: r.ID, Incarnation: r.Incarnation}}, r.Unfinished)
	require.Equal(t, strings.TrimSpace(string(golden)), string(encode(r)))
}

// TestRecordOfAMemberThatProves reads a field that only the releases 0.16.0 and 0.17.0 write.
func TestRecordOfAMemberThatProves(t *testing.T) {
	golden, err := os.ReadFile("testdata/record-1-proves.json")
	require.NoError(t, err)
	r, err := parseRecord(goldenKey, golden)
	require.NoError(t, err)
	require.Equal(t, strings.Replace(strings.TrimSpace(string(golden)), `,"proves":true`, "", 1), string(encode(r)))
}

// TestRecordWithABoundedGap reads and writes the fields that release 0.12.0 does not have.
func TestRecordWithABoundedGap(t *testing.T) {
	golden, err := os.ReadFile("testdata/record-1-until.json")
	require.NoError(t, err)
	r, err := parseRecord(goldenKey, golden)
	require.NoError(t, err)
	require.EqualValues(t, 600000, r.AheadMillis)
	require.EqualValues(t, 1798445400000, r.Unfinished[0].UntilMillis)
	require.Equal(t, strings.TrimSpace(string(golden)), string(encode(r)))
}
