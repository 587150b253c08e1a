package engine

import (
	"context"
	"time"

	"github.com/cespare/xxhash/v2"

	"logstore/internal/cpupool"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// columnScan finds the columns that a range aggregation can read in place of lines, and requests the missing ones to be
// built.
type columnScan struct {
	*pipeline.Columnar
	cache *columns.Cache
	// sources are what extracts the columns, each once.
	sources []columns.ID
	// request identifies the user's request, and tenant is the hash of the tenant, unless there are several.
	request uint32
	tenant  uint64
	// parts are the parts of skip indexes that are read to make use of columns. There are none if some column is neither
	// in skip indexes nor cached for any block.
	parts skipindex.Parts
	// allStored is set if skip indexes may have each of the columns.
	allStored bool
	// building and stopBuilding are those of the query.
	building     context.Context
	stopBuilding context.CancelFunc
}

// newColumnScan returns nil for a plan that needs the lines, and without a cache.
func (q *query) newColumnScan(ctx context.Context, plan *rangePlan) *columnScan {
	if q.columns == nil {
		return nil
	}
	columnar := plan.pipe.Columnar()
	if columnar == nil {
		return nil
	}
	c := &columnScan{Columnar: columnar, cache: q.columns, request: logql.FetchStatsOf(ctx).Request()}
	c.building, c.stopBuilding = q.building, q.stopBuilding
	if id, err := tenant.ID(ctx); err == nil {
		c.tenant = xxhash.Sum64String(id)
	}
	missing, some := false, false
	c.allStored = true
	for i := range c.Columns {
		spec := &c.Columns[i]
		c.parts |= spec.Parts()
		c.allStored = c.allStored && spec.Parts() != 0
		missing = missing || spec.Parts() == 0 && !c.cache.Has(spec.ID) && !spec.Optional()
		some = some || spec.Parts() != 0 || c.cache.Has(spec.ID)
		if n := len(c.sources); n == 0 || c.sources[n-1] != spec.Source {
			c.sources = append(c.sources, spec.Source)
		}
	}
	if c.parts |= skipindex.Columns; missing || !some {
		c.parts = 0
	}
	return c
}

// blockID returns the name of a block of a stream.
func (c *columnScan) blockID(st *stream, first, last int64, entries int, sum uint32, length int) columns.BlockID {
	id := columns.BlockID{Tenant: c.tenant, MinTime: first, MaxTime: last, Entries: uint32(entries), Sum: sum, Length: uint32(length)}
	if of := st.labels.Get(model.TenantLabel); of != "" && c.tenant == 0 {
		id.Tenant = xxhash.Sum64String(of)
	}
	return id
}

// find returns the columns of a described block, from its skip index or else from the cache. Those that its stream
// does not need are empty. ok is false if one is missing.
func (c *columnScan) find(st *stream, a *blockRead) (found []columns.Encoded, ok bool) {
	sum, length, ok := a.blockIndex.Sum(a.number)
	if !ok {
		return nil, false
	}
	d := a.described
	id := c.blockID(st, d.MinTime, d.MaxTime, d.Entries, sum, length)
	found = make([]columns.Encoded, len(c.Columns))
	if c.RulesOut(st.labels, d) {
		return found, true
	}
	if !c.Admits(d) {
		return nil, false
	}
	for i := range c.Columns {
		if !c.Needs(i, st.labels) {
			continue
		}
		if found[i].Data, ok = c.Stored(i, d); ok {
			if found[i].Data != nil {
				c.cache.CountStored()
			}
			continue
		}
		if found[i], ok = c.cache.Get(&id, c.Columns[i].ID); !ok {
			return nil, false
		}
	}
	return found, true
}

// readsLines reports whether the columns of a block leave some of its lines open.
func (c *columnScan) readsLines(a *blockRead) bool {
	for i := range a.columns {
		if c.Columns[i].ReadsLines(a.columns[i].Data) {
			return true
		}
	}
	return false
}

// ask records that the lines of a block are read because columns are missing. If that happened to another query before,
// the columns are built from the block in the background.
func (c *columnScan) ask(st *stream, block *chunk.Block) {
	if !block.Compressed() {
		return
	}
	id, again := c.blockID(st, block.MinTime, block.MaxTime, block.Entries, block.Sum(), block.Bytes()), false
	for _, source := range c.sources {
		again = c.cache.Ask(&id, source, c.request) || again
	}
	if !again {
		return
	}
	var wanted []columns.ID
	for i := range c.Columns {
		if c.Needs(i, st.labels) {
			wanted = append(wanted, c.Columns[i].ID)
		}
	}
	held := *block
	c.cache.Build(&id, wanted, int64(held.Bytes()), func(wanted []columns.ID) { c.build(&id, &held, wanted) })
}

// maxBuildTime bounds the time for the columns of one block. No client waits for them, so no timeout of a query does.
const maxBuildTime = 2 * time.Second

// build builds columns of a block. There are none of one that cannot be read. If the query was cancelled, or one of its
// blocks took too long, its remaining blocks are left to a later query.
func (c *columnScan) build(id *columns.BlockID, block *chunk.Block, wanted []columns.ID) {
	if c.building.Err() != nil {
		return
	}
	defer time.AfterFunc(maxBuildTime, c.stopBuilding).Stop()
	slot := cpupool.NewSlot(c.building)
	defer slot.Release()
	b := chunk.GetBatch()
	defer chunk.PutBatch(b)
	if b.Decompress(block) != nil || b.Decode() != nil || b.Len() != block.Entries {
		for _, column := range wanted {
			c.cache.Refuse(id, column)
		}
		return
	}
	c.Extract(slot, b, wanted, func(column columns.ID, values *columns.Builder) { c.cache.Put(id, column, values, len(b.Buf)) })
}
