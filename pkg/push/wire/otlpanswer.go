package wire

import (
	"encoding/binary"
	"encoding/json"
	"mime"
	"strconv"
	"strings"
)

// This file encodes the answers to OTLP requests, each in the encoding of its request.

const (
	typeJSON     = "application/json"
	typeProtobuf = "application/x-protobuf"
	// typeForm is the content type that curl -d sends for any body.
	typeForm = "application/x-www-form-urlencoded"
)

// mediaType returns a content type without its parameters, in lower case. Parameters that cannot be read do not matter.
func mediaType(contentType string) string {
	media, _, err := mime.ParseMediaType(contentType)
	if err != nil {
		media, _, _ = strings.Cut(contentType, ";")
		media = strings.ToLower(strings.TrimSpace(media))
	}
	return media
}

// OTLPIsJSON reports whether a request of that content type is in JSON. A form counts as JSON, since no exporter sends
// one and users try JSON with curl.
func OTLPIsJSON(contentType string) bool {
	media := mediaType(contentType)
	return media == typeJSON || media == typeForm
}

// OTLPAnswerType returns the content type of the answer to a request.
func OTLPAnswerType(isJSON bool) string {
	if isJSON {
		return typeJSON
	}
	return typeProtobuf
}

// AppendSuccess appends an empty ExportLogsServiceResponse: everything is stored. In protobuf that has no bytes.
func AppendSuccess(dst []byte, isJSON bool) []byte {
	if isJSON {
		return append(dst, "{}"...)
	}
	return dst
}

// AppendPartialSuccess appends an ExportLogsServiceResponse with the number of refused records and the reason.
func AppendPartialSuccess(dst []byte, isJSON bool, rejected int, message string) []byte {
	if isJSON {
		// By protobuf's JSON mapping a number of 64 bits is a string.
		type partial struct {
			Rejected string `json:"rejectedLogRecords"`
			Message  string `json:"errorMessage"`
		}
		return appendAnswer(dst, struct {
			Partial partial `json:"partialSuccess"`
		}{partial{strconv.Itoa(rejected), message}})
	}
	var partial []byte
	if rejected > 0 {
		partial = binary.AppendUvarint(append(partial, otlpTag1Varint), uint64(rejected))
	}
	partial = appendBytes(partial, otlpTag2Bytes, strings.ToValidUTF8(message, "\ufffd"))
	return appendBytes(dst, otlpTag1Bytes, str(partial))
}

// AppendStatus appends a google.rpc.Status with a message: the body of an error response to OTLP in protobuf. Its code
// is omitted, as OTLP allows: the HTTP status is sufficient.
func AppendStatus(dst []byte, message string) []byte {
	return appendBytes(dst, otlpTag2Bytes, strings.ToValidUTF8(message, "\ufffd"))
}

// AppendStatusJSON appends the same in JSON.
func AppendStatusJSON(dst []byte, message string) []byte {
	return appendAnswer(dst, struct {
		Message string `json:"message"`
	}{message})
}

func appendAnswer(dst []byte, v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic("BUG: an answer to OTLP has no JSON: " + err.Error())
	}
	return append(dst, b...)
}
