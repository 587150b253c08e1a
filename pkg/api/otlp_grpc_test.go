package api_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/genproto/googleapis/rpc/code"

	"logstore/pkg/distributor"
)

func TestGRPCStatus(t *testing.T) {
	t.Run("OTLP", func(t *testing.T) { testGRPCStatus(t, grpcExport, "deflate") })
	t.Run("Loki", func(t *testing.T) { testGRPCStatus(t, grpcPush, "br") })
}

func testGRPCStatus(t *testing.T, method, unknown string) {
	compressed := "\x01" + grpcRecord[1:]
	for name, c := range map[string]struct {
		body     string
		encoding string
		failure  error
		want     code.Code
		text     string
	}{
		"empty message":       {body: "\x00\x00\x00\x00\x00"},
		"unused compression":  {body: grpcRecord, encoding: unknown},
		"unknown compression": {body: compressed, encoding: unknown, want: code.Code_UNIMPLEMENTED, text: "gzip"},
		"unnamed compression": {body: compressed, want: code.Code_INTERNAL, text: "grpc-encoding"},
		"identity":            {body: compressed, encoding: "identity", want: code.Code_INTERNAL},
		"corrupt gzip":        {body: compressed, encoding: "gzip", want: code.Code_INTERNAL},
		"corrupt zstd":        {body: compressed, encoding: "zstd", want: code.Code_INTERNAL},
		"invalid flag":        {body: "\x02" + grpcRecord[1:], want: code.Code_INTERNAL},
		"no message":          {want: code.Code_UNIMPLEMENTED, text: "one message"},
		"two messages":        {body: grpcRecord + grpcRecord, want: code.Code_UNIMPLEMENTED, text: "one message"},
		"cut prefix":          {body: grpcRecord[:3], want: code.Code_INTERNAL},
		"cut message":         {body: grpcRecord[:7], want: code.Code_INTERNAL},
		"bad data":            {body: "\x00\x00\x00\x00\x01\xff", want: code.Code_INVALID_ARGUMENT},
		"too large":           {body: "\x00\x40\x00\x00\x00", want: code.Code_RESOURCE_EXHAUSTED, text: "bytes, the"},
		"escapes": {
			body:    grpcRecord,
			failure: &distributor.PushError{Status: 429, Text: `{a="b"}, 1/s; 5%20 ö` + "\n~\x7f"},
			want:    code.Code_UNAVAILABLE,
			text:    `{a="b"}, 1/s; 5%2520 %C3%B6%0A~%7F`,
		},
		"blocked without an error": {body: grpcRecord, failure: &distributor.PushError{Status: 260, Text: "blocked"}},
		"partly blocked with a server error": {
			body:    grpcRecord,
			failure: &distributor.PushError{Status: 507, Refused: 1, Stored: 1},
			want:    code.Code_UNAVAILABLE,
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := httptest.NewRequest(http.MethodPost, method, strings.NewReader(c.body))
			r.ProtoMajor = 2
			r.Header.Set("Content-Type", "application/grpc")
			r.Header.Set("Grpc-Encoding", c.encoding)
			w := httptest.NewRecorder()
			pushAPI(t, func(context.Context) error { return c.failure }).ServeHTTP(w, r)

			h := w.Header()
			require.Equal(t, fmt.Sprint(int(c.want)), h.Get("Grpc-Status")+h.Get(http.TrailerPrefix+"Grpc-Status"))
			require.Contains(t, h.Get("Grpc-Message"), c.text)
			require.Contains(t, h.Get("Grpc-Accept-Encoding"), "gzip")
			// RetryInfo would make exporters retry RESOURCE_EXHAUSTED.
			require.Equal(t, c.want == code.Code_UNAVAILABLE, h.Get("Grpc-Status-Details-Bin") != "")
		})
	}
}
