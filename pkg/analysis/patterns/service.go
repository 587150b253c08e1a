package patterns

import (
	"cmp"
	"context"
	"log/slog"
	"strings"
	"time"

	"logstore/pkg/format/logline"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

// levelLabel is the metadata that holds a line's level.
const levelLabel = "detected_level"

// Deps has the dependencies of a Service.
type Deps struct {
	// Observe subscribes fn to all pushes until cancel is called.
	Observe func(fn func(tenant string, streams []writeapi.Stream)) (cancel func())
	// Owns reports whether this member is the one of a stream's replicas that counts its lines, so that each line is
	// counted once.
	Owns func(tenant string, hash uint64) bool
	// Counts reports whether Aggregates are enabled for a tenant, and Push writes them.
	Counts func(tenant string) bool
	Push   func(context.Context, *wire.PushRequest) error
	// Detector finds the levels of a tenant's lines that are stored without one. It and its result may be nil.
	Detector func(tenant string) *logline.Detector
	Logger   *slog.Logger
}

// Service counts the pushed lines of the streams that this member owns.
type Service struct {
	cfg    Config
	deps   Deps
	counts *Aggregates
}

// NewService returns the Service of this process.
func NewService(cfg Config, deps Deps) (*Service, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	return &Service{cfg: cfg, deps: deps, counts: NewAggregates(int64(cfg.SamplePeriod))}, nil
}

// Run counts what is pushed until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	end := s.deps.Observe(s.count)
	tick := time.NewTicker(s.cfg.PushPeriod)
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			end()
			s.pushCounts(context.WithoutCancel(ctx))
			return nil
		case <-tick.C:
			s.pushCounts(ctx)
		case <-s.counts.halfFull:
			s.pushCounts(ctx)
		}
	}
}

// count adds the lines of a push to the Aggregates, whose own streams are never counted.
func (s *Service) count(id string, streams []writeapi.Stream) {
	if !s.deps.Counts(id) {
		return
	}
	var detector *logline.Detector
	if s.deps.Detector != nil {
		detector = s.deps.Detector(id)
	}

	for i := range streams {
		stream := &streams[i]
		if !s.deps.Owns(id, stream.Hash) || stream.Labels.Has(model.AggregatedMetricLabel) {
			continue
		}
		name, whole := writeapi.TextWithoutShard(stream.Text), writeapi.WithoutShard(stream.Labels)
		for j := range stream.Entries {
			e := &stream.Entries[j]
			level := levelOf(e.Metadata)
			if level == "" && detector != nil {
				level = cmp.Or(strings.Clone(detector.OfStream(whole)), detector.OfLine(e.Line).String())
			}
			s.counts.Count(id, name, whole, Line{Timestamp: e.Timestamp, Text: e.Line, Level: level})
		}
	}
}

// levelOf copies the level, since metadata belongs to the request.
func levelOf(pairs []model.Pair) string {
	for _, p := range pairs {
		if p.Name == levelLabel {
			return string([]byte(p.Value))
		}
	}
	return ""
}

// pushCounts pushes the counts since the last call.
func (s *Service) pushCounts(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.PushTimeout)
	defer cancel()
	if n := s.counts.uncounted.Swap(0); n > 0 {
		s.deps.Logger.Warn("metric aggregations are incomplete, their memory limit was reached", "lines", n)
	}
	requests := map[string]*wire.PushRequest{}
	for _, l := range s.counts.Take(time.Now().UnixNano()) {
		r := requests[l.Tenant]
		if r == nil {
			r = &wire.PushRequest{}
			requests[l.Tenant] = r
		}
		entries := []wire.PushEntry{{Timestamp: l.Timestamp, Line: l.Line}}
		r.Streams = append(r.Streams, wire.PushStream{Labels: l.Labels.String(), Entries: entries})
	}
	for id, r := range requests {
		if err := s.deps.Push(tenant.Inject(ctx, id), r); err != nil {
			s.deps.Logger.Warn("cannot push metric aggregations", "org_id", id, "err", err)
		}
	}
}
