package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// qualifiedName matches `package.Name` and `package.Type.method`.
var qualifiedName = regexp.MustCompile("`(([a-z]+)\\.\\w+(?:\\.\\w+)?)`")

// TestArchitectureNamesExist keeps the paths of a push and of a query in step with the code.
func TestArchitectureNamesExist(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile(filepath.Join(root, "ARCHITECTURE.md"))
	require.NoError(t, err)
	mentions := qualifiedName.FindAllStringSubmatch(string(text), -1)

	files := map[string][]string{}
	sources(t, func(file, pkg string, _ []string) {
		if !strings.HasSuffix(file, "_test.go") {
			files[path.Base(pkg)] = append(files[path.Base(pkg)], file)
		}
	})
	declared, checked := map[string]map[string]bool{}, 0
	for _, m := range mentions {
		name, pkg := m[1], m[2]
		if strings.HasSuffix(name, ".go") {
			continue
		}
		if declared[pkg] == nil {
			declared[pkg] = declarations(t, pkg, files[pkg])
		}
		assert.True(t, declared[pkg][name], "ARCHITECTURE.md names %s, which does not exist", name)
		checked++
	}
	require.Positive(t, checked)
}

// declarations returns the qualified names of the types, functions and methods in some files of a package.
func declarations(t *testing.T, pkg string, files []string) map[string]bool {
	t.Helper()
	names := map[string]bool{}
	for _, file := range files {
		f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.TypeSpec:
				names[pkg+"."+n.Name.Name] = true
			case *ast.FuncDecl:
				owner := pkg
				if n.Recv != nil {
					owner += "." + strings.TrimPrefix(types.ExprString(n.Recv.List[0].Type), "*")
				}
				names[owner+"."+n.Name.Name] = true
				return false
			}
			return true
		})
	}
	return names
}
