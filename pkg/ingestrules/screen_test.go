package ingestrules

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

// Pushes of one line are not screened.
func TestScreeningAgainstPlain(t *testing.T) {
	rules := []Rule{
		{Name: "a", Match: `{a="b"} |= "a." or "ä:" != "pw"`, Action: Drop},
		{Name: "b", Match: `{a="b"}`, Action: Mask, Detect: []string{"email", "bearer"}, Regex: new(`^a.|\n(.)`)},
		{Name: "c", Match: `{a="b"} |> "<_>[masked]-<_>"`, Action: Drop},
		{Name: "d", Match: `{a="b"} !~ "^0"`, Action: Mask, Detect: []string{"card"}, Regex: new(`(?i)pw[=:](\S+)`)},
		{Name: "e", Match: `{a="b"}`, Action: Mask, Regex: new(`masked\](\d)`)},
	}
	random := rand.New(rand.NewPCG(3, 4))
	entries := make([]wire.PushEntry, 5000)
	for i := range entries {
		entries[i] = wire.PushEntry{Timestamp: int64(i), Line: []byte(randomLine(random))}
		if i%7 == 0 {
			entries[i].Metadata = []model.Pair{{Name: "m", Value: randomLine(random)}}
		}
		if i%1000 == 500 {
			entries[i].Line = append(bytes.Repeat([]byte("x "), maxWindowBytes), entries[i].Line...)
		}
	}
	apply := func(linesPerPush int) (kept []wire.PushEntry, effects []Effect) {
		set, mistakes := Compile(rules)
		require.Empty(t, mistakes)
		var s Stream
		for push := range slices.Chunk(slices.Clone(entries), linesPerPush) {
			s.Bind(set, "t", labels.FromStrings("a", "b"), 0, nil)
			for i := range push {
				if _, ok := s.Apply(push, i); ok {
					kept = append(kept, push[i])
				}
			}
			s.Release()
		}
		return kept, set.AppendEffects(nil)
	}
	want, wantEffects := apply(1)
	got, gotEffects := apply(999)
	require.Equal(t, wantEffects, gotEffects)
	require.Equal(t, want, got)
	for _, e := range gotEffects {
		require.Positive(t, e.Lines, e.Name)
	}
}
