package pipeline

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
	"logstore/pkg/logql/syntax"
)

// TestSearchesReadTheZonesOfTheirIDs has texts in which a longer, common word precedes the ID.
func TestSearchesReadTheZonesOfTheirIDs(t *testing.T) {
	for i := range 20 {
		id := fmt.Sprint("ab", 100000+i)
		want := skipindex.Wanted([]skipindex.Predicate{{skipindex.Text(id+"/", true)}})
		for _, form := range []string{"/internationalization/%s/pay", "url:/internationalization/%s/pay"} {
			query, err := syntax.ParseLog(fmt.Sprintf(`{a="b"} | __search__=~"? `+form+`"`, id))
			require.NoError(t, err)
			p, err := Build(query.Stages)
			require.NoError(t, err)
			require.True(t, p.Filters().Has(want), query.String())
		}
	}
}

// TestLargeBlocksOfUnreadValuesAreRead requires that the size of a block does not hide that its lines are needed.
func TestLargeBlocksOfUnreadValuesAreRead(t *testing.T) {
	a := &answer{question: question{valueOfKey, "status"}}
	require.True(t, a.readsLines(column.AppendConstant(nil, unread, 5000)))
	require.False(t, a.readsLines(column.AppendConstant(nil, "200", 5000)))
	require.False(t, a.readsLines(nil))
}
