package chunk

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func builderAt(t *testing.T, timestamps ...int64) *Builder {
	b := NewBuilder(Version3)
	for _, ts := range timestamps {
		require.NoError(t, b.Append(ts, []byte("line"), nil))
	}
	return b
}

func TestSequenceRoundTrip(t *testing.T) {
	for name, c := range map[string]struct {
		last                 int64
		sequence, salt, want uint64
	}{
		"none":                 {last: 1e9},
		"only a salt":          {last: 1e9, salt: 5},
		"beside a salt":        {last: 1e9, sequence: 6, salt: 5, want: 6},
		"within a millisecond": {last: 1e9 + 1e6, sequence: LastSequence, want: LastSequence},
		"beyond a millisecond": {last: 1e9 + 1e6 + 1, sequence: 6},
	} {
		t.Run(name, func(t *testing.T) {
			built := builderAt(t, 1e9, c.last).Chunk()
			built.Sequence = c.sequence
			object, ref, err := Marshal(built, Options{Salt: c.salt})
			require.NoError(t, err)
			opened, err := OpenRef(object, ref)
			require.NoError(t, err)
			require.Equal(t, c.want, opened.Sequence)

			sent, err := AppendTransfer(nil, built)
			require.NoError(t, err)
			received, err := OpenTransfer(sent)
			require.NoError(t, err)
			require.Equal(t, c.sequence, received.Sequence)
		})
	}
}

func TestSequenceIsWhiteSpace(t *testing.T) {
	header := withSequence([]byte("{\"encoding\":129}\n"), 6)
	require.Equal(t, "{\"encoding\":129 \t\t}\n", string(header))
	require.True(t, json.Valid(header))
}

func TestReplacingKeepsThePosition(t *testing.T) {
	for name, c := range map[string]struct {
		from, through int64
		want          uint64
	}{
		"equal bounds":          {from: 1000, through: 1000, want: 6},
		"without its beginning": {from: 999, through: 1000, want: 0},
		"without its end":       {from: 1000, through: 1001, want: LastSequence},
	} {
		t.Run(name, func(t *testing.T) {
			old := &Chunk{From: c.from, Through: c.through, Sequence: 6}
			require.Equal(t, c.want, builderAt(t, 1e9).Replacing(old).Sequence)
		})
	}
}
