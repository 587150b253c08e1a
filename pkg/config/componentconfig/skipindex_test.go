package componentconfig

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// An error names the key as the user wrote it, under either name of the block.
func TestSkipIndexMistakes(t *testing.T) {
	for _, block := range []string{"skip_index", "sidecar"} {
		_, err := New(load(t, "logstore:\n  "+block+":\n    filter_bits: 99\n"), host)
		require.ErrorContains(t, err, "loki.yaml:3:18: logstore."+block+".filter_bits: filter_bits must be")
	}
}
