package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSkipIndexHasTwoNames(t *testing.T) {
	want := SkipIndex{
		Enabled:      false,
		FilterBits:   9,
		MinChunkSize: 1 << 10,
		DiskSize:     2 << 20,
		CacheSize:    3 << 20,
		BuildPerPass: 4,
	}
	const keys = "{enabled: false, filter_bits: 9, min_chunk_size: 1KB, disk_size: 2MB, cache_size: 3MB, " +
		"build_per_pass: 4}"
	const flags = "@enabled=false @filter-bits=9 @min-chunk-size=1KB @disk-size=2MB @cache-size=3MB @build-per-pass=4"
	for name, given := range map[string]struct {
		file  string
		flags string
	}{
		"new keys":  {file: "logstore: {skip_index: " + keys + "}"},
		"old keys":  {file: "logstore: {sidecar: " + keys + "}"},
		"both keys": {file: "logstore: {sidecar: " + keys + ", skip_index: " + keys + "}"},
		"new flags": {flags: strings.ReplaceAll(flags, "@", "-logstore.skip-index.")},
		"old flags": {flags: strings.ReplaceAll(flags, "@", "-logstore.sidecar.")},
	} {
		t.Run(name, func(t *testing.T) {
			setup, err := loadText(t, given.file, strings.Fields(given.flags)...)
			require.NoError(t, err)
			require.Equal(t, want, setup.Config.Logstore.SkipIndex)
			require.Empty(t, setup.NoEffect)

			var shown strings.Builder
			require.NoError(t, setup.Config.WriteYAML(&shown, ModeDiff))
			const values = ":\n    build_per_pass: 4\n    cache_size: 3MB\n    disk_size: 2MB\n    enabled: false\n"
			require.Contains(t, shown.String(), "skip_index"+values)
			require.Contains(t, shown.String(), "sidecar"+values)
		})
	}
}

func TestSkipIndexPrecedence(t *testing.T) {
	for _, given := range [][]string{
		{"logstore: {sidecar: {filter_bits: 1}}", "-logstore.skip-index.filter-bits=9"},
		{"logstore: {skip_index: {filter_bits: 1}}", "-logstore.sidecar.filter-bits=9"},
		{"logstore: {sidecar: {filter_bits: 9}, skip_index: {build_per_pass: 1}}"},
		{"logstore: {sidecar: {filter_bits: 9}, skip_index: {filter_bits: null}}"},
		{"logstore: {sidecar: {filter_bits: null}, skip_index: {filter_bits: 9}}"},
	} {
		setup, err := loadText(t, given[0], given[1:]...)
		require.NoError(t, err, given)
		require.Equal(t, 9.0, setup.Config.Logstore.SkipIndex.FilterBits, given)
	}
}

func TestSkipIndexNamesDisagree(t *testing.T) {
	_, err := loadText(t, "logstore:\n  sidecar: {disk_size: 1GB}\n  skip_index: {disk_size: 2GB}\n")
	require.Error(t, err)
	require.Regexp(t, `yaml:2:24: logstore.sidecar.disk_size: .*logstore.skip_index.disk_size.*yaml:3:27`, err)

	_, err = loadText(t, "", "-logstore.sidecar.enabled=true", "-logstore.skip-index.enabled=false")
	require.Error(t, err)
	require.Regexp(t, `flag -logstore.sidecar.enabled: .*flag -logstore.skip-index.enabled`, err)
}

func TestConvertSidecar(t *testing.T) {
	converted := convert(t, "logstore: {sidecar: {enabled: false, disk_size: 1GB}}")
	require.Empty(t, converted.Problems)
	require.NotContains(t, string(converted.Text), "sidecar:")
	require.NotContains(t, string(converted.Text), "releases of Loki")
	skipIndex := requireClean(t, converted.Text).Config.Logstore.SkipIndex
	require.False(t, skipIndex.Enabled)
	require.Equal(t, 1<<30, skipIndex.DiskSize)
}
