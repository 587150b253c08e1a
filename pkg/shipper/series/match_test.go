package series

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
)

// setOf returns a set of the streams.
func setOf(lbls ...labels.Labels) *Set {
	seen := map[schema.SeriesID]bool{}
	var series []schema.Series
	for _, l := range lbls {
		if id := schema.SeriesIDOf(l); !seen[id] {
			seen[id] = true
			series = append(series, schema.Series{ID: id, Labels: l})
		}
	}
	names := map[string]struct{}{}
	for _, l := range lbls {
		addNames(names, l)
	}
	return newSet(series, slices.Collect(maps.Keys(names)), 0)
}

func randomLabels(rng *rand.Rand) labels.Labels {
	b := labels.NewBuilder(labels.EmptyLabels())
	for name, values := range map[string]int{"app": 3, "pod": 60, "zone": 2, "job": 1} {
		if rng.IntN(4) > 0 {
			b.Set(name, fmt.Sprintf("%s-%d", name, rng.IntN(values)))
		}
	}
	return b.Labels()
}

func randomMatcher(rng *rand.Rand) *labels.Matcher {
	names := []string{"app", "pod", "zone", "job", "absent"}
	values := []string{"", "app-1", "pod-7", "zone-0", "app-1|app-2|nosuch", "pod-1.*", ".*", ".+", "zone-1|", "nosuch", "(?i)APP-2"}
	m, err := labels.NewMatcher(labels.MatchType(rng.IntN(4)), names[rng.IntN(len(names))], values[rng.IntN(len(values))])
	if err != nil {
		panic(err)
	}
	return m
}

// TestMatch compares the result with that of matching each stream separately.
func TestMatch(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range testshort.Rounds(2000) {
		lbls := make([]labels.Labels, rng.IntN(80))
		for i := range lbls {
			lbls[i] = randomLabels(rng)
		}
		s := setOf(lbls...)
		var q Query
		for range rng.IntN(4) {
			q.Matchers = append(q.Matchers, randomMatcher(rng))
		}
		if rng.IntN(3) == 0 {
			q.ShardCount = uint64(rng.IntN(4))
			q.ShardIndex = uint64(rng.IntN(3))
		}
		var want []uint32
		for i := range s.ids {
			ok := q.ShardCount <= 1 || labels.StableHash(s.labels[i])%q.ShardCount == q.ShardIndex
			for _, m := range q.Matchers {
				value := s.labels[i].Get(m.Name)
				ok = ok && m.Matches(value)
			}
			if ok {
				want = append(want, uint32(i))
			}
		}
		got, err := match(s, q)
		require.NoError(t, err)
		require.Equal(t, len(want), len(got), "%v of %v", q, s.labels)
		require.True(t, slices.Equal(want, got), "%v of %v", q, s.labels)
		if q.ShardCount <= 1 {
			got, err = tsdb.Select(s, q.Matchers)
			require.NoError(t, err)
			require.True(t, slices.Equal(want, got), "by postings: %v of %v", q, s.labels)
		}
	}
}

func bigSet(n int) *Set {
	lbls := make([]labels.Labels, n)
	for i := range lbls {
		lbls[i] = labels.FromStrings("cluster", "prod", "namespace", fmt.Sprintf("ns-%d", i%40), "app", fmt.Sprintf("app-%d", i%200),
			"pod", fmt.Sprintf("app-%d-%x", i%200, i*7919), "container", "main", "level", "info", "region", "eu")
	}
	return setOf(lbls...)
}

func BenchmarkMatch(b *testing.B) {
	s := bigSet(100_000)
	for _, m := range []*labels.Matcher{
		labels.MustNewMatcher(labels.MatchRegexp, "cluster", ".+"),
		labels.MustNewMatcher(labels.MatchEqual, "pod", "app-7-"+fmt.Sprintf("%x", 207*7919)),
		labels.MustNewMatcher(labels.MatchRegexp, "pod", "app-7-.*"),
		labels.MustNewMatcher(labels.MatchNotEqual, "app", "app-7"),
	} {
		b.Run(m.String(), func(b *testing.B) {
			for b.Loop() {
				found, err := match(s, Query{Matchers: []*labels.Matcher{m}})
				require.NoError(b, err)
				require.NotEmpty(b, found)
			}
		})
	}
	b.Run("postings", func(b *testing.B) {
		for b.Loop() {
			s.buildPostings("pod")
		}
	})
}
