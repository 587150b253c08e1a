package querier_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/cluster/completeness"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/querier"
	"logstore/pkg/querier/fanout"
	"logstore/pkg/ring"
	"logstore/pkg/shipper"
	"logstore/pkg/wal"
)

// noteLookups is a source that reports each lookup of label names.
type noteLookups struct {
	logql.Queryable
	note func()
}

func (s noteLookups) LabelNames(context.Context, logql.Selection) ([]string, error) {
	s.note()
	return nil, nil
}

// noteSurveys is an index that reports each answer to a survey.
type noteSurveys struct {
	fanout.Index
	note func()
}

func (noteSurveys) Unannounced(string) (model.Intervals, shipper.Position) {
	return nil, shipper.Position{}
}

func (x noteSurveys) Observe(shipper.Position) bool {
	x.note()
	return true
}

// TestSurveyPrecedesFirstLookup asks for labels of the last hour, which need no survey for the cache.
func TestSurveyPrecedesFirstLookup(t *testing.T) {
	var events []string
	f := newFront(t, nil)
	self := ring.Member{ID: "a", Self: true}
	alone := func([]ring.Member) []ring.Member { return []ring.Member{self} }
	surveys := &fanout.DataVersions{
		Readable: alone,
		Ledger: completeness.New(
			completeness.Config{Self: self, Writes: true, Factor: 1, Horizon: time.Hour},
			completeness.Deps{Members: alone, WAL: wal.NewIdentity(wal.IdentityConfig{}), Log: discard},
		),
		Ready:     func() error { return nil },
		Log:       f.log,
		Unindexed: func(string) (model.Intervals, int) { return nil, 0 },
		Index:     noteSurveys{note: func() { events = append(events, "survey") }},
	}
	f.use(t, func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) { d.Surveys = surveys },
		noteLookups{note: func() { events = append(events, "lookup") }})

	lastHour := model.Interval{Start: f.now.Add(-time.Hour).UnixNano(), End: f.now.UnixNano()}
	for range 2 {
		_, err := f.q.LabelNames(ofTenant(t), querier.LabelRequest{Interval: lastHour})
		require.NoError(t, err)
	}
	require.Equal(t, []string{"survey", "lookup", "lookup"}, events)
}
