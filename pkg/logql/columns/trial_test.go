package columns

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLargeSearchesKeepTheColumnsOfADashboard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const panelBlocks, searchBlocks = 400, 3000 // The cache holds about 1,000 columns.
		c := New(Config{MemoryBytes: 1 << 20}, nil)
		values := columnOf(strings.Repeat("x", 480))
		for i := range panelBlocks {
			c.Put(blockOf(i), 5, values, 1<<20)
		}
		for search := 1; search < 12; search++ {
			for i := range panelBlocks {
				require.NotNil(t, get(t, c, blockOf(i)), "the dashboard has lost a column")
			}
			kept := 0
			for i := range searchBlocks {
				id := blockOf(search*searchBlocks + i)
				require.NotNil(t, c.PutOnTrial(id, 5, values, 1<<20).Data)
				if get(t, c, id) != nil {
					kept++
				}
			}
			require.Greater(t, kept, 200, "each period has room for a search")
			time.Sleep(trialPeriod)
		}
	})
}
