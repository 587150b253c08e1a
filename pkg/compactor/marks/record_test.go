package marks

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

func gzipped(t testing.TB, text []byte) []byte {
	var buf bytes.Buffer
	zw := gzip.NewWriter(&buf)
	_, err := zw.Write(text)
	require.NoError(t, err)
	require.NoError(t, zw.Close())
	return buf.Bytes()
}

func encodeRecord(chunks []ExpiredChunk) []byte {
	e := newRecordEncoder()
	for _, c := range chunks {
		e.add(c)
	}
	e.close()
	return e.Bytes()
}

func TestExpiryRecordFormat(t *testing.T) {
	text, err := os.ReadFile("testdata/expiry-record-1.txt")
	require.NoError(t, err)
	chunks, err := parseRecord(gzipped(t, text))
	require.NoError(t, err)
	require.Len(t, chunks, 3)
	require.Equal(t, "a \"b\"\n\xff", chunks[2].Labels.Get("app"))
	require.Equal(t, [2]uint32{12, 345}, [2]uint32{chunks[0].Name.KB, chunks[0].Name.Entries})
	require.False(t, chunks[2].Name.Sized)

	zr, err := gzip.NewReader(bytes.NewReader(encodeRecord(chunks)))
	require.NoError(t, err)
	written, err := io.ReadAll(zr)
	require.NoError(t, err)
	require.Equal(t, string(text), string(written))

	_, err = parseRecord(gzipped(t, text[:len(text)-3]))
	require.ErrorIs(t, err, objstore.ErrDamaged)
}

func FuzzExpiryRecord(f *testing.F) {
	text, err := os.ReadFile("testdata/expiry-record-1.txt")
	require.NoError(f, err)
	f.Add(text)
	f.Fuzz(func(t *testing.T, text []byte) {
		chunks, err := parseRecord(gzipped(t, text))
		if err != nil {
			require.ErrorIs(t, err, objstore.ErrDamaged)
			return
		}
		again, err := parseRecord(encodeRecord(chunks))
		require.NoError(t, err)
		require.Len(t, again, len(chunks))
	})
}
