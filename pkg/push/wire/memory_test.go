package wire

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"encoding/binary"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/golang/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/internal/testshort"
)

// TestExpandingBodies sends small bodies that become large ones, in every encoding. Each of them fails, and leaves the budget
// to others.
func TestExpandingBodies(t *testing.T) {
	testshort.Skip(t)
	const expanded = 64 << 20
	budget := membudget.New(32<<20, 16<<20)
	compress := func(w io.WriteCloser) {
		for range expanded >> 20 {
			_, err := w.Write(bytes.Repeat([]byte(" "), 1<<20))
			require.NoError(t, err)
		}
		require.NoError(t, w.Close())
	}
	var gz, raw, zs bytes.Buffer
	compress(gzip.NewWriter(&gz))
	deflate, err := flate.NewWriter(&raw, 9)
	require.NoError(t, err)
	compress(deflate)
	var zl bytes.Buffer
	compress(zlib.NewWriter(&zl))
	z, err := zstd.NewWriter(&zs, zstd.WithWindowSize(1<<20))
	require.NoError(t, err)
	compress(z)
	wide, err := zstd.NewWriter(nil, zstd.WithWindowSize(16<<20))
	require.NoError(t, err)
	f := func(name, contentType, encoding string, body []byte, want error) {
		t.Helper()
		a := budget.Open()
		r, err := ReadPush(bytes.NewReader(body), Header{ContentType: contentType, ContentEncoding: encoding, ContentLength: int64(len(body))}, Options{Memory: a})
		if want == nil {
			require.NoError(t, err, name)
			r.Release()
		} else {
			require.ErrorIs(t, err, want, name)
		}
		a.Close()
		require.Zero(t, budget.Used(), name)
	}
	f("gzip", "application/json", "gzip", gz.Bytes(), membudget.ErrTooLarge)
	f("deflate", "application/json", "deflate", raw.Bytes(), membudget.ErrTooLarge)
	f("deflate in zlib's format", "application/json", "deflate", zl.Bytes(), membudget.ErrTooLarge)
	f("zstd", "application/json", "zstd", zs.Bytes(), membudget.ErrTooLarge)
	f("snappy", "application/x-protobuf", "", snappy.Encode(nil, make([]byte, expanded)), membudget.ErrTooLarge)
	f("snappy with a length that is not true", "application/x-protobuf", "", append(binary.AppendUvarint(nil, 1<<31), make([]byte, 1000)...), errSnappy)
	f("a plain body", "application/json", "", bytes.Repeat([]byte(" "), expanded), membudget.ErrTooLarge)
	f("entries without content", "application/x-protobuf", "", snappy.Encode(nil, protoOfEmptyEntries(1<<20)), membudget.ErrTooLarge)
	f("streams without entries", "application/json", "", []byte(`{"streams":[`+strings.Repeat(`{},`, 1<<20)+`{}]}`), membudget.ErrTooLarge)
	f("an ordinary push", "application/json", "", []byte(`{"streams":[{"stream":{"a":"b"},"values":[["1","x"]]}]}`), nil)
	f("a wide window", "application/json", "zstd", wide.EncodeAll(bytes.Repeat([]byte(" "), 17<<20), nil), membudget.ErrTooLarge)
}

// protoOfEmptyEntries returns a message with one stream: two bytes for an entry that takes 56 in memory.
func protoOfEmptyEntries(n int) []byte {
	stream := bytes.Repeat([]byte{tagEntry, 0}, n)
	return append(binary.AppendUvarint([]byte{tagStream}, uint64(len(stream))), stream...)
}

// TestLastLabelCounts has labels that occur several times.
func TestLastLabelCounts(t *testing.T) {
	r := GetPushRequest()
	defer r.Release()
	require.NoError(t, r.DecodeJSON([]byte(`{"streams":[{"stream":{"b":"1","a":"x","b":"2","b":""}},{"stream":{"b":"","a":"x","b":"3"}}]}`), Options{}))
	require.Equal(t, `{a="x"}`, r.Streams[0].Labels)
	require.Equal(t, `{a="x", b="3"}`, r.Streams[1].Labels)
}

// BenchmarkManyLabels measures the time for a label among ten thousand and a hundred thousand.
func BenchmarkManyLabels(b *testing.B) {
	for _, n := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			var text strings.Builder
			for i := range n {
				fmt.Fprintf(&text, `"l%06d":"v",`, i)
			}
			body := []byte(`{"streams":[{"stream":{` + text.String() + `"a":"b"}}]}`)
			r := GetPushRequest()
			for b.Loop() {
				require.NoError(b, r.DecodeJSON(body, Options{}))
				r.reset()
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*n), "ns/label")
		})
	}
}
