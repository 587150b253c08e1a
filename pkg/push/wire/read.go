package wire

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"mime"
	"strings"

	"logstore/internal/truncate"
)

// ReadPush reads and decodes a push from a request's body: JSON if the content type says so, else protobuf in snappy's
// block format. The caller releases the request, which is nil if there is an error. A *SizeError means 413; errors of
// body and of the memory budget are passed on. Any other error is the client's, 400, with its text for the client.
func ReadPush(body io.Reader, h Header, o Options) (*PushRequest, error) {
	media, err := pushType(h.ContentType)
	if err != nil {
		return nil, err
	}
	coding, err := pushCoding(h.ContentEncoding, media == typeJSON)
	if err != nil {
		return nil, err
	}
	h.ContentEncoding = coding
	r := GetPushRequest()
	if err := r.readPush(body, h, o, media); err != nil {
		r.Release()
		return nil, err
	}
	return r, nil
}

func (r *PushRequest) readPush(body io.Reader, h Header, o Options, media string) error {
	if err := r.read(body, h, o); err != nil {
		return err
	}
	b, err := r.inflate(h.ContentEncoding, o)
	if err != nil {
		return err
	}
	isJSON := media == typeJSON
	switch {
	case !isJSON:
		r.spare, err = unsnappy(r.spare[:cap(r.spare)], b, o)
		if errors.Is(err, errSnappy) && looksLikeJSON(b) {
			if media != typeForm {
				return fmt.Errorf("%w: the body is JSON, but its Content-Type header is %s: it must be %s",
					err, truncate.Short(media), typeJSON)
			}
			isJSON, err = true, nil
			break
		}
		b = r.spare
	case h.ContentEncoding == "snappy":
		b, err = unsnappyLoosely(r.spare[:cap(r.spare)], b, o)
	}
	if err != nil {
		return err
	}
	r.BodyBytes = len(b)
	if isJSON {
		return r.DecodeJSON(b, o)
	}
	return r.DecodeProto(b)
}

// ReadGRPCPush is ReadPush for the message of a gRPC call, which is protobuf without a compression of its own. The
// caller has checked the encoding.
func ReadGRPCPush(message io.Reader, h Header, o Options) (*PushRequest, error) {
	r := GetPushRequest()
	if err := r.readGRPCPush(message, h, o); err != nil {
		r.Release()
		return nil, err
	}
	return r, nil
}

func (r *PushRequest) readGRPCPush(message io.Reader, h Header, o Options) error {
	if err := r.read(message, h, o); err != nil {
		return err
	}
	b, err := r.inflate(h.ContentEncoding, o)
	if h.ContentEncoding == "snappy" {
		b, err = unsnappyLoosely(r.spare[:cap(r.spare)], b, o)
	}
	if err != nil {
		return DecompressError{err}
	}
	r.BodyBytes = len(b)
	return r.DecodeProto(b)
}

// pushType returns the content type without its parameters.
func pushType(contentType string) (string, error) {
	if contentType == typeProtobuf || contentType == typeJSON {
		return contentType, nil
	}
	media, _, err := mime.ParseMediaType(contentType)
	if err != nil {
		err = fmt.Errorf("%w in the header Content-Type: it must be %s or %s", err, typeJSON, typeProtobuf)
	}
	return media, err
}

// looksLikeJSON reports whether a body may be a JSON object. Output of snappy and protobuf encoders never begins like
// that.
func looksLikeJSON(b []byte) bool {
	b = bytes.TrimLeft(b, " \t\r\n")
	return len(b) > 0 && b[0] == '{'
}

// pushCoding returns the name of the content encoding for inflate, or an error if it is not supported.
func pushCoding(encoding string, isJSON bool) (string, error) {
	switch coding := codingName(encoding); coding {
	case "", "identity", "gzip", "deflate", "snappy":
		return coding, nil
	case "zstd":
		if isJSON {
			return coding, nil
		}
	}
	return "", fmt.Errorf("Content-Encoding %q not supported", truncate.Short(encoding))
}

// codingName returns the canonical name of a content coding, which is case-insensitive.
func codingName(encoding string) string {
	coding := strings.ToLower(strings.TrimSpace(encoding))
	if coding == "x-gzip" {
		return "gzip"
	}
	return coding
}
