package search

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier/fanout"
)

// smallAmongLarge returns a store in which the service web has one block, and nine other services have three each. The
// lines of most of them have the words of the searches, so that Bloom filters do not rule them out.
func smallAmongLarge(t *testing.T, lim limits.Limits) *store {
	s := newLimitedStore(t, inBucket, lim)
	for range 20 {
		s.add(serviceStream("web"), `{"msg":"timeout","took":900}`, detectedLevel, "error")
	}
	forms := []string{`{"service":"db","msg":"timeout","took":%d}`, `service=db msg=timeout took=%d`, `job %d is done`}
	for i := range 9 * 120 {
		s.add(serviceStream(fmt.Sprint("batch", i%9)), fmt.Sprintf(forms[i%3], i%7), detectedLevel, "info")
	}
	return s
}

func (s *store) fail(text string) error {
	query := s.translate(text).LogQL
	expr, err := syntax.Parse(query)
	require.NoError(s.t, err)
	p := difftest.Params{Text: query, Expr: expr, Start: s.interval.Start, End: s.interval.End, Limit: 5000}
	_, err = s.querier.Query(s.ctx, p.Request())
	return err
}

// TestLimitsCountWhatMayMatch has searches whose lookup exceeds a limit, although labels or skip indexes rule out all
// services but one.
func TestLimitsCountWhatMayMatch(t *testing.T) {
	for name, c := range map[string]struct {
		set      func(*limits.Limits)
		exceeded error
	}{
		"chunks":  {func(l *limits.Limits) { l.MaxChunksPerQuery = 1 }, engine.ErrMaxChunks},
		"streams": {func(l *limits.Limits) { l.CardinalityLimit = 1 }, engine.ErrCardinality},
		"bytes":   {func(l *limits.Limits) { l.MaxQueryBytesRead = 1500 }, engine.ErrMaxBytesRead},
	} {
		t.Run(name, func(t *testing.T) {
			lim := limits.DefaultLimits()
			c.set(&lim)
			s := smallAmongLarge(t, lim)
			for _, text := range []string{
				"service:web", "service:web timeout", "service:web OR service:shop", "service:we*", "-service:batch*",
				"timeout took>100", "timeout level:error", "timeout -service:db",
			} {
				require.Equal(t, 20, s.count(s.translate(text).LogQL), text)
			}
			for _, text := range []string{"service:db", "timeout", "service:web OR done"} {
				require.ErrorIs(t, s.fail(text), c.exceeded, text)
			}
		})
	}
}

// TestLimitsKnowTheTenant requires that a term about the tenant, a label that stored streams lack, drops no stream.
func TestLimitsKnowTheTenant(t *testing.T) {
	lim := limits.DefaultLimits()
	lim.MaxChunksPerQuery = 1
	overrides, err := limits.New(lim)
	require.NoError(t, err)
	s := smallAmongLarge(t, lim)
	source := fanout.Tenants(fanout.Limited(s.source, overrides), []string{"x", "y"})

	lookup := func(text string) ([]logql.Stream, error) {
		query, err := syntax.ParseLog(s.translate(text).LogQL)
		require.NoError(t, err)
		sel := logql.Selection{Interval: s.interval, Stages: query.Stages}
		return source.Select(tenant.Inject(t.Context(), "x|y"), sel)
	}
	streams, err := lookup("service:web")
	require.NoError(t, err)
	require.Len(t, streams, 2)
	_, err = lookup("service:web OR __tenant_id__:y")
	require.ErrorIs(t, err, engine.ErrMaxChunks)
}

// TestMessyLinesBeyondTheLimits compares the engine with the plain evaluator where the lookups exceed a limit.
func TestMessyLinesBeyondTheLimits(t *testing.T) {
	m := mess{rand.New(rand.NewPCG(seed(), 76))}
	entries := m.entries()
	lim := limits.DefaultLimits()
	lim.CardinalityLimit = 60

	for _, name := range []string{"columns", "cramped"} {
		s := newLimitedStore(t, storages[name], lim)
		for _, e := range entries {
			s.add(e.stream, e.line, e.metadata...)
		}
		for i := range 60 {
			s.add(serviceStream("ballast", "pod", fmt.Sprint(i)), "ann")
		}

		for range testshort.Rounds(150) {
			text := m.search(m.IntN(3))
			var want []int
			search := &searchexpr.Node{Children: s.parse(text).search.Nodes}
			for i := range entries {
				if entries[i].matches(search) {
					want = append(want, i)
				}
			}
			require.Equal(t, want, s.find(s.translate(text+" -service:ballast").LogQL), "%s: %s", name, text)
		}
	}
}

// TestSmallBlocksOfOtherServices has blocks without room for the names of their metadata.
func TestSmallBlocksOfOtherServices(t *testing.T) {
	lim := limits.DefaultLimits()
	lim.MaxChunksPerQuery = 2
	s := newLimitedStore(t, storages["cramped"], lim)
	const longName = "kubernetes_deployment_name_and_revision"
	for i := range 5 {
		s.add(serviceStream(fmt.Sprint("batch", i)), `{"service":"db"}`, longName, "a")
	}
	s.add(serviceStream("web"), `{"service":"db"}`, longName, "a")
	s.add(serviceStream("proxy"), `{"service":"db"}`, longName, "a", "service", "web")
	require.Equal(t, []int{5, 6}, s.find(s.translate("service:web").LogQL))
}
