package compress

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestZstdLevel checks that a text gets the level that suits it: the fastest one is no worse on lines of IDs.
func TestZstdLevel(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	var ids, sentences []byte
	for len(ids) < 256<<10 {
		ids = fmt.Appendf(ids, "level=info trace=%016x%016x span=%016x\n", rng.Uint64(), rng.Uint64(), rng.Uint64())
	}
	for len(sentences) < 256<<10 {
		sentences = fmt.Appendf(sentences, "msg=\"the seats of a train were counted\" train=%d\n", rng.IntN(9))
	}
	fastest, err := Zstd.AppendCompress(nil, ids)
	require.NoError(t, err)
	plain, err := appendZstd(&defaultWriters, nil, ids)
	require.NoError(t, err)
	require.Less(t, len(fastest), len(plain))
	require.True(t, Zstd.CanBeDenser(fastest))
	require.Same(t, &defaultWriters, zstdWritersFor(sentences))
}
