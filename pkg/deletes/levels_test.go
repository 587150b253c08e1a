package deletes

import (
	"math"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
	"logstore/pkg/objstore/objstoretest"
)

// memberBeforeV13 returns a member whose schema has no structured metadata.
func memberBeforeV13(t *testing.T) *member {
	m := newMember(t, objstoretest.NewMemory())
	m.cfg.BeforeV13 = model.Intervals{{Start: math.MinInt64, End: math.MaxInt64}}
	return m
}

// deletedBy returns which of four lines a filter deletes. Two are stored with a level, as release 0.7.0 stored them.
func deletedBy(f *Filter) (deleted []string) {
	matcher := NewMatcher([]*Filter{f}, labels.FromStrings("app", "a"))
	for _, level := range []string{"error", "info"} {
		line := []byte("level=" + level)
		if matcher.Match(f.First, line, []model.Pair{{Name: "detected_level", Value: level}}) {
			deleted = append(deleted, "stored "+level)
		}
		if matcher.Match(f.First, line, nil) {
			deleted = append(deleted, level)
		}
	}
	return deleted
}

func TestStoredRequestsSeeLevelsThatAreNotStored(t *testing.T) {
	m := memberBeforeV13(t)
	for _, filter := range []string{`detected_level!="error"`, `detected_level="info"`} {
		part := Part{Tenant: "acme", ID: "1", Query: `{app="a"} | ` + filter, End: 1}
		require.Equal(t, []string{"stored info", "info"}, deletedBy(m.compileLocked(filter, part)), filter)

		require.NoError(t, m.RecordRewritten(t.Context(), []Part{part}, []string{"chunk"}, nil))
		for key, r := range m.replaced {
			require.Equal(t, []string{"stored info", "info"}, deletedBy(r.filters[0]), key)
		}
	}
}

// TestOthersDeleteNoMoreByLevel reads each new request as Loki and earlier releases do, by stored levels alone.
func TestOthersDeleteNoMoreByLevel(t *testing.T) {
	m := memberBeforeV13(t)
	draft := func(query string) (Request, error) {
		return m.Draft("acme", Params{Query: query, Start: t0.Add(-time.Hour).UnixNano(), End: t0.UnixNano()})
	}
	for given, added := range map[string]string{
		` | detected_level="info"`:                                       ``,
		` |= "level" | detected_level=~"info|debug"`:                     ``,
		` | detected_level!="error"`:                                     ` | detected_level!=""`,
		` != "x" | detected_level=~"info|"`:                              ` | detected_level!=""`,
		` | line_format "{{.detected_level}}" != "error" | __error__=""`: ` | detected_level!=""`,
		` | logfmt | detected_level="info"`:                              ` | detected_level!=""`,
		` | label_format l=detected_level | l!="error" # not them`:       ` | detected_level!=""`,
	} {
		request, err := draft(`{app="a"}` + given)
		require.NoError(t, err, given)
		require.Equal(t, `{app="a"}`+added+given, request.Query)
		again, err := draft(request.Query)
		require.NoError(t, err)
		require.Equal(t, request.Query, again.Query)

		part := Part{Tenant: "acme", ID: "1", Query: request.Query, End: 1}
		require.Equal(t, []string{"stored info", "info"}, deletedBy(m.compileLocked(given, part)), given)
		byOthers, err := NewFilter(part)
		require.NoError(t, err)
		require.Equal(t, []string{"stored info"}, deletedBy(byOthers), given)
	}

	_, err := draft(`{app="a"} | logfmt | detected_level_extracted!="error"`)
	require.ErrorIs(t, err, ErrInvalid)
	require.ErrorContains(t, err, `| logfmt field_level="detected_level" | field_level="debug"`)

	m.cfg.BeforeV13 = model.Intervals{{Start: math.MinInt64, End: t0.Add(-2 * time.Hour).UnixNano()}}
	request, err := draft(`{app="a"} | detected_level!="error"`)
	require.NoError(t, err)
	require.Equal(t, `{app="a"} | detected_level!="error"`, request.Query, "from v13 on, all programs see the same")
}
