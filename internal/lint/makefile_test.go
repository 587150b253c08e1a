package lint

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The path of a checkout may have spaces. Without quotes, make clean would then remove another directory.
func TestRecipesQuoteThePathOfTheCheckout(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "Makefile"))
	require.NoError(t, err)
	unquoted := regexp.MustCompile(`"[^"\n]*"`).ReplaceAllString(string(text), "")

	paths := []string{"$(CURDIR)", "$(PWD)", "$(abspath "}
	for line := range strings.Lines(unquoted) {
		for _, path := range paths {
			if strings.HasPrefix(line, "\t") {
				assert.NotContains(t, line, path, "put the path in double quotes")
			} else if strings.Contains(line, path) {
				paths = append(paths, "$("+strings.Fields(line)[0]+")") // This variable has the path, too.
			}
		}
	}
}
