package ring

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/secretproof"
)

// A member of 0.17.0 has sent this tombstone after a rotation of the secret, so it has only that member's proof.
func TestReleasedTombstone(t *testing.T) {
	message, err := os.ReadFile("../../integration/upgrade/testdata/def376f6/tombstone.bin")
	require.NoError(t, err)
	entries, err := decodeState(message)
	require.NoError(t, err)
	require.Len(t, entries, 1)
	require.Equal(t, "three", entries[0].ID)
	require.Equal(t, Left, entries[0].Body.State)

	for secret, changes := range map[string]int{"a rotated secret": 1, "a secret of the members": 0} {
		t.Run(secret, func(t *testing.T) {
			// The clock of a bubble begins before the removal, so the tombstone is never too old.
			inBubble(t, func(t *testing.T, n *fakeNetwork) {
				m := launch(t, keyedConfig(n, 1, 0, secretproof.Keys{Secret: secret}))
				require.Len(t, m.receive(entries), changes)
			})
		})
	}
}
