package snapshot

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

const golden = `{"version":1,"started":"2026-01-10T02:00:00Z","flushed":true,"deletes_enabled":true,` +
	`"state":{"rules":{"rules/a":{"body":"eA==","changed":"2026-01-10T02:00:00Z","fixed":true}}},` +
	`"receipts":{"b":[]},"days":{"20463":"b"},"problems":[{"key":"k","error":"e"}]}
359 acme/ab/10:20:c
7 other/1/0:1:ffffffff
`

func example() *Snapshot {
	at := time.Date(2026, 1, 10, 2, 0, 0, 0, time.UTC)
	return &Snapshot{
		Version:        Version,
		Started:        at,
		Flushed:        true,
		DeletesEnabled: true,
		State:          map[string]map[string]Item{"rules": {"rules/a": {Body: []byte("x"), Changed: at, Fixed: true}}},
		Receipts:       []byte(`{"b":[]}`),
		Days:           map[int64]string{20463: "b"},
		Problems:       []Problem{{Key: "k", Error: "e"}},
	}
}

var exampleChunks = []Chunk{
	{model.ChunkRef{Tenant: "acme", Fingerprint: 0xab, From: 0x10, Through: 0x20, Checksum: 0xc}, 359},
	{model.ChunkRef{Tenant: "other", Fingerprint: 1, Through: 1, Checksum: 0xffffffff}, 7},
}

func unmarshalAll(object []byte) (s *Snapshot, chunks []Chunk, err error) {
	s, err = Unmarshal(object, func(c Chunk) { chunks = append(chunks, c) })
	return s, chunks, err
}

func compressed(text string) []byte {
	var object bytes.Buffer
	w := gzip.NewWriter(&object)
	_, _ = w.Write([]byte(text))
	_ = w.Close()
	return object.Bytes()
}

func TestGoldenRoundTrip(t *testing.T) {
	object, err := Marshal(example(), slices.Values(exampleChunks))
	require.NoError(t, err)
	r, err := gzip.NewReader(bytes.NewReader(object))
	require.NoError(t, err)
	text, err := io.ReadAll(r)
	require.NoError(t, err)
	require.Equal(t, golden, string(text))

	decoded, chunks, err := unmarshalAll(object)
	require.NoError(t, err)
	require.Equal(t, example(), decoded)
	require.Equal(t, exampleChunks, chunks)
}

func TestGoldenLostDays(t *testing.T) {
	s, _, err := unmarshalAll(compressed(`{"version":1,"compared":true,"lost":[` +
		`{"tenant":"acme","day":"2026-01-10","snapshot":"20260111T020000Z","pending":true}]}` + "\n"))
	require.NoError(t, err)
	require.True(t, s.Compared)
	require.Equal(t, []LostDay{{"acme", "2026-01-10", "20260111T020000Z", true}}, s.Lost)
}

func TestGoldenRestore(t *testing.T) {
	const head = `{"version":1,"backup":"B","store":"S","snapshot":"20260110T020000Z",`
	for rest, hasEnded := range map[string]bool{
		`"complete":true}`:                                      true,
		`"complete":false}`:                                     false,
		`"complete":false,"ended":false}`:                       false,
		`"complete":false,"ended":true,"newest":1768010400000}`: true,
		`"complete":true,"selection":{"from":"2026-01-08","to":"2026-01-09","tenants":["a"]}}`: true,
	} {
		var record Restore
		require.NoError(t, json.Unmarshal([]byte(head+rest), &record))
		require.Equal(t, hasEnded, record.HasEnded(), rest)
		written, err := json.Marshal(record)
		require.NoError(t, err)
		require.Equal(t, head+rest, string(written))
	}
}

// TestPartIsNoSnapshot matters because pruning would remove the chunks that a part lacks.
func TestPartIsNoSnapshot(t *testing.T) {
	object := compressed(golden)
	for length := range len(object) {
		_, _, err := unmarshalAll(object[:length])
		require.ErrorIs(t, err, ErrDamaged, "%d bytes", length)
	}
	for _, text := range []string{"{}\n", golden + "1 no key\n", strings.TrimSuffix(golden, "\n")} {
		_, _, err := unmarshalAll(compressed(text))
		require.ErrorIs(t, err, ErrDamaged, text)
	}
}

func TestLaterVersion(t *testing.T) {
	_, _, err := unmarshalAll(compressed(`{"state":7,"version":2}` + "\n"))
	require.ErrorIs(t, err, ErrVersion)
	require.NotErrorIs(t, err, ErrDamaged)
}

func FuzzUnmarshal(f *testing.F) {
	f.Add(golden)
	f.Fuzz(func(t *testing.T, text string) {
		s, chunks, err := unmarshalAll(compressed(text))
		if err != nil {
			return
		}
		object, err := Marshal(s, slices.Values(chunks))
		if err != nil {
			return // JSON reads some times that it does not write.
		}
		_, again, err := unmarshalAll(object)
		require.NoError(t, err)
		require.Equal(t, chunks, again)
	})
}
