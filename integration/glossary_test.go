package integration

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// retired are words that were specific to this project, with the terms of the glossary that replaced them. Names in
// buckets and configurations, former names of metrics, and names between members keep them.
var retired = map[string]string{
	"piece": "chunk", "pieces": "chunks", "sidecar": "skip index", "sidecars": "skip indexes", "packer": "bundler", "outline": "block index",
	"outlines": "block indexes", "owed": "hint", "patience": "unavailable time-out", "pulse": "health check", "unheard": "unresponsive",
	"shelf": "cache", "folder": "directory", "folders": "directories", "aside": "quarantine", "leg": "subexpression", "legs": "subexpressions",
	"mend": "repair", "mends": "repairs", "mended": "repaired", "outbound": "HTTP client", "processor time": "CPU time",
	"order number": "sequence number", "nouns": "terms",
}

// typeOwners lists, for words that once named many different things, the packages that may have a type of just that name.
var typeOwners = map[string][]string{
	"source": nil, "place": nil, "page": nil, "run": nil,
	"span":  {"pkg/trace"},
	"part":  {"pkg/deletes"},
	"table": {"pkg/compactor", "pkg/fsck"},
	"store": {"pkg/store", "pkg/deletes", "pkg/patterns", "pkg/ruler", "pkg/skipindex/skipstore"},
}

var (
	// retiredInProse does not match parts of paths and keys, and quoted names.
	retiredInProse = regexp.MustCompile(`(?i)(?:^|[\s(])(` + strings.Join(slices.Sorted(maps.Keys(retired)), "|") + `)(?:$|[\s,;)]|[.:](?:\s|$))`)
	// wordOfName matches the words of an identifier or a file name.
	wordOfName = regexp.MustCompile(`[A-Z]?[a-z]+`)
)

func checkProse(t *testing.T, where, text string) {
	t.Helper()
	if m := retiredInProse.FindStringSubmatch(text); m != nil {
		t.Errorf("%s: %q is retired: write %s", where, m[1], retired[strings.ToLower(m[1])])
	}
}

func checkName(t *testing.T, where, name string) {
	t.Helper()
	for _, word := range wordOfName.FindAllString(name, -1) {
		if term := retired[strings.ToLower(word)]; term != "" {
			t.Errorf("%s: %s has the retired word %q: write %s", where, name, word, term)
		}
	}
}

// TestGlossaryInCode checks file names, identifiers, comments, and the texts of logs, errors and help.
func TestGlossaryInCode(t *testing.T) {
	t.Parallel()
	sources(t, func(path, pkg string, _ []string) {
		if strings.HasSuffix(path, "glossary_test.go") {
			return
		}
		files := token.NewFileSet()
		f, err := parser.ParseFile(files, path, nil, parser.ParseComments|parser.SkipObjectResolution)
		require.NoError(t, err)
		at := func(n ast.Node) string { return files.Position(n.Pos()).String() }
		product := !strings.HasSuffix(path, "_test.go")
		checkName(t, path, filepath.Base(path))
		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.Ident:
				checkName(t, at(n), n.Name)
			case *ast.TypeSpec:
				if owners, ok := typeOwners[strings.ToLower(n.Name.Name)]; ok && product && !slices.Contains(owners, pkg) {
					t.Errorf("%s: %s means something else, or too many things: give the type a more specific name", at(n), n.Name.Name)
				}
			case *ast.BasicLit:
				// A single word is a key or a name.
				if text, err := strconv.Unquote(n.Value); err == nil && product && strings.Contains(text, " ") {
					checkProse(t, at(n), text)
				}
			}
			return true
		})
		for _, group := range f.Comments {
			for _, c := range group.List {
				checkProse(t, at(c), strings.TrimPrefix(c.Text, "//"))
			}
		}
	})
}

// TestGlossaryInDocuments checks all Markdown files, and the descriptions of flags and keys.
func TestGlossaryInDocuments(t *testing.T) {
	t.Parallel()
	require.NoError(t, filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && slices.Contains([]string{".git", "bin", "data", "dist", "node_modules", "testdata"}, d.Name()) {
			return fs.SkipDir
		}
		if !strings.HasSuffix(path, ".md") && d.Name() != "flags.txt" {
			return nil
		}
		text, err := os.ReadFile(path)
		for i, line := range strings.Split(string(text), "\n") {
			checkProse(t, path+":"+strconv.Itoa(i+1), line)
		}
		return err
	}))
}

func TestGlossaryIsShort(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile(filepath.Join(root, "ARCHITECTURE.md"))
	require.NoError(t, err)
	_, glossary, found := strings.Cut(string(text), "| term | meaning |\n")
	require.True(t, found)
	glossary, _, _ = strings.Cut(glossary, "\n\n")
	require.LessOrEqual(t, strings.Count(glossary, "\n| "), 45, "a new term replaces an old one")
}
