package syslog

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"logstore/internal/backoff"
	"logstore/pkg/distributor"
	"logstore/pkg/limits"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/discards"
	"logstore/pkg/push/wire"
)

const (
	maxBatchSize = 512 << 10
	// readyPoll is how often the server asks whether the store has started.
	readyPoll = 50 * time.Millisecond
	// minRetryPause is the pause before a retry if the distributor names none.
	minRetryPause = time.Second
)

// deliver pushes the frames of the queue until the queue is closed and empty. After ctx has ended, it only counts them.
func (s *Server) deliver(ctx context.Context) {
	ctx = tenant.Inject(ctx, s.cfg.Tenant)
	c := newConverter(&s.cfg, s.metrics, s.warnings)
	for {
		batch := s.queue.take(batchSize(s.limits()))
		if batch == nil {
			return
		}
		for s.deps.Ready() != nil && ctx.Err() == nil {
			_ = backoff.Sleep(ctx, readyPoll) // The loop looks at ctx.
		}
		if !s.push(ctx, c.streams(batch, s.limits())) {
			s.lostAtShutdown.Add(int64(len(batch)))
		}
		for i := range batch {
			if !batch[i].datagram {
				s.unpushed.Add(-1)
			}
		}
	}
}

// batchSize keeps a batch below the bursts of the rate limits. A larger push would pass only after a long pause.
func batchSize(lim *limits.Limits) int {
	size := maxBatchSize
	if lim.IngestionRateMB > 0 {
		size = min(size, int(lim.IngestionBurstSizeMB*(1<<20))/2)
	}
	if lim.PerStreamRateLimit > 0 {
		size = min(size, max(lim.PerStreamRateLimit, lim.PerStreamRateLimitBurst)/2)
	}
	return size
}

// push retries until each entry is stored or refused for good. It returns false if ctx has ended before.
func (s *Server) push(ctx context.Context, streams []wire.PushStream) bool {
	for ctx.Err() == nil {
		err := s.deps.Distributor.Push(ctx, newRequest(streams))
		if err == nil {
			return true
		}
		pause := minRetryPause
		if refused, ok := errors.AsType[*distributor.PushError](err); ok {
			if isFinal(refused) && ctx.Err() == nil {
				s.metrics.rejected.Add(float64(refused.Refused))
				if refused.Status == http.StatusTooManyRequests { // The distributor expects a retry.
					s.countNotRetried(refused)
				}
				s.warnings.warn("syslog messages rejected", "messages", refused.Refused, "err", err)
				return true
			}
			pause = max(pause, refused.RetryAfter)
		}
		s.metrics.retries.Inc()
		s.warnings.warn("cannot push syslog messages, retrying", "err", err)
		_ = backoff.Sleep(ctx, pause) // The loop looks at ctx.
	}
	return false
}

// countNotRetried counts the messages that are lost although the distributor has counted them as retried.
func (s *Server) countNotRetried(e *distributor.PushError) {
	if len(e.OverStreamLimit) == 0 { // The tenant is blocked with the status 429.
		s.countLost(discards.SyslogStreamLimit, discards.Sender{}, e.Refused)
	}
	for _, r := range e.OverStreamLimit {
		s.countLost(discards.SyslogStreamLimit, discards.Sender{Stream: r.Labels}, r.Entries)
	}
}

// isFinal reports whether a retry is of no use. The limit of active streams answers 429 as the rate limits do, but may
// hold for hours. All senders share the queue, so waiting for it would also stop the streams that exist.
func isFinal(e *distributor.PushError) bool {
	if e.Status == http.StatusTooManyRequests {
		return !strings.Contains(e.Text, "rate limit exceeded")
	}
	return e.Status < http.StatusInternalServerError
}

// newRequest copies streams, because the distributor modifies a request and a retry needs the original.
func newRequest(streams []wire.PushStream) *wire.PushRequest {
	req := &wire.PushRequest{Streams: slices.Clone(streams)}
	for i := range req.Streams {
		entries := slices.Clone(streams[i].Entries)
		for j := range entries {
			e := &entries[j]
			e.Line, e.Metadata = slices.Clone(e.Line), slices.Clone(e.Metadata)
		}
		req.Streams[i].Entries = entries
	}
	return req
}
