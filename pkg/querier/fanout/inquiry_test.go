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
}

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
	hash := func(version uint64, span model.Interval) uint64 {
		ctx := surveyed(t, &oneDayIndex{version: version}, completeness.AskHolders)
		v := Stored(ctx, []string{"t"})
		require.Zero(t, v.Hash(span.Start, span.End-1), "a version is taken before the lines are read")
		v.Prepare(ctx, span.Start, span.End-1)
		return v.Hash(span.Start, span.End-1)
	}
	require.Zero(t, hash(1, heldHour))
	require.NotZero(t, hash(1, nextHour))
	require.NotEqual(t, hash(1, nextHour), hash(2, nextHour))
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
