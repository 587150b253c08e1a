package lint

import (
	"bufio"
	"bytes"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	root   = "../.."
	module = "logstore/"
	// maxLines is the maximum length of a source file.
	maxLines = 800
)

// sources calls fn for each Go file in the code directories, with its package path in the module. Like the go command
// it skips testdata, which has modules of its own.
func sources(t *testing.T, fn func(path, pkg string, imports []string)) {
	t.Helper()
	for _, top := range []string{"cmd", "pkg", "internal", "integration"} {
		err := filepath.WalkDir(filepath.Join(root, top), func(path string, d fs.DirEntry, err error) error {
			if d != nil && d.IsDir() && d.Name() == "testdata" {
				return fs.SkipDir
			}
			if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") {
				return err
			}
			f, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ImportsOnly)
			if err != nil {
				return err
			}
			var imports []string
			for _, spec := range f.Imports {
				name, err := strconv.Unquote(spec.Path.Value)
				if err != nil {
					return err
				}
				imports = append(imports, name)
			}
			pkg, err := filepath.Rel(root, filepath.Dir(path))
			fn(path, filepath.ToSlash(pkg), imports)
			return err
		})
		require.NoError(t, err)
	}
}

// table returns the rows of the first Markdown table under a heading of ARCHITECTURE.md.
func table(t *testing.T, heading string) [][]string {
	t.Helper()
	return tables(t, heading)[0]
}

// tables returns the rows of each Markdown table under a heading of ARCHITECTURE.md.
func tables(t *testing.T, heading string) [][][]string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, "ARCHITECTURE.md"))
	require.NoError(t, err)
	_, text, ok := bytes.Cut(text, []byte("\n## "+heading+"\n"))
	require.True(t, ok, "no heading %q", heading)
	var all [][][]string
	inTable := false
	sc := bufio.NewScanner(bytes.NewReader(text))
	for sc.Scan() {
		line := sc.Text()
		if strings.HasPrefix(line, "## ") {
			break
		}
		if strings.HasPrefix(line, "|---") {
			all, inTable = append(all, nil), true
			continue
		}
		if inTable = inTable && strings.HasPrefix(line, "|"); !inTable {
			continue
		}
		cells := strings.Split(strings.Trim(line, "|"), "|")
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}
		all[len(all)-1] = append(all[len(all)-1], cells)
	}
	require.NotEmpty(t, all, "no table under %q", heading)
	return all
}

// layers returns the layer of each directory of the tree.
func layers(t *testing.T) map[string]int {
	t.Helper()
	layers := map[string]int{}
	for _, row := range table(t, "The tree") {
		n, err := strconv.Atoi(row[0])
		require.NoError(t, err)
		layers[strings.Trim(row[1], "`")] = n
	}
	return layers
}

// owner returns the row that a package belongs to: its own, or that of the nearest parent directory.
func owner(layers map[string]int, pkg string) (string, bool) {
	for p := pkg; p != "."; p = filepath.Dir(p) {
		if _, ok := layers[p]; ok {
			return p, true
		}
	}
	return "", false
}

func TestLayers(t *testing.T) {
	t.Parallel()
	layers := layers(t)
	seen := map[string]bool{}
	sources(t, func(path, pkg string, imports []string) {
		if strings.HasPrefix(pkg, "integration") {
			return
		}
		from, ok := owner(layers, pkg)
		if !ok {
			t.Errorf("%s: package %s is in no layer of ARCHITECTURE.md", path, pkg)
			return
		}
		seen[from] = true
		if strings.HasSuffix(path, "_test.go") {
			return
		}
		for _, imp := range imports {
			target, ok := strings.CutPrefix(imp, module)
			if !ok {
				continue
			}
			to, ok := owner(layers, target)
			if to == from {
				continue
			}
			if !ok || layers[to] >= layers[from] {
				t.Errorf("%s: %s (layer %d) imports %s (layer %d)", path, from, layers[from], to, layers[to])
			}
		}
	})
	for pkg := range layers {
		if !seen[pkg] {
			t.Errorf("ARCHITECTURE.md names %s, which has no code", pkg)
		}
	}
}

