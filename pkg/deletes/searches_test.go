package deletes

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/syntax"
)

func TestRefusesWhatLokiCannotRead(t *testing.T) {
	for stages, refused := range map[string]bool{
		`| __search__=~"? user:ann"`:          true,
		`| json sku="items[*].sku" | sku="a"`: true,
		`| json sku="items[0].sku" | sku="a"`: false,
		`|= "items[*]"`:                       false,
	} {
		t.Run(stages, func(t *testing.T) {
			q, err := syntax.ParseLog(`{app="shop"} ` + stages)
			require.NoError(t, err)
			require.Equal(t, refused, refuseSearch(q) != nil)
		})
	}
}
