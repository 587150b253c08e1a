package migrate

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRecordOfVersion1 keeps the promise that the record stays readable. Never write the fixture again.
func TestRecordOfVersion1(t *testing.T) {
	golden, err := os.ReadFile("testdata/migrations-v1.json")
	require.NoError(t, err)
	var r record
	require.NoError(t, json.Unmarshal(golden, &r))
	require.Equal(t, map[string]verdict{
		"fake:567a509c":   copyLines,
		"fake:9d1e44b0:1": askOperator,
		"fake:c03f7a12":   warnOperator,
	}, r.Sources[0].Verdicts)
	written, err := json.Marshal(r)
	require.NoError(t, err)
	require.Equal(t, string(golden), string(written)+"\n")
}

// TestRecordWithSkippedParts reads and writes the field that release 0.12.0 does not have.
func TestRecordWithSkippedParts(t *testing.T) {
	golden, err := os.ReadFile("testdata/migrations-v1-skipped.json")
	require.NoError(t, err)
	var r record
	require.NoError(t, json.Unmarshal(golden, &r))
	require.Equal(t, []string{"fake:567a509c", "fake:567a509c:1"}, r.Sources[0].Skipped)
	written, err := json.Marshal(r)
	require.NoError(t, err)
	require.Equal(t, string(golden), string(written)+"\n")
}

func TestSourcesAreKnownByIDsBeforePlaces(t *testing.T) {
	s := source{Place: "here", Store: "A"}
	require.True(t, s.is(source{Place: "moved", Store: "A"}))
	require.False(t, s.is(source{Place: "here", Store: "B"}))
	require.True(t, s.is(source{Place: "here"}))
	require.False(t, s.is(source{Place: "moved"}))
}
