package engine_test

import (
	"fmt"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// TestPartsOfFieldFilters checks which parts of skip indexes a filter on a field loads, and how many blocks it reads.
func TestPartsOfFieldFilters(t *testing.T) {
	for _, c := range []struct {
		filter string
		// perTimestamp is the number of entries that share a timestamp. With 7, most blocks touch their neighbours.
		perTimestamp int
		bloomFilters bool
		columns      bool
		read         int64
	}{
		{filter: `json | severity="error"`, perTimestamp: 1, columns: true},
		{filter: `__search__=~"? result:refused"`, perTimestamp: 1, columns: true},
		{filter: `json | severity!~"info|"`, perTimestamp: 7, columns: true},
		{filter: `json | note="remarkable"`, perTimestamp: 1, columns: true, bloomFilters: true, read: 1},
		{filter: `json | id="f00d0000000003ed"`, perTimestamp: 1, bloomFilters: true, read: 1},
	} {
		described := &skipindex.Options{BitsPerKey: 16, MaxBytes: 1 << 20, FieldBytes: 2000}
		src := enginetest.New(enginetest.Options{BlockEntries: 200, Described: described})
		for i := range 4000 {
			fields := fmt.Sprintf(`"severity":"info","result":"fine","note":"usual line %d"`, i)
			if i == 0x3ed || i == 600 && c.perTimestamp > 1 {
				fields = `"severity":"error","result":"refused","note":"remarkable"`
			}
			src.Add(labels.FromStrings("app", "a"), model.Entry{
				Timestamp: sceneBegin + int64(i/c.perTimestamp)*1e9,
				Line:      fmt.Sprintf(`{%s,"id":"f00d%012x"}`, fields, i),
			})
		}

		expr, err := syntax.Parse(`sum(count_over_time({app="a"} | ` + c.filter + ` [2h]))`)
		require.NoError(t, err)
		asker := newColumnAsker()
		got, err := asker.ask(t.Context(), src, difftest.Params{Expr: expr, End: sceneBegin + 4000e9, Instant: true})
		require.NoError(t, err)

		require.EqualValues(t, min(2, c.perTimestamp), got.(engine.Vector)[0].Points[0].V, "%+v", c)
		require.Equal(t, c.bloomFilters, src.Filters.Load() > 0, "%+v", c)
		require.Equal(t, c.columns, src.Columns.Load() > 0, "%+v", c)
		require.Equal(t, c.read, asker.last.BlocksDecompressed, "%+v", c)
	}
}
