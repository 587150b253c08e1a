package docs

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestTablesByExample pushes the lines of the page, and compares the output of each search with the page's.
func TestTablesByExample(t *testing.T) {
	t.Parallel()
	_, page, _ := strings.Cut(documents(t)["docs/search.md"], "\n## Tables\n")
	r := &recipe{T: t, store: harness.NewProcess(t, t.TempDir())}
	r.store.Start()
	r.store.Env = append(r.store.Env, "LOKI_ADDR="+r.store.URL)
	run := func(script string) string {
		return r.run(fmt.Sprintf("logstore() { %q \"$@\"; }\n%s", harness.Binary(t), script))
	}
	run(strings.Split(page, "```")[1])

	examples := regexp.MustCompile("\n\\$ logstore search (.*)\n([^`]*)```").FindAllStringSubmatch(page, -1)
	require.Len(t, examples, 11)
	require.Contains(t, documents(t)["README.md"], examples[0][0])
	for _, example := range examples {
		require.Equal(t, example[2], run("logstore search -quiet -output=table "+example[1]))
	}
}
