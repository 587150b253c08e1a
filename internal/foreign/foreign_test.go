package foreign

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestIsFile(t *testing.T) {
	for _, key := range []string{
		"a/", "a/.DS_Store", "Thumbs.db", "desktop.ini", "Icon\r", "a/._1.gz", "1.gz~", "#1.json#",
		"~$1.gz", "1.gz.bak",
		"1.gz.swp", "a_$folder$", "1 (1).gz", "1 copy.gz", "1 copy 2.tsdb.gz", "1 - Copy.gz",
		"1 - Kopie (2).gz", "1 2.gz",
		"1 (host's conflicted copy 2026-01-02).gz", "1.sync-conflict-20260102-030405-ABCDEFG.gz",
		"1_conflict-20260102-030405.gz",
	} {
		require.True(t, IsFile(key), key)
	}
	for _, key := range []string{
		".tenant/compactor-1.m.gz", "my host 2-1700000000-1.gz", "copy-1.gz", "no-conflict-1767225600-1.gz",
		"a(1)-1.tsdb.gz", ".member-1700000000-1.gz",
	} {
		require.False(t, IsFile(key), key)
	}
}

func TestIsDirectory(t *testing.T) {
	cases := map[string]bool{"@eaDir": true, "acme (1)": true, "acme copy": true, ".a": false, "a(1)": false}
	for name, want := range cases {
		require.Equal(t, want, IsDirectory(name), name)
	}
}
