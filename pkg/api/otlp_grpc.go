package api

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/genproto/googleapis/rpc/code"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	statuspb "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/durationpb"

	"logstore/pkg/push/wire"
)

// OTLP/gRPC is served on the HTTP port. A call has the message of OTLP/HTTP behind a prefix, so it is turned into that
// request, and the answer is turned back. Users, tenants, limits, rules and metrics are then the same for both. A gRPC
// server would read and decompress the message before the credentials are checked, and outside the memory budget.

const (
	grpcContentType = "application/grpc"
	// grpcPrefixSize is the size of the flag for compression and of the length, which precede a message.
	grpcPrefixSize = 5
	// maxGRPCText keeps an error, which is sent in two headers, within the 8 KiB that clients accept.
	maxGRPCText = 1500
)

func isGRPC(r *http.Request) bool {
	kind := strings.TrimSuffix(r.Header.Get("Content-Type"), "+proto")
	return r.ProtoMajor == 2 && r.Method == http.MethodPost && kind == grpcContentType
}

// serveGRPC answers any gRPC call. Only the calls of OTLP reach a route.
func (a *API) serveGRPC(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", grpcContentType)
	w.Header().Set("Grpc-Accept-Encoding", "identity,gzip,zstd")

	signal := slices.IndexFunc(otlpSignals, func(s otlpSignal) bool {
		return r.URL.Path == "/opentelemetry.proto.collector."+s.service+"/Export"
	})
	if signal < 0 {
		writeGRPCError(w, code.Code_UNIMPLEMENTED, "unknown method: this port takes only OTLP logs over gRPC", 0)
		return
	}

	var prefix [grpcPrefixSize]byte
	if _, err := io.ReadFull(r.Body, prefix[:]); err != nil {
		writeGRPCError(w, code.Code_INVALID_ARGUMENT, "cannot read the message of the call: "+err.Error(), 0)
		return
	}

	r = r.Clone(r.Context())
	r.URL = &url.URL{Path: otlpSignals[signal].path}
	r.ContentLength = int64(binary.BigEndian.Uint32(prefix[1:]))
	r.Body = io.NopCloser(&grpcMessage{io.LimitedReader{R: r.Body, N: r.ContentLength}})
	r.Header.Set("Content-Type", wire.OTLPAnswerType(false))
	r.Header.Del("Content-Encoding")
	if prefix[0] != 0 {
		r.Header.Set("Content-Encoding", r.Header.Get("Grpc-Encoding"))
	}

	answer := &grpcAnswer{header: http.Header{}}
	a.observe(answer, r, a.mux)
	answer.writeTo(w)
}

// grpcMessage reads a message, and fails if the call ends within it.
type grpcMessage struct{ rest io.LimitedReader }

func (m *grpcMessage) Read(p []byte) (int, error) {
	n, err := m.rest.Read(p)
	if errors.Is(err, io.EOF) && m.rest.N > 0 {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// grpcAnswer is an http.ResponseWriter that keeps an answer of OTLP/HTTP.
type grpcAnswer struct {
	header http.Header
	status int
	body   []byte
}

func (g *grpcAnswer) Header() http.Header { return g.header }

func (g *grpcAnswer) WriteHeader(status int) { g.status = status }

func (g *grpcAnswer) Write(p []byte) (int, error) {
	g.body = append(g.body, p...)
	return len(p), nil
}

// writeTo sends the answer as gRPC.
func (g *grpcAnswer) writeTo(w http.ResponseWriter) {
	if g.status < http.StatusMultipleChoices {
		message := binary.BigEndian.AppendUint32([]byte{0}, uint32(len(g.body)))
		_, _ = w.Write(append(message, g.body...)) // The client may be disconnected.
		w.Header().Set(http.TrailerPrefix+"Grpc-Status", "0")
		return
	}

	var refusal statuspb.Status
	_ = proto.Unmarshal(g.body, &refusal) // The answer to a panic is plain text.
	seconds, _ := strconv.Atoi(g.header.Get("Retry-After"))
	text := cmp.Or(refusal.GetMessage(), http.StatusText(g.status))
	writeGRPCError(w, grpcCode(g.status), text, time.Duration(seconds)*time.Second)
}

// grpcCode returns a code that exporters retry exactly if they retry the status.
func grpcCode(status int) code.Code {
	switch {
	case retryable(status):
		return code.Code_UNAVAILABLE
	case status == http.StatusUnauthorized:
		return code.Code_UNAUTHENTICATED
	case status == http.StatusForbidden:
		return code.Code_PERMISSION_DENIED
	case status == http.StatusNotFound:
		return code.Code_UNIMPLEMENTED
	case status < http.StatusInternalServerError:
		return code.Code_INVALID_ARGUMENT
	}
	return code.Code_INTERNAL
}

// writeGRPCError ends a call with headers alone. Unless retryAfter is 0, exporters wait so long before they retry.
func writeGRPCError(w http.ResponseWriter, c code.Code, text string, retryAfter time.Duration) {
	if len(text) > maxGRPCText {
		text = strings.ToValidUTF8(text[:maxGRPCText], "") + "..."
	}
	w.Header().Set("Grpc-Status", strconv.Itoa(int(c)))
	w.Header().Set("Grpc-Message", strings.ReplaceAll(url.PathEscape(strings.TrimSpace(text)), "%20", " "))
	if retryAfter == 0 {
		return
	}

	// Both encodings fail only for a text that is not UTF-8, and the status holds without its details.
	retry, _ := anypb.New(&errdetails.RetryInfo{RetryDelay: durationpb.New(retryAfter)})
	details, err := proto.Marshal(&statuspb.Status{Code: int32(c), Message: text, Details: []*anypb.Any{retry}})
	if err == nil {
		w.Header().Set("Grpc-Status-Details-Bin", base64.RawStdEncoding.EncodeToString(details))
	}
}
