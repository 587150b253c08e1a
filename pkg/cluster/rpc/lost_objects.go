package rpc

import (
	"context"

	"github.com/prometheus/prometheus/model/labels"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"logstore/pkg/logql"
)

// headerLost is the key of the response header that names what a member could not read for a query of another member,
// such as a local index file. Earlier releases ignore it.
const headerLost = "logstore-lost-bin"

// headerUploaded is the key of the response header of a member that is stopping, and has uploaded and removed its index
// files. The member that asks may not have been told of them, and has to list the index again.
const headerUploaded = "logstore-uploaded"

// UploadingSource is a source for HandleSource that gives up its index files when the member stops.
type UploadingSource struct {
	logql.Queryable
	// Uploaded reports whether the source may have stopped returning the chunks of uploaded index files.
	Uploaded func() bool
	// HandedOver returns an error once the source may have given lines to other members; nil: it never does. Reads then
	// fail, because the member that asks may have read the receiver before the lines arrived there.
	HandedOver func() error
	// Enter returns the context in which a search takes turns with the queries of this member; nil: it takes no turns.
	Enter func(context.Context) context.Context
}

// reportingSource is a source whose losses are sent to the member that asks, so that its answer has the warning.
type reportingSource struct{ logql.Queryable }

// reporting calls read, and puts its losses into the header of the response. It must precede the first message.
func reporting[T any](ctx context.Context, s reportingSource, read func(context.Context) (T, error)) (T, error) {
	fetches := &logql.FetchStats{}
	found, err := read(logql.WithFetchStats(ctx, fetches))
	if lost, _ := fetches.Lost(); err == nil && len(lost) > 0 {
		err = grpc.SetHeader(ctx, metadata.MD{headerLost: lost})
	}
	if src, ok := s.Queryable.(UploadingSource); ok && err == nil && src.Uploaded() {
		err = grpc.SetHeader(ctx, metadata.Pairs(headerUploaded, "1"))
	}
	if src, ok := s.Queryable.(UploadingSource); ok && err == nil && src.HandedOver != nil {
		err = src.HandedOver()
	}
	return found, err
}

// Select reports the losses of the source's Select.
func (s reportingSource) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	return reporting(ctx, s, func(ctx context.Context) ([]logql.Stream, error) { return s.Queryable.Select(ctx, sel) })
}

// LabelNames reports the losses of the source's LabelNames.
func (s reportingSource) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	return reporting(ctx, s, func(ctx context.Context) ([]string, error) { return s.Queryable.LabelNames(ctx, sel) })
}

// LabelValues reports the losses of the source's LabelValues.
func (s reportingSource) LabelValues(ctx context.Context, name string, sel logql.Selection) ([]string, error) {
	return reporting(ctx, s, func(ctx context.Context) ([]string, error) {
		return s.Queryable.LabelValues(ctx, name, sel)
	})
}

// Series reports the losses of the source's Series.
func (s reportingSource) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	return reporting(ctx, s, func(ctx context.Context) ([]labels.Labels, error) { return s.Queryable.Series(ctx, sel) })
}

// takeHeader acts on the header of a response. A message must have been received.
func (p *Pool) takeHeader(ctx context.Context, stream grpc.ClientStream) {
	header, _ := stream.Header() // it has arrived before the message
	if len(header[headerUploaded]) > 0 && p.back != nil {
		p.back()
	}
	for _, what := range header[headerLost] {
		logql.FetchStatsOf(ctx).Lose(what)
	}
}
