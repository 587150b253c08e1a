package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestSwitchesKnowAllNodes finds the type switches that descend into LogQL expressions: those with a case for two of
// the nodes that have operands. Each must decide about all such nodes, since it would skip another one in silence.
func TestSwitchesKnowAllNodes(t *testing.T) {
	t.Parallel()
	const syntax = "pkg/logql/syntax"
	fset, files := token.NewFileSet(), []*ast.File{}
	var nodes []string
	sources(t, func(name, pkg string, imports []string) {
		isSyntax := strings.HasSuffix(pkg, "logql/syntax")
		importsSyntax := slices.ContainsFunc(imports, func(path string) bool { return strings.HasSuffix(path, syntax) })
		if strings.HasSuffix(name, "_test.go") || (!isSyntax && !importsSyntax) {
			return
		}
		file, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		files = append(files, file)
		if isSyntax {
			nodes = append(nodes, nodesWithOperands(file)...)
		}
	})
	require.Contains(t, nodes, "BinaryExpr")

	checked := 0
	for _, file := range files {
		for node := range ast.Preorder(file) {
			choice, ok := node.(*ast.TypeSwitchStmt)
			if !ok {
				continue
			}
			missing := slices.Clone(nodes)
			for _, clause := range choice.Body.List {
				for _, named := range clause.(*ast.CaseClause).List {
					name := strings.TrimPrefix(strings.TrimPrefix(types.ExprString(named), "*"), "syntax.")
					missing = slices.DeleteFunc(missing, func(node string) bool { return node == name })
				}
			}
			if len(nodes)-len(missing) >= 2 {
				at := fset.Position(choice.Pos())
				assert.Empty(t, missing, "the switch at %s:%d lacks nodes", filepath.Clean(at.Filename), at.Line)
				checked++
			}
		}
	}
	require.GreaterOrEqual(t, checked, 12)
}

// nodesWithOperands returns the exported structs of a file that have a field of one or more SampleExpr.
func nodesWithOperands(file *ast.File) (names []string) {
	isOperand := func(f *ast.Field) bool { return strings.TrimPrefix(types.ExprString(f.Type), "[]") == "SampleExpr" }
	for node := range ast.Preorder(file) {
		if spec, ok := node.(*ast.TypeSpec); ok && spec.Name.IsExported() {
			if fields, ok := spec.Type.(*ast.StructType); ok && slices.ContainsFunc(fields.Fields.List, isOperand) {
				names = append(names, spec.Name.Name)
			}
		}
	}
	return names
}