// TestTreeNamesSubdirectories checks the last column of the tree, for the directories of pkg.
func TestTreeNamesSubdirectories(t *testing.T) {
	t.Parallel()
	for _, row := range table(t, "The tree") {
		dir := strings.Trim(row[1], "`")
		if !strings.HasPrefix(dir, "pkg/") {
			continue
		}
		entries, err := os.ReadDir(filepath.Join(root, dir))
		require.NoError(t, err)
		var names []string
		for _, e := range entries {
			if e.IsDir() && e.Name() != "testdata" {
				names = append(names, e.Name())
			}
		}
		require.Equal(t, strings.Join(names, ", "), row[3], "packages below %s in ARCHITECTURE.md", dir)
	}
}

// TestTreeNamesIntegrationTests compares the second table of the tree with the directories of integration.
func TestTreeNamesIntegrationTests(t *testing.T) {
	t.Parallel()
	all := tables(t, "The tree")
	require.Len(t, all, 2)
	var named, found []string
	for _, row := range all[1] {
		named = append(named, strings.Split(strings.ReplaceAll(row[0], "`", ""), ", ")...)
	}
	entries, err := os.ReadDir(filepath.Join(root, "integration"))
	require.NoError(t, err)
	for _, e := range entries {
		assert.NotEqual(t, ".go", filepath.Ext(e.Name()), "integration/%s belongs into a directory", e.Name())
		if e.IsDir() && e.Name() != "testdata" {
			found = append(found, e.Name())
		}
	}
	assert.ElementsMatch(t, named, found, "directories of integration: ARCHITECTURE.md, then the tree")
}

func TestDependencyBoundaries(t *testing.T) {
	t.Parallel()
	importsOf := map[string][]string{}
	sources(t, func(path, pkg string, imports []string) {
		if isTest := strings.HasSuffix(path, "_test.go") || strings.HasPrefix(pkg, "integration/"); !isTest {
			name := strings.TrimPrefix(pkg, "pkg/")
			importsOf[name] = append(importsOf[name], imports...)
		}
	})
	for _, row := range table(t, "Dependency boundaries") {
		dependency, allowed := row[0], strings.Split(row[1], ", ")
		var importers []string
		for name, imports := range importsOf {
			uses := slices.ContainsFunc(imports, func(imp string) bool {
				return imp == dependency || strings.HasPrefix(imp, dependency+"/")
			})
			if uses {
				importers = append(importers, name)
			}
		}
		assert.ElementsMatch(t, allowed, importers, "packages that import %s: ARCHITECTURE.md, then the code", dependency)
	}
}

var embedsTestdata = regexp.MustCompile(`(?m)^//go:embed .*\btestdata\b`)

// TestHouseRules checks that each package has a doc.go, that no file is too long, that no package is a catch-all, and
// that the program contains no testdata.
func TestHouseRules(t *testing.T) {
	t.Parallel()
	junk := map[string]bool{"util": true, "utils": true, "common": true, "helpers": true, "types": true, "base": true, "v2": true}
	packages := map[string]bool{}
	sources(t, func(path, pkg string, _ []string) {
		packages[pkg] = true
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		if n := bytes.Count(text, []byte("\n")); n > maxLines {
			t.Errorf("%s has %d lines; split it, %d is the most", path, n, maxLines)
		}
		if embedsTestdata.Match(text) {
			t.Errorf("%s: the program has files of testdata in it; give them a name beside the code", path)
		}
	})
	for pkg := range packages {
		if junk[filepath.Base(pkg)] {
			t.Errorf("package %s: a name that says nothing", pkg)
		}
		if _, err := os.Stat(filepath.Join(root, pkg, "doc.go")); err != nil && !strings.HasPrefix(pkg, "cmd/") {
			t.Errorf("package %s has no doc.go", pkg)
		}
	}
}
