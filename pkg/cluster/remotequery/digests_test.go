package remotequery

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
)

func TestSlicesAreOfferedOnlyForLittleThatIsLacking(t *testing.T) {
	const kb = 1 << 10
	held := digestSet{1: {bytes: kb}, 2: {bytes: 60 * kb}, 3: {bytes: 60 * kb}, 4: {bytes: 200 * kb}}
	var groups []logql.Digest
	for group := range uint64(5) {
		groups = append(groups, logql.Digest{Group: group + 1, Bytes: 100 * kb})
	}
	room := 50 * kb
	want := []logql.Digest{groups[1], groups[3]}
	require.Equal(t, want, held.mostlyHeld(groups, &room))
	require.Equal(t, 10*kb, room)
}
