package api_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/api"
)

// documentedPaths returns the paths in the manual's table of endpoints and at the start of its paragraphs, with
// wildcards as *. A path that ends with a slash is the prefix of the names that follow it.
func documentedPaths(t *testing.T) map[string]bool {
	page, err := os.ReadFile("../../docs/http-api.md")
	require.NoError(t, err)
	placeholder := regexp.MustCompile(`[A-Z]{2,}`)
	code := regexp.MustCompile("`(?:[A-Z]+ )?([a-z/][^`?]*)")
	paths := map[string]bool{}
	endpoints := regexp.MustCompile("(?m)^(\\| `[A-Z]+[^|]*|`[A-Z]+ /[^`]*`)")
	for _, row := range endpoints.FindAllStringSubmatch(string(page), -1) {
		prefix := ""
		for _, m := range code.FindAllStringSubmatch(row[1], -1) {
			if strings.HasSuffix(m[1], "/v1/") {
				prefix = m[1]
				continue
			}
			paths[prefix+placeholder.ReplaceAllString(m[1], "*")] = true
		}
	}
	return paths
}

func TestManualListsTheEndpoints(t *testing.T) {
	documented := documentedPaths(t)
	served := map[string]bool{}
	for _, route := range apiWith(t, api.Config{}, nil).Routes() {
		path := wildcard.ReplaceAllString(route.Path, "*")
		served[path] = true
		if strings.HasPrefix(path, "/logstore/") {
			assert.True(t, documented[path], "docs/http-api.md lacks %s", path)
		}
	}
	// These routes need components that this API lacks.
	optional := []string{"/mcp", "/logstore/api/v1/storage", "/logstore/api/v1/disk", "/logstore/api/v1/usage",
		"/logstore/api/v1/usage/all"}
	for _, path := range optional {
		assert.True(t, documented[path], "docs/http-api.md lacks %s", path)
		served[path] = true
	}
	for path := range documented {
		assert.True(t, served[path], "docs/http-api.md lists %s, which is not served", path)
	}
}
