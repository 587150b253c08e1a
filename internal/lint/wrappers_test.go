package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	chunkInterface = regexp.MustCompile(`^logql\.(LazyChunk|ReplicaChunk|BlockIndex|ReplicaIndex)$`)
	chunkDefaults  = regexp.MustCompile(`^logql\.(Unindexed|NotResident)$`)
)

// A wrapper that inherits methods compiles although it has forgotten one, which may show deleted lines.
func TestWrappersOfChunksEmbedNothing(t *testing.T) {
	t.Parallel()
	var embedding []string
	sources(t, func(file, pkg string, imports []string) {
		isTest := strings.HasSuffix(file, "_test.go") || strings.Contains(pkg, "logqltest")
		if isTest || !slices.Contains(imports, module+"pkg/logql") {
			return
		}
		f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		for node := range ast.Preorder(f) {
			if spec, ok := node.(*ast.TypeSpec); ok && wrapsAndEmbeds(spec.Type) {
				embedding = append(embedding, f.Name.Name+"."+spec.Name.Name)
			}
		}
	})
	// This type only keeps the bounds beside a chunk, and overrides nothing.
	assert.Equal(t, []string{"blockplan.Chunk"}, embedding)
}

func wrapsAndEmbeds(declared ast.Expr) bool {
	s, ok := declared.(*ast.StructType)
	if !ok {
		return false
	}
	wraps, embeds := false, false
	for _, field := range s.Fields.List {
		name := types.ExprString(field.Type)
		wraps = wraps || chunkInterface.MatchString(name)
		if field.Names == nil {
			embeds = embeds || chunkInterface.MatchString(name) || chunkDefaults.MatchString(name)
		}
	}
	return wraps && embeds
}
