package querier

import (
	"context"
	"encoding/binary"
	"fmt"
	"sync"

	"github.com/prometheus/prometheus/model/labels"
	"golang.org/x/sync/errgroup"

	"logstore/internal/decbuf"
	"logstore/internal/membudget"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/cluster/remotequery"
	"logstore/pkg/logql"
)

// tally has the sizes of some streams. The tallies of shares add up, because each stream is in one share.
type tally struct {
	totals IndexStats
	// groups are the volumes by their labels.
	groups map[labels.Labels]*Volume
}

func newTally() *tally { return &tally{groups: map[labels.Labels]*Volume{}} }

// group returns the volume of a label set, which it adds if it is new.
func (t *tally) group(key labels.Labels, steps int, memory *membudget.Account) (*Volume, error) {
	if sum := t.groups[key]; sum != nil {
		return sum, nil
	}
	if err := memory.Take(int64(key.ByteSize()) + int64(8*steps+128)); err != nil {
		return nil, err
	}
	sum := &Volume{Labels: key.Copy(), Bytes: make([]int64, steps)}
	t.groups[sum.Labels] = sum
	return sum, nil
}

// addStream adds a stream to the totals, and to the groups with the given keys.
func (t *tally) addStream(s *volumeScan, keys []labels.Labels) error {
	t.totals.Streams++
	t.totals.Chunks += s.opened + s.sized
	t.totals.Entries += s.entries
	t.totals.Bytes += kibibytes(s.bytes[0])
	for _, key := range keys {
		sum, err := t.group(key, len(s.bytes), s.limits.Memory)
		if err != nil {
			return err
		}
		for i, n := range s.bytes {
			sum.Bytes[i] += kibibytes(n)
		}
	}
	return nil
}

// merge adds the tally of another share with the same steps, and takes over its groups.
func (t *tally) merge(other *tally) {
	t.totals.Streams += other.totals.Streams
	t.totals.Chunks += other.totals.Chunks
	t.totals.Entries += other.totals.Entries
	t.totals.Bytes += other.totals.Bytes
	for key, v := range other.groups {
		sum := t.groups[key]
		if sum == nil {
			t.groups[key] = v
			continue
		}
		for i, n := range v.Bytes {
			sum.Bytes[i] += n
		}
	}
}

// tally counts the streams of a request. Members that hold unflushed lines count their shares, and send the sums.
func (r *request) tally(v VolumeRequest) (*tally, error) {
	r.spread = r.newSpread()
	held := r.sharesOfSelectors(r.ctx, [][]*labels.Matcher{v.Matchers}, v.Interval)
	if held == nil {
		return r.tallyLocal(r.ctx, v, nil)
	}
	var mu sync.Mutex
	total := newTally()
	eg, ctx := errgroup.WithContext(r.ctx)
	for holder, share := range held {
		eg.Go(func() error {
			take := func() (string, error) { return r.spread.workers.TakeHolder(ctx, holder) }
			part, err := onWorker(ctx, r, take,
				func() (*tally, error) { return r.tallyLocal(ctx, v, share) },
				func(member string) (*tally, error) { return r.tallyRemote(ctx, member, v, share) })
			if err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			total.merge(part)
			return nil
		})
	}
	return total, eg.Wait()
}

func (r *request) tallyLocal(ctx context.Context, v VolumeRequest, share *logql.Share) (*tally, error) {
	sums, grouping := newTally(), groupingOf(v)
	return sums, r.countStreams(ctx, v, share, func(s *logql.Stream, t *volumeScan) error {
		switch {
		case t.empty():
			return nil
		case v.totalsOnly:
			return sums.addStream(t, nil)
		}
		return sums.addStream(t, grouping.keys(s.Labels))
	})
}

// tallyRemote has a member count a share, and reports the member's verdict as if the share had been read here.
func (r *request) tallyRemote(ctx context.Context, member string, v VolumeRequest, share *logql.Share) (*tally, error) {
	a, err := r.call(ctx, member, &subquery{volume: &v, volumeShare: share, limits: r.engine})
	if err != nil {
		return nil, err
	}
	sums, err := decodeTally(a.tally, stepsOf(v.Interval, v.Step), r.engine.Memory)
	if err != nil {
		return nil, err
	}
	PassOn(ctx, a.result.Warnings)
	if fetches := logql.FetchStatsOf(ctx); a.incomplete && fetches != nil {
		fetches.Missing.Add(1)
	}
	return sums, nil
}

// serveTally counts a share for another member.
func (r *request) serveTally(v VolumeRequest, share *logql.Share) (a answer, err error) {
	fetches := &logql.FetchStats{Of: &r.id}
	sums, err := r.tallyLocal(logql.WithFetchStats(r.ctx, fetches), v, share)
	verdict := completeness.Of(fetches)
	r.incomplete, r.stats.BytesProcessed = !verdict.Cacheable, r.engine.Budget.BytesRead()
	a.result.Warnings = verdict.Warnings
	if err == nil {
		a.tally = appendTally(nil, sums)
	}
	return a, err
}

func appendVolumeRequest(b []byte, v *VolumeRequest) []byte {
	b = remotequery.AppendMatchers(b, v.Matchers)
	b = binary.AppendVarint(binary.AppendVarint(b, v.Interval.Start), v.Interval.End)
	b = appendFlags(binary.AppendVarint(b, v.Step), v.ByLabel, v.totalsOnly)
	b = binary.AppendUvarint(b, uint64(len(v.TargetLabels)))
	for _, name := range v.TargetLabels {
		b = decbuf.AppendString(b, name)
	}
	return b
}

// volumeRequest is the inverse of appendVolumeRequest.
func (d *decoder) volumeRequest() *VolumeRequest {
	v := &VolumeRequest{Matchers: remotequery.ReadMatchers(&d.Buf)}
	v.Interval.Start, v.Interval.End, v.Step = d.Varint(), d.Varint(), d.Varint()
	v.ByLabel, v.totalsOnly = d.flag(), d.flag()
	for range d.Count(1) {
		v.TargetLabels = append(v.TargetLabels, d.Text())
	}
	if length := v.Interval.End - v.Interval.Start; length < 0 || v.Step < 0 || checkPoints(v.Interval, v.Step) != nil {
		d.Fail("invalid steps in a volume query")
	}
	return v
}

func appendTally(b []byte, t *tally) []byte {
	for _, n := range []int64{t.totals.Streams, t.totals.Chunks, t.totals.Entries, t.totals.Bytes} {
		b = binary.AppendVarint(b, n)
	}
	b = binary.AppendUvarint(b, uint64(len(t.groups)))
	for _, v := range t.groups {
		b = appendLabels(b, v.Labels)
		for _, n := range v.Bytes {
			b = binary.AppendVarint(b, n)
		}
	}
	return b
}

// decodeTally is the inverse of appendTally, for groups of so many steps.
func decodeTally(b []byte, steps int, memory *membudget.Account) (*tally, error) {
	d, t := decoderOf(b), newTally()
	t.totals.Streams, t.totals.Chunks, t.totals.Entries, t.totals.Bytes = d.Varint(), d.Varint(), d.Varint(), d.Varint()
	for range d.Count(1 + steps) {
		v, err := t.group(d.labels(), steps, memory)
		if err != nil {
			return nil, fmt.Errorf("not enough memory for the log volume results from a member: %w", err)
		}
		for i := range v.Bytes {
			v.Bytes[i] = d.Varint()
		}
	}
	return t, d.End(errAnswer)
}
