package deletes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore/objstoretest"
)

const customerQuery = `{app="shop"} |~ "customer[=: ]+4711"`

// addDaily stores a request with a part for each day, as Loki and earlier releases do.
func (m *member) addDaily(t *testing.T, query string, days int) {
	t.Helper()
	e := &event{Tenant: "acme", ID: "0000000a", Created: t0.UnixMilli(), Query: query}
	for day := -days; day < 0; day++ {
		e.Parts = append(e.Parts, timeRange{t0.AddDate(0, 0, day).UnixMilli(), t0.AddDate(0, 0, day+1).UnixMilli()})
	}
	require.NoError(t, e.put(t.Context(), m.bucket))
	require.NoError(t, m.Refresh(t.Context()))
}

func TestFewPartsCoverAnySpan(t *testing.T) {
	const start, span = -7, 3
	for length := 1; length < 2*maxParts*span; length++ {
		parts := splitSpan(start, start+int64(length), span)
		require.Len(t, parts, min((length+span-1)/span, maxParts))
		require.EqualValues(t, start, parts[0].Start)
		require.EqualValues(t, start+length, parts[len(parts)-1].End)
		for i, p := range parts[1:] {
			require.Equal(t, parts[i].End, p.Start)
			require.LessOrEqual(t, p.End-p.Start, int64(span))
		}
	}
}

func TestProcessedPartsShareTheirQueryAndDoNotCount(t *testing.T) {
	m := newMember(t, objstoretest.NewMemory())
	m.addDaily(t, customerQuery, 100)
	parts := m.Requests("acme")[0].Parts
	require.NoError(t, m.RecordRewritten(t.Context(), parts, []string{"chunk"}, nil))
	require.NoError(t, m.MergeEvents(t.Context(), parts, noFence))

	filters := m.PastFilters("acme", "chunk")
	require.Len(t, filters, len(parts))
	require.Same(t, filters[0].pipe, filters[len(filters)-1].pipe)
	require.Len(t, m.Processed("acme"), len(parts))
	require.Empty(t, m.compiled.pendingBytes)
}

func TestOneTenantLeavesRoomForOthers(t *testing.T) {
	always := Params{Query: customerQuery, End: t0.UnixNano()}
	for name, storedDays := range map[string]int{"new requests": 1, "a stored request above the bound": 2000} {
		t.Run(name, func(t *testing.T) {
			m := newMember(t, objstoretest.NewMemory())
			m.maxMemory = 1 << 20
			m.addDaily(t, customerQuery, storedDays)
			var err error
			for i := 0; i < 100 && err == nil; i++ {
				_, err = m.Add(t.Context(), "acme", always)
			}
			require.ErrorIs(t, err, ErrInvalid)

			m.clock = t0.Add(time.Minute)
			_, err = m.Add(t.Context(), "other", always)
			require.NoError(t, err)

			m.clock = t0.Add(2 * m.cfg.CancelPeriod)
			due := m.Due(2)
			require.Equal(t, "acme", due[0].Part.Tenant)
			require.Equal(t, "other", due[len(due)-1].Part.Tenant)
		})
	}
}
