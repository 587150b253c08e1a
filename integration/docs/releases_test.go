package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

var (
	// releaseNumber matches a version such as 0.5.0, but no part of an IP address. The minor version has at most two
	// digits, which leaves out the versions of the OpenTelemetry Collector.
	releaseNumber = regexp.MustCompile(`(?:^|[^\w.])v?0\.[1-9]\d?\.\d+\b`)
	// releaseAllusion matches a release that has no number. It spares "old versions", which buckets keep of objects.
	releaseAllusion = regexp.MustCompile(`(?i)\b(?:earlier|older|previous|former|newer)\s+(?:release|version)s?\b`)
)

// releaseMentions returns the places where a text names a release or alludes to one.
func releaseMentions(text string) []string {
	return append(releaseNumber.FindAllString(text, -1), releaseAllusion.FindAllString(text, -1)...)
}

// TestManualNamesNoRelease keeps the manual from becoming a changelog.
func TestManualNamesNoRelease(t *testing.T) {
	t.Parallel()
	for name, page := range documents(t) {
		inManual := name == "README.md" || strings.HasPrefix(name, "docs/") || strings.HasPrefix(name, "deploy/")
		aboutReleases := strings.HasPrefix(name, "docs/upgrade") || name == "docs/formats.md" ||
			name == "docs/internals/files.md" || name == "docs/internals/versions.md"
		if !inManual || aboutReleases {
			continue
		}
		t.Run(name, func(t *testing.T) {
			assert.Empty(t, releaseMentions(page), "describe the present, and put upgrade steps into docs/upgrade.md")
		})
	}
}

// TestBuildsKnowTheReleases compares the list from which builds take their version with the manual's table of releases,
// on whichever page that is.
func TestBuildsKnowTheReleases(t *testing.T) {
	t.Parallel()
	const list = "cmd/logstore/releases.txt"
	text, err := os.ReadFile(filepath.Join(harness.Root, list))
	require.NoError(t, err)

	var inManual []string
	row := regexp.MustCompile(`(?m)^\| (\d+\.\d+\.\d+) \| ([0-9a-f]{7,40}) \|`)
	for _, page := range documents(t) {
		for _, m := range row.FindAllStringSubmatch(page, -1) {
			inManual = append(inManual, m[1]+" "+m[2])
		}
	}
	require.Equal(t, inManual, harness.LinesOf(string(text))[1:], "%s differs from the table of releases", list)
}

func TestReleaseMentions(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name string
		text string
		want int
	}{
		{"numbers", "0.4.0 ignores it, unlike v0.10.1.", 2},
		{"allusion across lines", "Earlier\nreleases reject it.", 1},
		{"addresses", "0.0.0.0, 10.1.2.3 and 192.0.2.1", 0},
		{"other programs", "Loki 3.7.6 and the Collector 0.165.0", 0},
		{"versioned bucket", "The rule expires old versions.", 0},
	} {
		t.Run(tc.name, func(t *testing.T) {
			assert.Len(t, releaseMentions(tc.text), tc.want)
		})
	}
}
