package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func writeFile(t *testing.T, dir, name, text string) {
	t.Helper()
	require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
}

func TestOnlyWholePassesAreLeftOut(t *testing.T) {
	t.Parallel()
	outcome := func(action, test string) string {
		return fmt.Sprintf(`{"Package":"p","Test":%q,"Action":%q}`+"\n", test, action)
	}
	const plain, shortened = "func TestA() {}", "func TestA() { testing.Short() }"
	const short, whole = "tests.short.1", "tests.whole.1"
	pass := outcome("pass", "TestA/b") + outcome("pass", "TestA")
	for name, c := range map[string]struct {
		source string
		file   string
		events string
		done   bool
	}{
		"whole form":      {shortened, whole, pass, true},
		"only one form":   {plain + "; func other() { testing.Short() }", short, pass, true},
		"short form":      {shortened, short, pass, false},
		"other tags":      {plain, "tests.wholeinvariants.1", pass, false},
		"not run":         {plain, whole, outcome("pass", "TestAB"), false},
		"not finished":    {plain, whole, outcome("pass", "TestA/b"), false},
		"failed":          {plain, whole, outcome("fail", "TestA"), false},
		"skipped":         {plain, whole, outcome("skip", "TestA"), false},
		"skipped subtest": {plain, whole, outcome("skip", "TestA/c/d") + pass, false},
		"other package":   {plain, whole, strings.ReplaceAll(pass, `"p"`, `"q"`), false},
		"helpers":         {"func TestA() { f() }; func f() { g() }; var g = difftest.Seeds", short, pass, false},
		"method":          {"func TestA() { f(a{}) }; type a = b; func (*b) M() { Seeds() }", short, pass, false},
		"renamed import":  {`import s "m/testshort"; func TestA() { s.Rounds(9) }`, short, pass, false},
		"TestMain":        {plain + "; func TestMain() { n = testshort.Rounds(9) }", short, pass, false},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			writeFile(t, dir, "a_test.go", "package p; "+c.source)
			writeFile(t, dir, "b_test.go", "package p_test; func Example() {}; func FuzzA() {}; func TestUnchosen() {}")
			writeFile(t, dir, c.file, c.events)
			var left, passed strings.Builder
			chosen := regexp.MustCompile("A|Example|Main")
			require.NoError(t, divide(&left, &passed, strings.NewReader("p "+dir), dir, "", chosen))
			if c.done {
				require.Equal(t, "p Example\np FuzzA\n", left.String())
				require.Equal(t, c.events, passed.String())
			} else {
				require.Equal(t, "p Example\np FuzzA\np TestA\n", left.String())
				require.Empty(t, passed.String())
			}
		})
	}
}

// readTests sees only test files. If other code read -short under a new name, its long forms would not run.
func TestNoOtherCodeReadsShort(t *testing.T) {
	t.Parallel()
	helper := regexp.MustCompile(`"testing"|/testshort"|/difftest"|package difftest`)
	check := func(path string, _ fs.DirEntry, err error) error {
		isCode := strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go")
		if err != nil || !isCode || filepath.Base(filepath.Dir(path)) == "testshort" {
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil || !helper.Match(text) {
			return err
		}
		source, err := parser.ParseFile(token.NewFileSet(), path, text, parser.SkipObjectResolution)
		require.NoError(t, err)
		users := nameUsers{}
		ast.Inspect(source, users.addDeclaration)
		for name := range users.leadingTo(shortNames) {
			require.Contains(t, shortNames, name, "%s depends on -short: add the name to shortNames", path)
		}
		return nil
	}
	for _, dir := range []string{"bench", "cmd", "integration", "internal", "pkg"} {
		require.NoError(t, filepath.WalkDir(filepath.Join("../../..", dir), check))
	}
}
