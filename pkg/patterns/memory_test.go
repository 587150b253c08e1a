package patterns

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"
)

// held returns the memory that the streams of a store use.
func (s *Store) held(t *testing.T) int64 {
	var total int64
	for _, streams := range s.tenants {
		for _, m := range streams {
			var own int64
			for _, ts := range m.miner.series {
				for _, template := range ts {
					own += template.size
				}
			}
			require.Equal(t, own, m.miner.held)
			total += streamBytes + own
		}
	}
	require.Equal(t, total, s.memory.Load())
	return total
}

// TestMemoryIsBounded has one stream with very many templates, one with a long history, and a growing number of
// streams: the store stays within its memory limit, and each stream keeps some patterns.
func TestMemoryIsBounded(t *testing.T) {
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency that the short tests lack")
	}
	cfg := DefaultConfig()
	cfg.MaxBytes, cfg.Keep = 1<<20, 24*time.Hour
	s, err := NewStore(cfg, 10_000)
	require.NoError(t, err)
	train := func(name string, at time.Duration, text string) {
		s.Stream("t", name, labels.FromStrings("app", name))(Line{Timestamp: int64(at), Text: []byte(text)})
		require.LessOrEqual(t, s.memory.Load(), cfg.MaxBytes)
	}
	count := func(name string) int {
		return len(s.Patterns("t", []*labels.Matcher{labels.MustNewMatcher(labels.MatchEqual, "app", name)}, 0, int64(48*time.Hour), int64(time.Minute)))
	}
	for i := range 20_000 {
		at := time.Duration(i) * 4 * time.Second
		train("many", at, fmt.Sprintf("%c%c%c %s", 'a'+i%26, 'a'+i/26%26, 'a'+i/676%26, bytes.Repeat([]byte("word and "), 10)))
		if i%5 == 0 {
			train("long", at, "always the same")
		}
	}
	s.held(t)
	require.Positive(t, count("many"))
	require.Equal(t, 1, count("long"))
	for i := range 2000 {
		train(fmt.Sprint("app", i), 23*time.Hour, "a line")
	}
	s.held(t)
	require.Equal(t, 1, count("app1999"))

	var saved bytes.Buffer
	require.NoError(t, s.Save(&saved))
	cfg.MaxBytes /= 2
	again, err := NewStore(cfg, 10_000)
	require.NoError(t, err)
	require.NoError(t, again.Load(&saved, func(string, labels.Labels, int64, int64) bool { return true }))
	require.LessOrEqual(t, again.held(t), cfg.MaxBytes)
	again.Prune(time.Unix(0, int64(200*time.Hour)))
	require.Zero(t, again.held(t))
	require.Zero(t, again.count)
}
