package api

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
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

// OTLP/gRPC and Loki's gRPC push are served on the HTTP port. A call has the message of an HTTP push behind a prefix,
// so it is turned into that request, and the answer is turned back. Users, tenants, limits, rules and metrics are then
// the same for both. A gRPC server would read and decompress the message before the credentials are checked, and
// outside the memory budget.

const (
	grpcContentType = "application/grpc"
	grpcLokiPush    = "/logproto.Pusher/Push"
	// maxGRPCText keeps an error, which is sent in two headers, within the 8 KiB that clients accept.
	maxGRPCText = 1500
)

func isGRPC(r *http.Request) bool {
	kind := strings.TrimSuffix(r.Header.Get("Content-Type"), "+proto")
	return r.ProtoMajor == 2 && r.Method == http.MethodPost && kind == grpcContentType
}

// pathOfGRPC returns the path of the route that serves a method, or "" if there is none.
func pathOfGRPC(method string) string {
	if method == grpcLokiPush {
		return pathPush
	}
	for _, signal := range otlpSignals {
		if method == "/opentelemetry.proto.collector."+signal.service+"/Export" {
			return signal.path
		}
	}
	return ""
}

// serveGRPC answers any gRPC call. Only pushes reach a route.
func (a *API) serveGRPC(w http.ResponseWriter, r *http.Request) {
	path := pathOfGRPC(r.URL.Path)
	w.Header().Set("Content-Type", grpcContentType)
	w.Header().Set("Grpc-Accept-Encoding", grpcEncodings(path))
	if path == "" {
		const text = "unknown method: over gRPC, this port accepts only OTLP logs and " + grpcLokiPush
		writeGRPCError(w, code.Code_UNIMPLEMENTED, text, 0)
		return
	}

	r = r.Clone(r.Context())
	r.URL = &url.URL{Path: path}
	if isOTLP(r) { // Loki's push keeps its content type, which tells the route that the message is not a snappy block.
		r.Header.Set("Content-Type", wire.OTLPAnswerType(false))
	}

	restartTimeout := a.suspendWriteTimeout(w)
	answer := &grpcAnswer{header: http.Header{}}
	a.observe(answer, r, a.withErrors(a.routeGRPC))
	restartTimeout()
	answer.writeTo(w)
}

// routeGRPC makes the message of a call the body of its request, and serves that request.
func (a *API) routeGRPC(w http.ResponseWriter, r *http.Request) error {
	message, err := openGRPCMessage(r)
	if err != nil {
		_, r.Pattern = a.mux.Handler(r) // Metrics count the failure under its route.
		return unreadable(r, err)
	}
	r.Body, r.ContentLength = io.NopCloser(message), message.unread
	r.Header.Set("Content-Encoding", message.encoding)
	a.mux.ServeHTTP(w, r)
	return nil
}

// grpcAnswer is an http.ResponseWriter that keeps the answer of a route.
type grpcAnswer struct {
	header http.Header
	status int
	body   []byte
	// err is set by writeError, since gRPC has several codes for the status 400.
	err error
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
		w.Header()["Content-Length"] = nil // With a length, curl stops reading before the trailers.
		message := binary.BigEndian.AppendUint32([]byte{0}, uint32(len(g.body)))
		_, _ = w.Write(append(message, g.body...)) // The client may be disconnected.
		w.Header().Set(http.TrailerPrefix+"Grpc-Status", "0")
		return
	}

	w.Header()["Connection"] = g.header["Connection"] // The server turns "close" into GOAWAY.
	var refusal statuspb.Status
	_ = proto.Unmarshal(g.body, &refusal) // Without a message, the text of the status is sent.
	seconds, _ := strconv.Atoi(g.header.Get("Retry-After"))
	text := cmp.Or(refusal.GetMessage(), http.StatusText(g.status))
	writeGRPCError(w, grpcCode(g.status, g.err), text, time.Duration(seconds)*time.Second)
}

// grpcCode returns the code that gRPC's specification has for a failure. Exporters retry the code exactly if they retry
// the status.
func grpcCode(status int, err error) code.Code {
	switch {
	case retryable(status):
		return code.Code_UNAVAILABLE
	case status == http.StatusUnauthorized:
		return code.Code_UNAUTHENTICATED
	case status == http.StatusForbidden:
		return code.Code_PERMISSION_DENIED
	case status == http.StatusRequestEntityTooLarge:
		return code.Code_RESOURCE_EXHAUSTED // By OTLP it is final, as it has no RetryInfo.
	case status == http.StatusNotFound, errors.Is(err, errGRPCCount), errors.Is(err, errGRPCEncoding):
		return code.Code_UNIMPLEMENTED
	case errors.Is(err, errGRPCFlag), errors.Is(err, errGRPCCut), errors.As(err, new(wire.DecompressError)):
		return code.Code_INTERNAL
	case status < http.StatusInternalServerError:
		return code.Code_INVALID_ARGUMENT
	}
	return code.Code_INTERNAL
}

// escapeGRPCText percent-encodes only the bytes that gRPC requires, since Node's client does not decode all others.
func escapeGRPCText(text string) string {
	var escaped []byte
	for _, c := range []byte(text) {
		if c < ' ' || c > '~' || c == '%' {
			escaped = fmt.Appendf(escaped, "%%%02X", c)
		} else {
			escaped = append(escaped, c)
		}
	}
	return string(escaped)
}

// writeGRPCError ends a call with headers alone. Unless retryAfter is 0, exporters wait so long before they retry.
func writeGRPCError(w http.ResponseWriter, c code.Code, text string, retryAfter time.Duration) {
	text = strings.TrimSpace(text)
	if len(text) > maxGRPCText {
		text = strings.ToValidUTF8(text[:maxGRPCText], "") + "..."
	}
	w.Header().Set("Grpc-Status", strconv.Itoa(int(c)))
	w.Header().Set("Grpc-Message", escapeGRPCText(text))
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
