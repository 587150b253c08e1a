package secretproof

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The expected HMACs were computed with Python's hmac and hashlib.
func TestFormatOfProof(t *testing.T) {
	require.Equal(t, "sRU6mGq8dofvqoMbU8skcg,lcAZBgcLIGyWPIT-KiAvag", Keys{"new", "old"}.Prove("a", "b"))
}

func TestVerify(t *testing.T) {
	before, between, after := Keys{Secret: "old"}, Keys{"new", "old"}, Keys{Secret: "new"}
	for _, k := range []Keys{before, between, after} {
		require.True(t, k.Verify(between.Prove("a", "b"), "a", "b"))
		require.True(t, between.Verify(k.Prove("a", "b"), "a", "b"))
		require.False(t, k.Verify(k.Prove("a", "b"), "ab", ""), "another claim")
		require.False(t, k.Verify("", "a", "b"))
	}
	require.False(t, after.Verify(before.Prove("a"), "a"))
	require.False(t, Keys{}.Verify(Keys{}.Prove("a"), "a"), "nothing is proved without a secret")
}
