package querier

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/membudget"
	"logstore/pkg/logql"
	"logstore/pkg/model"
)

// ErrVolumeDisabled is returned where the limit volume_enabled is false.
var ErrVolumeDisabled = errors.New("not found")

// VolumeRequest is a request for the bytes of logs, by series or by label.
type VolumeRequest struct {
	Matchers []*labels.Matcher
	Interval model.Interval
	// Step divides the interval at its multiples; zero means one step.
	Step int64
	// Limit bounds the elements of the answer: the largest are kept.
	Limit int
	// TargetLabels name the labels to group by; none means those of the matchers.
	TargetLabels []string
	// ByLabel adds up per label name instead of per series.
	ByLabel bool
	// estimated forbids reading chunks from the bucket (EstimateStreams). It needs a Step of zero.
	estimated bool
	// totalsOnly asks for the statistics of all streams, without groups.
	totalsOnly bool
}

// DefaultVolumeLimit is the limit of a request for volumes that names none.
const DefaultVolumeLimit = 100

// VolumeTimestamp returns the timestamp, in milliseconds, of the point that covers an instant: a millisecond before the
// end of the instant's step, or for the last step the end of the range. The arguments are in nanoseconds.
func VolumeTimestamp(instant, step, end int64) int64 {
	if step > 0 {
		if stepEnd := instant - mod(instant, step) + step; stepEnd < end {
			return stepEnd/1e6 - 1
		}
	}
	return end / 1e6
}

// Volume is the size of one series or label.
type Volume struct {
	Labels labels.Labels
	// Bytes are lines and structured metadata, per step.
	Bytes []int64
}

// Total adds up the steps.
func (v *Volume) Total() int64 {
	n := int64(0)
	for _, b := range v.Bytes {
		n += b
	}
	return n
}

// IndexStats counts what a selector matches.
type IndexStats struct {
	Streams int64 `json:"streams"`
	Chunks  int64 `json:"chunks"`
	Bytes   int64 `json:"bytes"`
	Entries int64 `json:"entries"`
}

// kibibytes rounds a stream's size to whole KiB, as Loki's index counts them; smaller sizes stay as they are, lest a
// small stream vanish.
func kibibytes(n int64) int64 {
	if n < 1024 {
		return n
	}
	return (n + 512) / 1024 * 1024
}

// count runs a request that reads the sizes of streams, and begins anew if it fails for a reason that may pass. The
// interval has been checked.
//
// An attempt keeps its sums to itself and returns them only if it succeeds. A request that waits for memory has given
// back its share of the budget, so nothing may keep the sums of its failed attempt alive.
func count[T any](
	ctx context.Context, q *Querier, kind string, v VolumeRequest, attempt func(*request, VolumeRequest) (T, error),
) (result T, err error) {
	ids, err := q.tenantIDs(ctx)
	if err != nil {
		return result, err
	}
	lim := q.strictest(ids)
	err = q.attend(ctx, ids, runningOf(kind, v.Matchers, v.Interval), func(ctx context.Context, run *runningQuery) error {
		ctx = q.withMemory(ctx, ids, [][]*labels.Matcher{v.Matchers}, v.Interval)
		return q.retry(ctx, func() error {
			r := &request{q: q, ctx: ctx, ids: ids, lim: lim, engine: q.engineLimits(ctx, lim), running: run}
			r.query.Start, r.query.End, r.engine.Budget = v.Interval.Start, v.Interval.End, run.begin()
			sums, err := attempt(r, v)
			if err == nil {
				result = sums
			}
			return err
		})
	})
	return result, err
}

// countStreams counts each stream of a share that matches, and passes it to fn, one at a time.
func (r *request) countStreams(
	ctx context.Context, v VolumeRequest, share *logql.Share, fn func(*logql.Stream, *volumeScan) error,
) error {
	ctx, release, err := r.acquire(ctx, v.Interval)
	if err != nil {
		return err
	}
	defer release()
	// Other members keep what may still be asked of them until the context ends.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ctx, endLeases := membudget.Scope(ctx)
	defer endLeases()
	streams, err := r.q.sourceOf(r.ids).Select(ctx, logql.Selection{Matchers: v.Matchers, Interval: v.Interval, Share: share})
	if err != nil {
		return err
	}
	return r.scanVolumes(ctx, v, share.Keep(streams), fn)
}

