package fanout

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/cache/dataversion"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/ring"
	"logstore/pkg/shipper"
)

// oneDayIndex is an index whose only day has a version.
type oneDayIndex struct {
	Index
	version uint64
	lineage uint64
}

func (x *oneDayIndex) Lineage(int64) uint64 { return x.lineage }

func (*oneDayIndex) Observe(shipper.Position) bool                                     { return false }
func (*oneDayIndex) CatchUp(context.Context, string, model.Interval, map[int64]uint64) {}

func (x *oneDayIndex) Versions(context.Context, string, model.Interval) map[int64]uint64 {
	return map[int64]uint64{0: x.version}
}

var (
	heldHour = model.Interval{Start: 0, End: int64(time.Hour)}
	nextHour = model.Interval{Start: int64(time.Hour), End: int64(2 * time.Hour)}
)

// surveyed returns the context of a part on another member, after a survey in which the member a held the first hour.
func surveyed(t *testing.T, index Index, scope completeness.Scope) context.Context {
	alone := func([]ring.Member) []ring.Member { return []ring.Member{{Self: true}} }
	w := &DataVersions{Index: index, Ledger: ledgerOf(alone)}
	ctx := tenant.Inject(t.Context(), "t")
	request := w.Begin(ctx, model.Interval{})
	inquiryOf(request).surveys["t"] = &survey{
		scope:    scope,
		holdings: map[string]holding{"a": {held: model.Intervals{heldHour}}, "b": {}},
	}
	part, err := w.Adopt(ctx, Delegate(request, []string{"t"}, heldHour))
	require.NoError(t, err)
	return part
}

func TestWhomAReadAsks(t *testing.T) {
	index := &oneDayIndex{version: 1}
	asked := func(ctx context.Context, a ring.State, span model.Interval) (ids string) {
		members, _ := narrow(ctx, []ring.Member{{ID: "a", State: a}, {ID: "b", State: ring.Active}}, span)
		for i := range members {
			ids += members[i].ID
		}
		return ids
	}
	holders := surveyed(t, index, completeness.AskHolders)
	require.Equal(t, "a", asked(holders, ring.Active, heldHour))
	require.Empty(t, asked(holders, ring.Active, nextHour))
	require.Equal(t, "ab", asked(holders, ring.Leaving, heldHour))
	require.Equal(t, "ab", asked(WithoutSurvey(holders), ring.Active, nextHour))

	degraded := surveyed(t, index, completeness.AskAllOrNone)
	require.Equal(t, "ab", asked(degraded, ring.Active, heldHour))
	require.Empty(t, asked(degraded, ring.Active, nextHour))
	require.Equal(t, "ab", asked(surveyed(t, index, completeness.AskAll), ring.Active, nextHour))

	index.version = 0
	require.Equal(t, "ab", asked(holders, ring.Active, nextHour), "the bucket cannot be listed")
}

func TestStoredVersions(t *testing.T) {
	type versions struct{ local, shared uint64 }
	of := func(version, lineage, counters uint64, span model.Interval) versions {
		ctx := surveyed(t, &oneDayIndex{version: version, lineage: lineage}, completeness.AskHolders)
		v, first, last := Stored(ctx, []string{"t"}), span.Start, span.End-1
		require.Zero(t, v.Local(first, last, counters), "a version is taken before the lines are read")
		require.Zero(t, v.Shared(first, last, counters))
		v.Prepare(ctx, first, last)
		return versions{v.Local(first, last, counters), v.Shared(first, last, counters)}
	}
	for _, span := range []model.Interval{heldHour, nextHour} {
		before := of(1, 1, 1, span)
		uploaded, restored, pushed := of(2, 1, 1, span), of(2, 2, 1, span), of(1, 1, 2, span)
		require.NotZero(t, before.shared)
		require.Equal(t, before.shared, of(1, 2, 1, span).shared, "another member has the same files")
		require.Equal(t, before.local, uploaded.local)
		require.NotEqual(t, before.shared, uploaded.shared)
		require.NotEqual(t, before.local, restored.local)
		require.NotEqual(t, before.local, pushed.local)
		require.Equal(t, span == nextHour, before.shared == pushed.shared, "counters matter only for held lines")
	}
}

func TestIndexChangesDuringARead(t *testing.T) {
	index := &oneDayIndex{version: 2, lineage: 1}
	ctx := surveyed(t, index, completeness.AskHolders)
	v, first, last := Stored(ctx, []string{"t"}), nextHour.Start, nextHour.End-1
	v.Prepare(ctx, first, last)
	index.version = 1
	v.Prepare(ctx, first, last)
	require.Zero(t, v.Shared(first, last, 1))
	require.Zero(t, v.Local(first, last, 1))
}

func TestHoldingsOfALargeTenantHaveLaterWrites(t *testing.T) {
	var h memoryHoldings
	log, visits := dataversion.NewWriteCounters(), 0
	find := func(string) (model.Intervals, int) {
		visits++
		return model.Intervals{heldHour}, manyStreams
	}
	log.RecordWrite("t", nextHour.Start, nextHour.Start) // It is flushed by now.
	require.False(t, h.of("t", log, find).Overlaps(nextHour))
	require.False(t, h.of("t", log, find).Merged().Overlaps(nextHour))
	log.RecordWrite("t", nextHour.Start, nextHour.Start)
	held := h.of("t", log, find)
	require.True(t, held.Overlaps(nextHour) && held.Overlaps(heldHour))
	require.Equal(t, 1, visits)
}

func FuzzSurveyMessages(f *testing.F) {
	answer, _ := encodeStatement(statement{holding: holding{held: model.Intervals{heldHour}}})
	f.Add(answer)
	f.Add(appendDelegation(nil, &delegation{tenant: "t", survey: &survey{holdings: map[string]holding{"a": {}}}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		_, _ = decodeDelegations(b)
		if s, err := decodeStatement(b); err == nil {
			b, _ = encodeStatement(s)
			again, err := decodeStatement(b)
			require.NoError(t, err)
			require.Equal(t, s, again)
		}
	})
}
