package compactor

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func gzipped(t testing.TB, text []byte) []byte {
	var buf bytes.Buffer
	zw := gzip.NewWriter(&buf)
	_, err := zw.Write(text)
	require.NoError(t, err)
	require.NoError(t, zw.Close())
	return buf.Bytes()
}

func encodeRecord(t testing.TB, chunks []expiredChunk) []byte {
	e := newRecordEncoder()
	for _, c := range chunks {
		e.add(c)
	}
	body, err := e.close()
	require.NoError(t, err)
	return body
}

func TestExpiryRecordFormat(t *testing.T) {
	text, err := os.ReadFile("testdata/expiry-record-1.txt")
	require.NoError(t, err)
	chunks, err := parseRecord(gzipped(t, text))
	require.NoError(t, err)
	require.Len(t, chunks, 3)
	require.Equal(t, "a \"b\"\n\xff", chunks[2].labels.Get("app"))
	require.Equal(t, [2]uint32{12, 345}, [2]uint32{chunks[0].name.KB, chunks[0].name.Entries})
	require.False(t, chunks[2].name.Sized)

	zr, err := gzip.NewReader(bytes.NewReader(encodeRecord(t, chunks)))
	require.NoError(t, err)
	written, err := io.ReadAll(zr)
	require.NoError(t, err)
	require.Equal(t, string(text), string(written))

	_, err = parseRecord(gzipped(t, text[:len(text)-3]))
	require.ErrorIs(t, err, errDamaged)
}

func FuzzExpiryRecord(f *testing.F) {
	text, err := os.ReadFile("testdata/expiry-record-1.txt")
	require.NoError(f, err)
	f.Add(text)
	f.Fuzz(func(t *testing.T, text []byte) {
		chunks, err := parseRecord(gzipped(t, text))
		if err != nil {
			require.ErrorIs(t, err, errDamaged)
			return
		}
		again, err := parseRecord(encodeRecord(t, chunks))
		require.NoError(t, err)
		require.Len(t, again, len(chunks))
	})
}
