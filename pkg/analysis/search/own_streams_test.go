package search

import (
	"fmt"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/limits"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/searchexpr"
)

// addMentions adds large services whose plain text has the words of the searches, so that nothing rules them out.
func (s *store) addMentions(name string) {
	for i := range 9 * 60 {
		stream := labels.FromStrings(serviceName, fmt.Sprint("batch", i%9))
		s.add(stream, fmt.Sprintf("call %d to the service or %s web has a timeout", i, name))
	}
}

func TestOtherServicesDoNotExhaustLimits(t *testing.T) {
	testshort.Skip(t)
	for limit, set := range map[string]func(*limits.Limits){
		"max_chunks_per_query":   func(l *limits.Limits) { l.MaxChunksPerQuery = 2 },
		"cardinality_limit":      func(l *limits.Limits) { l.CardinalityLimit = 2 },
		"max_query_bytes_read":   func(l *limits.Limits) { l.MaxQueryBytesRead = 1500 },
		"max_querier_bytes_read": func(l *limits.Limits) { l.MaxQuerierBytesRead = 1500 },
	} {
		lim := limits.DefaultLimits()
		set(&lim)
		for _, label := range append([]string{"service"}, searchexpr.ServiceLabels...) {
			for _, storage := range []string{"memory", "columns"} {
				s := newLimitedStore(t, storages[storage], lim)
				for range 20 {
					s.add(labels.FromStrings(label, "web"), "order timeout")
				}
				s.addMentions(label)

				for _, text := range []string{
					"service:web timeout", "service:(web OR shop)", label + ":web timeout",
					"(service:web order) OR (service:shop cart)",
				} {
					count := s.count(s.translate(text).LogQL)
					require.Equal(t, 20, count, "%s, %s, %s: %s", limit, label, storage, text)
				}
				for _, text := range []string{"service:batch* timeout", "service:call", "service:web OR call"} {
					require.Error(t, s.fail(text), "%s, %s, %s: %s", limit, label, storage, text)
				}
			}
		}
	}
}

func TestSearchOfOwnStreamsSaysSo(t *testing.T) {
	for limit, want := range map[int]int{0: 4, 1500: 3} {
		lim := limits.DefaultLimits()
		lim.MaxQueryBytesRead = limit
		s := newLimitedStore(t, inBucket, lim)
		s.add(labels.FromStrings(serviceName, "web", "service", "web"), "timeout")
		s.add(labels.FromStrings("job", "web", "app", "web"), "timeout")
		s.add(labels.FromStrings("app", "web"), "timeout")
		s.add(labels.FromStrings("job", "cron", "app", "web"), "timeout")
		s.add(labels.FromStrings(serviceName, "proxy"), "a timeout of service=web")
		s.addMentions("app")

		query := s.translate("service:web timeout").LogQL
		res := s.run(difftest.Params{Text: query, Start: s.interval.Start, End: s.interval.End, Limit: 100})
		require.Len(t, res.Value, want)
		if limit == 0 {
			require.Empty(t, res.Warnings)
			continue
		}
		require.Len(t, res.Warnings, 1)
		require.Contains(t, res.Warnings[0], "only the service's own streams were searched")

		s.ctx = completeness.WithStrictReads(s.ctx, "the test is strict")
		require.ErrorIs(t, s.fail("service:web timeout"), completeness.ErrIncomplete)
	}
}
