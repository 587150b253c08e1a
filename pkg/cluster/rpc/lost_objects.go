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

// reportingSource is a source whose losses are sent to the member that asks, so that its answer has the warning.
type reportingSource struct{ logql.Queryable }

// reporting calls read, and puts its losses into the header of the response. It must precede the first message.
func reporting[T any](ctx context.Context, read func(context.Context) (T, error)) (T, error) {
	fetches := &logql.FetchStats{}
	found, err := read(logql.WithFetchStats(ctx, fetches))
	if lost, _ := fetches.Lost(); err == nil && len(lost) > 0 {
		err = grpc.SetHeader(ctx, metadata.MD{headerLost: lost})
	}
	return found, err
}

// Select reports the losses of the source's Select.
func (s reportingSource) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	return reporting(ctx, func(ctx context.Context) ([]logql.Stream, error) { return s.Queryable.Select(ctx, sel) })
}

// LabelNames reports the losses of the source's LabelNames.
func (s reportingSource) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	return reporting(ctx, func(ctx context.Context) ([]string, error) { return s.Queryable.LabelNames(ctx, sel) })
}

// LabelValues reports the losses of the source's LabelValues.
func (s reportingSource) LabelValues(ctx context.Context, name string, sel logql.Selection) ([]string, error) {
	return reporting(ctx, func(ctx context.Context) ([]string, error) {
		return s.Queryable.LabelValues(ctx, name, sel)
	})
}

// Series reports the losses of the source's Series.
func (s reportingSource) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	return reporting(ctx, func(ctx context.Context) ([]labels.Labels, error) { return s.Queryable.Series(ctx, sel) })
}

// takeLost records the losses that the header of a response names. A message must have been received.
func takeLost(ctx context.Context, stream grpc.ClientStream) {
	header, _ := stream.Header() // it has arrived before the message
	for _, what := range header[headerLost] {
		logql.FetchStatsOf(ctx).Lose(what)
	}
}
