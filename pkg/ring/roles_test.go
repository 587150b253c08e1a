package ring

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTargetUIAddsNoRole(t *testing.T) {
	for targets, want := range map[string]Roles{"all,ui": everyRole, "read,ui": Read, "ui, write": Write} {
		roles, err := ParseRoles(targets)
		require.NoError(t, err)
		require.Equal(t, want, roles, targets)
	}
	_, err := ParseRoles("ui")
	require.ErrorContains(t, err, "use all,ui or read,ui")
	_, err = ParseRoles("querier,ui")
	require.ErrorContains(t, err, `the target "querier" is not supported`)
}
