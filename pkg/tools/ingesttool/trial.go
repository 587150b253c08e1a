package ingesttool

import (
	"context"
	"log/slog"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/distributor"
	"logstore/pkg/ingestrules"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/tools/logfile"
)

// trial pushes lines one at a time. It is also the ingester of its distributor, and keeps what the last push did.
type trial struct {
	rules       *ingestrules.Set
	distributor *distributor.Distributor
	labels      string
	metadata    []model.Pair

	// kept is set if the last line has reached the ingester, stored is that line, and stream has its labels.
	kept   bool
	stored []byte
	stream labels.Labels
	// before and after are the effects of the rules before and after the last line.
	before []ingestrules.Effect
	after  []ingestrules.Effect
}

func newTrial(rules *ingestrules.Set, lim limits.Limits, labels string, metadata []model.Pair) (*trial, error) {
	overrides, err := limits.New(lim)
	if err != nil {
		return nil, err
	}
	t := &trial{rules: rules, labels: labels, metadata: metadata, after: rules.AppendEffects(nil)}
	t.distributor, err = distributor.New(distributor.DefaultConfig(), distributor.Deps{
		Limits:     overrides,
		Members:    t,
		Ingester:   t,
		Rules:      func() *ingestrules.Set { return rules },
		Registerer: prometheus.NewRegistry(),
		Log:        slog.New(slog.DiscardHandler),
	})
	return t, err
}

// push pushes a line. Its number stands in for its time, so that equal lines are sampled independently.
func (t *trial) push(ctx context.Context, e logfile.Entry) error {
	entry := wire.PushEntry{Timestamp: int64(e.Line), Line: e.Text, Metadata: slices.Clone(t.metadata)}
	stream := wire.PushStream{Labels: t.labels, Entries: []wire.PushEntry{entry}}
	t.kept = false
	err := t.distributor.Push(ctx, &wire.PushRequest{Streams: []wire.PushStream{stream}})
	t.before, t.after = t.after, t.rules.AppendEffects(t.before[:0])
	return err
}

// Push implements distributor.Ingester.
func (t *trial) Push(_ context.Context, _ string, streams []writeapi.Stream) error {
	t.kept, t.stored = true, append(t.stored[:0], streams[0].Entries[0].Line...)
	t.stream = streams[0].Labels
	return nil
}

// Healthy implements distributor.Members.
func (*trial) Healthy() int { return 1 }
