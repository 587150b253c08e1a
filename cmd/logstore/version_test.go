package main

import (
	"runtime/debug"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVersionOfPlainBuild(t *testing.T) {
	lines := strings.Split(strings.TrimSpace(releases), "\n")
	release, _, _ := strings.Cut(lines[len(lines)-1], " ")
	commit := func(modified string) []debug.BuildSetting {
		return []debug.BuildSetting{
			{Key: "vcs.revision", Value: "4caee5cf0123456789ab"},
			{Key: "vcs.time", Value: "2026-12-29T18:51:38Z"},
			{Key: "vcs.modified", Value: modified},
		}
	}
	for _, tc := range []struct {
		module   string
		settings []debug.BuildSetting
		want     string
	}{
		{"(devel)", nil, release + "+0.unknown"},
		{"v0.0.0-20261229185138-4caee5cf0123", commit("false"), release + "+20261229185138.0.g4caee5cf"},
		{"v9.1.0+dirty", commit("true"), release + "+20261229185138.0.g4caee5cf.dirty"},
		{"v9.1.0", commit("false"), "9.1.0"},
		{"v9.1.0-rc.1", nil, "9.1.0-rc.1"},
	} {
		info := &debug.BuildInfo{Main: debug.Module{Version: tc.module}, Settings: tc.settings}
		require.Equal(t, tc.want, versionOf(info), tc.module)
	}
}
