package componentconfig

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/config"
	"logstore/pkg/limits"
)

// TestEveryLimit checks that each limit is used or listed as without effect. Components read the limits for each tenant, so
// no Config shows which of them are used. But their fields have unique names: a limit whose field no package mentions has
// no effect.
func TestEveryLimit(t *testing.T) {
	named := map[string]bool{}
	err := filepath.WalkDir("../..", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() && path == "../../limits" {
			return filepath.SkipDir
		}
		if filepath.Dir(path) == "../../config" || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		ast.Inspect(file, func(n ast.Node) bool {
			if s, ok := n.(*ast.SelectorExpr); ok {
				named[s.Sel.Name] = true
			}
			return true
		})
		return nil
	})
	require.NoError(t, err)
	require.True(t, named["MaxLineSize"])
	lims := reflect.TypeFor[limits.Limits]()
	for i := range lims.NumField() {
		f := lims.Field(i)
		key, _, _ := strings.Cut(f.Tag.Get("loki"), ",")
		if key == "" || key == "otlp_config" { // pkg/limits itself converts it to rules
			continue
		}
		require.Equal(t, !named[f.Name], config.WithoutEffect("limits_config."+key), "%s: obey it, or name it in pkg/config/unread.txt, and not both", key)
	}
	_, err = os.Stat("../../app")
	require.NoError(t, err)
}