// IndexStats counts streams, chunks, bytes and entries of a selector.
func (q *Querier) IndexStats(ctx context.Context, matchers []*labels.Matcher, interval model.Interval) (IndexStats, error) {
	from, err := q.cachedRequest(ctx, q.deps.Caches.Stats, "stats", matchersText(matchers))
	if err != nil {
		return IndexStats{}, err
	}
	if err := checkLength(interval, 0, from.lim, q.now()); err != nil {
		return IndexStats{}, err
	}
	from.freshness = from.lim.MaxStatsCacheFreshness
	return cachedRequestOf(ctx, from, interval, func(ctx context.Context, span model.Interval) (IndexStats, error) {
		return q.indexStats(ctx, matchers, span)
	})
}

func (q *Querier) indexStats(ctx context.Context, matchers []*labels.Matcher, interval model.Interval) (IndexStats, error) {
	v := VolumeRequest{Matchers: matchers, Interval: interval, totalsOnly: true}
	sums, err := count(ctx, q, "stats", v, (*request).tally)
	if err != nil {
		return IndexStats{}, err
	}
	return sums.totals, nil
}

// Volume returns sizes, the largest first.
func (q *Querier) Volume(ctx context.Context, r VolumeRequest) ([]Volume, error) {
	ids, err := q.tenantIDs(ctx)
	if err != nil {
		return nil, err
	}
	lim := q.limitsOf(ctx, ids, 0)
	if !lim.VolumeEnabled {
		return nil, ErrVolumeDisabled
	}
	if err := checkLength(r.Interval, 0, lim, q.now()); err != nil {
		return nil, err
	}
	if err := checkPoints(r.Interval, r.Step); err != nil {
		return nil, err
	}
	r.Limit = smaller(r.Limit, lim.VolumeMaxSeries)
	from, err := q.cachedRequest(ctx, q.deps.Caches.Volume, "volume", matchersText(r.Matchers), number(r.Step), number(int64(r.Limit)),
		strings.Join(r.TargetLabels, "\x00"), strconv.FormatBool(r.ByLabel))
	if err != nil {
		return nil, err
	}
	from.freshness = lim.MaxCacheFreshnessPerQuery
	return cachedRequestOf(ctx, from, r.Interval, func(ctx context.Context, span model.Interval) ([]Volume, error) {
		r.Interval = span
		return q.volume(ctx, r)
	})
}

// volume returns sizes without a cache.
func (q *Querier) volume(ctx context.Context, r VolumeRequest) ([]Volume, error) {
	sums, err := count(ctx, q, "volume", r, (*request).tally)
	if err != nil {
		return nil, err
	}
	out := make([]Volume, 0, len(sums.groups))
	for _, v := range sums.groups {
		out = append(out, *v)
	}
	slices.SortFunc(out, func(a, b Volume) int {
		return cmp.Or(cmp.Compare(b.Total(), a.Total()), labels.Compare(a.Labels, b.Labels))
	})
	if r.Limit > 0 && len(out) > r.Limit {
		out = out[:r.Limit]
	}
	return out, nil
}

// grouping selects the labels under which streams are counted.
type grouping struct {
	// names are the labels to group by, none: all.
	names map[string]bool
	// wanted are those of them that a stream must have: the targets that the selector says nothing about. One that it
	// names may be missing, as far as its matcher takes that.
	wanted []string
	// byLabel counts a stream once for each label, without the values.
	byLabel bool

	// builder and series are the memory of the last key by series.
	builder labels.ScratchBuilder
	series  [1]labels.Labels
}

// groupingOf groups by the targets, or by series without targets by the labels that the selector names.
func groupingOf(r VolumeRequest) grouping {
	g := grouping{names: map[string]bool{}, byLabel: r.ByLabel}
	matched := map[string]bool{}
	for _, m := range r.Matchers {
		matched[m.Name] = true
	}
	for _, name := range r.TargetLabels {
		g.names[name] = true
		if !matched[name] {
			g.wanted = append(g.wanted, name)
		}
	}
	if len(g.names) == 0 && !r.ByLabel {
		g.names = matched
	}
	return g
}

// keys returns the label sets under which a stream is counted. They are valid until the next call.
func (g *grouping) keys(lbs labels.Labels) []labels.Labels {
	for _, name := range g.wanted {
		if !lbs.Has(name) {
			return nil
		}
	}
	if !g.byLabel && len(g.names) == 0 {
		return []labels.Labels{lbs}
	}
	var keys []labels.Labels
	g.builder.Reset()
	lbs.Range(func(l labels.Label) {
		switch {
		case len(g.names) > 0 && !g.names[l.Name]:
		case g.byLabel:
			keys = append(keys, labels.FromStrings(l.Name, ""))
		default:
			g.builder.Add(l.Name, l.Value)
		}
	})
	if g.byLabel {
		return keys
	}
	g.builder.Overwrite(&g.series[0])
	return g.series[:]
}
