package rpc

import (
	"context"

	"google.golang.org/grpc"
)

// Header has the values that a handler has sent before its first message, by their keys.
type Header map[string][]string

// SetHeader adds values to the header of the response to the call of ctx. It must precede the first message. A key is
// in lower case, and ends in "-bin" if its values may be any bytes.
func SetHeader(ctx context.Context, key string, values ...string) error {
	return grpc.SetHeader(ctx, map[string][]string{key: values})
}

// headerOf returns the header of a response. A message must have been received, or the call waits for one.
func headerOf(stream grpc.ClientStream) Header {
	header, _ := stream.Header() // It has arrived before the message.
	return Header(header)
}
