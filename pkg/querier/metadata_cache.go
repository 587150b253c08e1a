package querier

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"golang.org/x/sync/errgroup"

	"logstore/pkg/cache"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/querier/fanout"
)

const day = 24 * hour

// cachedRequest is a request whose answer may be in a cache: labels, series, sizes.
type cachedRequest struct {
	q    *Querier
	ids  []string
	lim  *limits.Limits
	from cache.Cache
	// freshness is how old data must be for their answer to be kept.
	freshness time.Duration
	// what identifies the request except for its interval.
	what []string
}

// cachedRequest prepares the use of a cache of labels, series, statistics or volumes.
func (q *Querier) cachedRequest(ctx context.Context, c cache.Cache, what ...string) (cachedRequest, error) {
	ids, err := q.tenantIDs(ctx)
	if err != nil {
		return cachedRequest{}, err
	}
	lim := q.strictest(ids)
	return cachedRequest{q: q, ids: ids, lim: lim, from: c, freshness: lim.MaxMetadataCacheFreshness, what: what}, nil
}

// cachedRequestOf answers from the cache if the answer holds, and by ask if not. Indexes know streams by the day, so an answer
// holds as long as nothing is written on its days.
func cachedRequestOf[T any](ctx context.Context, r cachedRequest, span model.Interval, ask func(context.Context, model.Interval) (T, error)) (T, error) {
	r.q.surveyFirst(ctx, r.ids)
	first, last := model.FloorDiv(span.Start, day)*day, (model.FloorDiv(span.End-1, day)+1)*day-1
	if last > r.q.now().Add(-r.freshness).UnixNano() { // Nothing so fresh is cached, so the members need not be asked.
		answer, _, err := askWarned(ctx, span, ask)
		return answer, err
	}
	ctx = r.q.deps.Surveys.Begin(ctx, model.Interval{})
	req := &request{q: r.q, ctx: ctx, ids: r.ids, lim: r.lim}
	k := req.openResultsCache(r.from, model.Interval{Start: first, End: last + 1}, r.freshness, append(slices.Clip(r.what), number(span.Start), number(span.End))...)
	if k == nil || last > k.newest || first < k.oldest {
		answer, _, err := askWarned(ctx, span, ask)
		return answer, err
	}
	key := k.keyOf(0)
	if v := r.from.Get(ctx, key)[0]; len(v) > 16 {
		local, shared := binary.LittleEndian.Uint64(v), binary.LittleEndian.Uint64(v[8:])
		found := [][]extent{{{first: first, last: last, local: local, shared: shared}}}
		var answer T
		if k.validate(ctx, found); len(found[0]) > 0 && json.Unmarshal(v[16:], &answer) == nil {
			return answer, nil
		}
	}
	k.prepare(ctx, first, last)
	answer, whole, err := askWarned(ctx, span, ask)
	if err == nil && whole {
		value, err := json.Marshal(answer)
		if err != nil {
			return answer, fmt.Errorf("cannot encode an answer for the cache: %w", err)
		}
		k.prepare(ctx, first, last)
		e := k.newExtent(first, last, nil)
		versions := binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, e.local), e.shared)
		r.from.Put(key, append(versions, value...))
	}
	return answer, err
}

// surveyFirst makes a survey if the process has made none for a lookup yet. The first answer of each member outdates all
// listings of the bucket, so a lookup before it would have to list them again.
func (q *Querier) surveyFirst(ctx context.Context, ids []string) {
	if !q.surveyed.Swap(true) {
		fanout.Survey(q.deps.Surveys.Begin(ctx, model.Interval{}), ids[:min(1, len(ids))])
	}
}

// askWarned calls ask, adds its warnings to the context, and reports whether the answer may be cached.
func askWarned[T any](ctx context.Context, span model.Interval, ask func(context.Context, model.Interval) (T, error)) (answer T, whole bool, err error) {
	fetches := &logql.FetchStats{}
	answer, err = ask(logql.WithFetchStats(ctx, fetches), span)
	verdict := completeness.Of(fetches)
	if err == nil {
		PassOn(ctx, verdict.Warnings)
		err = completeness.Refusal(ctx)
	}
	return answer, verdict.Cacheable, err
}

// maxChunks bounds the parts that a request for labels or series is asked in.
const maxChunks = 64

// cachedRequestParts asks for parts of the interval, so that those of the past are answered from the cache; join puts the
// answers together.
func cachedRequestParts[T any](ctx context.Context, r cachedRequest, span model.Interval, ask func(context.Context, model.Interval) (T, error), join func([]T) T) (T, error) {
	if !cache.Enabled(r.from) {
		return cachedRequestOf(ctx, r, span, ask)
	}
	newest := model.FloorDiv(r.q.now().Add(-r.freshness).UnixNano(), day) * day
	parts, ok := r.metadataSplits(span)
	if !ok {
		return cachedRequestOf(ctx, r, span, ask)
	}
	ctx = r.q.deps.Surveys.Begin(ctx, model.Covering(span.Start, span.End-1, time.Duration(day)))
	// What is fresh is asked for at once, and so is a rest that only the rounding of the request's end made.
	if i := slices.IndexFunc(parts, func(s timeSplit) bool {
		fresh := s.from >= newest && s.from > span.Start
		return fresh || span.End-s.to < int64(time.Second)
	}); i >= 0 {
		parts = parts[:i+1]
		parts[i].to = span.End
	}
	if len(parts) == 1 {
		return cachedRequestOf(ctx, r, span, ask)
	}

	// The parts wait for the bucket together. They share one survey, which the first of them would make anyway.
	if r.q.deps.Changes != nil && parts[0].to <= newest {
		for _, id := range r.ids {
			_, _ = r.q.deps.Changes(ctx, id, model.Covering(span.Start, span.End-1, time.Duration(day)))
		}
	}
	answers := make([]T, len(parts))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxChunks)
	for i, s := range parts {
		group.Go(func() (err error) {
			answers[i], err = cachedRequestOf(ctx, r, model.Interval{Start: s.from, End: s.to}, ask)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		var none T
		return none, err
	}
	return join(answers), nil
}

// metadataSplits cuts the interval of a request for labels or series: what lies in the recent window by the interval
// for that, and all before by the other one. ok is false if it is not to be cut, or would be in too many parts.
func (r *cachedRequest) metadataSplits(span model.Interval) (parts []timeSplit, ok bool) {
	length, recent := int64(r.lim.SplitMetadataQueriesByInterval), int64(r.lim.SplitRecentMetadataQueriesByInterval)
	old, young := span, model.Interval{Start: span.End, End: span.End}
	if window := int64(r.lim.RecentMetadataQueryWindow); window > 0 && recent > 0 {
		at := model.FloorDiv(r.q.now().UnixNano()-window, recent) * recent
		at = min(max(at, span.Start), span.End)
		old.End, young.Start = at, at
	}
	for _, part := range []struct {
		span   model.Interval
		length int64
	}{{old, length}, {young, recent}} {
		switch {
		case part.span.Empty():
		case part.length <= 0 || (part.span.End-part.span.Start)/part.length >= maxChunks:
			return nil, false
		default:
			parts = append(parts, splitInterval(part.span, part.length, model.Forward)...)
		}
	}
	return parts, len(parts) > 0
}

// matchersText is equal for equal selectors.
func matchersText(matchers []*labels.Matcher) string {
	var b strings.Builder
	for _, m := range matchers {
		b.WriteString(m.String())
		b.WriteByte(0)
	}
	return b.String()
}
