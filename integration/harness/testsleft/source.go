package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	// shortNames are the names through which a test learns of -short: testing.Short, package testshort, and the
	// seeds of package difftest. TestNoOtherCodeReadsShort keeps this list complete.
	shortNames = []string{"testing.Short", "testshort", "Seeds", "DistinctSeeds"}
	testName   = regexp.MustCompile(`^(Test|Fuzz|Example)`)
)

// readTests returns the tests, fuzz targets and examples of a directory, whatever their build constraints are.
// The value says whether the test may have a short form: whether declarations lead from it to one of shortNames.
func readTests(dir string) (map[string]bool, error) {
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var tests []string
	users := nameUsers{}
	for _, file := range files {
		if !strings.HasSuffix(file.Name(), "_test.go") {
			continue
		}
		path := filepath.Join(dir, file.Name())
		source, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		ast.Inspect(source, users.addDeclaration)
		for _, declaration := range source.Decls {
			if f, ok := declaration.(*ast.FuncDecl); ok && f.Recv == nil && testName.MatchString(f.Name.Name) {
				tests = append(tests, f.Name.Name)
			}
		}
	}

	readsShort := users.leadingTo(shortNames)
	// TestMain and init may prepare any test, and any test may use the names of a dot import.
	all := readsShort["TestMain"] || readsShort["init"] || readsShort["."]
	hasShortForm := map[string]bool{}
	for _, name := range tests {
		hasShortForm[name] = all || readsShort[name]
	}
	delete(hasShortForm, "TestMain")
	return hasShortForm, nil
}

// nameUsers maps a name to the names of the top-level declarations that mention it.
type nameUsers map[string][]string

// addDeclaration is a visitor for ast.Inspect that does not descend into declarations.
func (u nameUsers) addDeclaration(node ast.Node) bool {
	switch d := node.(type) {
	case *ast.FuncDecl:
		u.add(d.Name.Name, namesIn(d)...)
		if d.Recv != nil {
			// Code outside the tests may call the method through an interface, so its type stands for it.
			u.add(namesIn(d.Recv.List[0].Type)[0], d.Name.Name)
		}
	case *ast.TypeSpec:
		u.add(d.Name.Name, namesIn(d)...)
	case *ast.ValueSpec:
		for _, name := range d.Names {
			u.add(name.Name, namesIn(d)...)
		}
	case *ast.ImportSpec:
		if d.Name != nil {
			original := filepath.Base(strings.Trim(d.Path.Value, `"`))
			u.add(d.Name.Name, original, original+".Short")
		}
	default:
		return true
	}
	return false
}

func (u nameUsers) add(user string, names ...string) {
	for _, name := range names {
		u[name] = append(u[name], user)
	}
}

// leadingTo returns the names themselves, their users, the users of those, and so on.
func (u nameUsers) leadingTo(names []string) map[string]bool {
	found := map[string]bool{}
	for queue := slices.Clone(names); len(queue) > 0; queue = queue[1:] {
		if name := queue[0]; !found[name] {
			found[name] = true
			queue = append(queue, u[name]...)
		}
	}
	return found
}

// namesIn returns all identifiers, and qualified ones also with their qualifier.
func namesIn(root ast.Node) (names []string) {
	for node := range ast.Preorder(root) {
		switch n := node.(type) {
		case *ast.Ident:
			if n.Name != "_" {
				names = append(names, n.Name)
			}
		case *ast.SelectorExpr:
			if qualifier, ok := n.X.(*ast.Ident); ok {
				names = append(names, qualifier.Name+"."+n.Sel.Name)
			}
		}
	}
	return names
}
