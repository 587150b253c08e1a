package config

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
)

func TestGivenLimitsOfSeveralRuntimeFiles(t *testing.T) {
	tenants, _, err := readTenants([]string{"first", "second"}, [][]byte{
		[]byte("overrides: {a.b: &shared {max_structured_metadata_entries_count: 128}, c: {<<: *shared}}"),
		[]byte("overrides: {c: {max_structured_metadata_size: 64KB}, d: {max_line_size: 1MB}}"),
	}, limits.DefaultLimits())
	require.NoError(t, err)
	for tenant, want := range map[string][2]bool{"a.b": {true, false}, "c": {true, true}, "d": {}} {
		require.Equal(t, want, [2]bool{tenants[tenant].MetadataCountGiven, tenants[tenant].MetadataSizeGiven}, tenant)
	}
}
