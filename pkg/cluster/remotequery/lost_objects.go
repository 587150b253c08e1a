package remotequery

import (
	"context"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/cluster/rpc"
	"logstore/pkg/logql"
)

// headerLost is the key of the response header that names what a member could not read for a query of another member,
// such as a local index file. Earlier releases ignore it.
const headerLost = "logstore-lost-bin"

// headerUploaded is the key of the response header of a member that is stopping, and has uploaded and removed its index
// files. The member that asks may not have been told of them, and has to list the index again.
const headerUploaded = "logstore-uploaded"

// reportingSource is a source whose losses are sent to the member that asks, so that its answer has the warning.
type reportingSource struct {
	logs logql.Queryable
	// uploaded and handedOver are the functions of Source, and may be nil.
	uploaded   func() bool
	handedOver func() error
}

// reporting calls read, and puts its losses into the header of the response. It must precede the first message.
func reporting[T any](ctx context.Context, s reportingSource, read func(context.Context) (T, error)) (T, error) {
	fetches := &logql.FetchStats{}
	found, err := read(logql.WithFetchStats(ctx, fetches))
	if lost, _ := fetches.Lost(); err == nil && len(lost) > 0 {
		err = rpc.SetHeader(ctx, headerLost, lost...)
	}
	if err == nil && s.uploaded != nil && s.uploaded() {
		err = rpc.SetHeader(ctx, headerUploaded, "1")
	}
	if err == nil && s.handedOver != nil {
		err = s.handedOver()
	}
	return found, err
}

// Select reports the losses of the source's Select.
func (s reportingSource) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	return reporting(ctx, s, func(ctx context.Context) ([]logql.Stream, error) { return s.logs.Select(ctx, sel) })
}

// LabelNames reports the losses of the source's LabelNames.
func (s reportingSource) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	return reporting(ctx, s, func(ctx context.Context) ([]string, error) { return s.logs.LabelNames(ctx, sel) })
}

// LabelValues reports the losses of the source's LabelValues.
func (s reportingSource) LabelValues(ctx context.Context, name string, sel logql.Selection) ([]string, error) {
	return reporting(ctx, s, func(ctx context.Context) ([]string, error) {
		return s.logs.LabelValues(ctx, name, sel)
	})
}

// Series reports the losses of the source's Series.
func (s reportingSource) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	return reporting(ctx, s, func(ctx context.Context) ([]labels.Labels, error) { return s.logs.Series(ctx, sel) })
}

// takeHeader acts on the header of a response.
func (q *Querier) takeHeader(ctx context.Context, header rpc.Header) {
	if len(header[headerUploaded]) > 0 && q.deps.OnUploaded != nil {
		q.deps.OnUploaded()
	}
	for _, what := range header[headerLost] {
		logql.FetchStatsOf(ctx).Lose(what)
	}
}
