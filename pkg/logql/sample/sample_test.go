package sample

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

const hour = int64(time.Hour)

// store has lines in memory, and knows how many it has of each kind. The kind of a line is its first word.
type store struct {
	*enginetest.Queryable
	kinds map[string]int64
	lines int64
	// scanned counts the lines that log queries have decompressed.
	scanned int64
	// splittable counts the log queries that a querier would run split by split.
	splittable int
}

func newStore(opts enginetest.Options) *store {
	return &store{Queryable: enginetest.New(opts), kinds: map[string]int64{}}
}

func (s *store) Query(ctx context.Context, p engine.Request) (engine.Result, error) {
	res, err := new(engine.Engine).Run(ctx, s.Queryable, p, engine.Limits{})
	lines, isLog := p.(engine.LogRequest)
	if isLog {
		s.scanned += res.Stats.LinesProcessed
	}
	if isLog && !lines.Unsplit && lines.Thinning == nil {
		s.splittable++
	}
	return res, err
}

// write spreads n lines over a time range.
func (s *store) write(g Group, pod int, text string, n, start, length int64) {
	stream := labels.FromStrings(serviceLabel, g.Service, "pod", strconv.Itoa(pod))
	metadata := []model.Pair{{Name: levelLabel, Value: g.Level}}
	for i := range n {
		s.Add(stream, model.Entry{Timestamp: start + length/n*i, Line: fmt.Sprint(text, " ", i), Metadata: metadata})
	}
	kind, _, _ := strings.Cut(text, " ")
	s.kinds[kind] += n
	s.lines += n
}

// estimate returns the estimated lines of each kind. It checks the size of the sample and the sum of its weights.
func (s *store) estimate(t *testing.T, stages string, size int64) map[string]int64 {
	t.Helper()
	query, err := syntax.ParseLog(`{pod=~".+"}` + stages)
	require.NoError(t, err)
	source := &Source{Querier: s}
	plan, err := source.Plan(t.Context(), Request{Query: query, Ranges: []model.Interval{{End: hour}}, Size: size})
	require.NoError(t, err)
	require.Equal(t, s.lines > size, plan.Sampled)

	kinds := map[string]int64{}
	var read, total int64
	require.NoError(t, plan.Read(t.Context(), 0, func(batch []Line) error {
		for _, l := range batch {
			kind, _, _ := strings.Cut(l.Line, " ")
			kinds[kind] += l.Weight
			total += l.Weight
			read++
		}
		return nil
	}))
	require.Equal(t, s.lines, total)
	require.Less(t, read, size*3/2)
	require.Empty(t, source.Warnings())
	return kinds
}

// TestBurstsAnywhere holds each estimate within four of the standard errors that the package states.
func TestBurstsAnywhere(t *testing.T) {
	testshort.Skip(t)
	const size = 8000
	web := Group{"web", "info"}
	for seed := range 24 {
		rnd := rand.New(rand.NewPCG(uint64(seed), 1))
		s := newStore(enginetest.Options{Replicas: 1 + rnd.IntN(2), Live: rnd.IntN(2) == 0})
		for pod := range 3 { // The pods write at the same instants.
			s.write(web, pod, fmt.Sprint("pod", pod), 4000, 0, hour)
		}
		s.write(Group{"web", "warn"}, 0, "slow", 1+rnd.Int64N(6000), 0, hour)
		for burst := range 5 {
			length := []int64{1, 1e6, 3e9, 600e9}[rnd.IntN(4)]
			start := []int64{0, hour - length, rnd.Int64N(hour - length)}[min(burst, 2)]
			s.write(web, rnd.IntN(4), fmt.Sprint("burst", burst), 500+rnd.Int64N(2500), start, length)
		}
		s.write(Group{"web", "error"}, 0, "failed", 1, rnd.Int64N(hour), 0)
		s.write(Group{"cron", "info"}, 0, "quiet", 30, 0, hour)

		stages := []string{"", ` |= " "`, " | json", ` | label_format detected_level="x"`}[seed%4]
		found := s.estimate(t, stages, size)
		for kind, n := range s.kinds {
			allowed := 4 * math.Sqrt(float64(n*divideUp(4*s.lines, size)))
			if (kind == "failed" || kind == "quiet") && !strings.Contains(stages, levelLabel) {
				allowed = 0
			}
			require.InDelta(t, n, found[kind], allowed, "seed %d, %s", seed, kind)
		}
	}
}

func TestFewLinesAreAllRead(t *testing.T) {
	testshort.Skip(t)
	s := newStore(enginetest.Options{})
	s.write(Group{"web", "info"}, 0, "instant", 2*partLines, hour/2, 0)
	s.write(Group{"web", ""}, 0, "steady", partLines, 0, hour)
	require.Equal(t, s.kinds, s.estimate(t, "", s.lines))
	require.Zero(t, s.splittable)
}

func TestQuickSample(t *testing.T) {
	s, web := newStore(enginetest.Options{}), Group{"web", "info"}
	s.write(web, 0, "served", 4000, 0, hour)
	query, err := syntax.ParseLog(`{pod="0"}`)
	require.NoError(t, err)

	for size, oneIn := range map[int64]int64{4000: 1, 500: 8, 200: 80} {
		req := Request{Query: query, Ranges: []model.Interval{{End: hour}}, Size: size, Quick: true}
		plan, err := (&Source{Querier: s}).Plan(t.Context(), req)
		require.NoError(t, err)
		require.Equal(t, oneIn, plan.rateOf(web))
	}
}

func TestBlocksAreLeftOutOfMuchText(t *testing.T) {
	testshort.Skip(t)
	padding := strings.Repeat(" ", 2000)
	for _, described := range []*skipindex.Options{nil, {}} {
		s := newStore(enginetest.Options{BlockEntries: 20, Described: described})
		s.write(Group{"web", "info"}, 0, "early"+padding, 4000, 0, hour/2)
		s.write(Group{"web", "info"}, 0, "late"+padding, 4000, hour/2, hour/2)
		require.InEpsilon(t, 4000, s.estimate(t, "", 300)["late"], 0.4)
		require.Less(t, s.scanned, s.lines/3)

		for i := range int64(5) {
			s.write(Group{"web", "error"}, 0, fmt.Sprint("failed", i), 1, hour/5*i, 0)
		}
		require.Len(t, s.estimate(t, "", 300), len(s.kinds))
	}
}
