package series

import (
	"bytes"
	"fmt"
	"slices"

	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
)

// DecodeSet decodes the streams of a tenant from the series and label rows of a file.
func DecodeSet(f *boltindex.File, p *schema.PeriodConfig, tenant string, day int64) (*Set, error) {
	var series []schema.Series
	var names []string
	valueCount := 0
	err := f.View(tenant, func(c *boltindex.Cursor) error {
		rows, parser := tsdb.NewRows(p), p.NewSeriesRowParser()
		shards := p.SeriesPrefixes(tenant, day)
		for i, prefix := range shards {
			rows.Reset() // The small map of one shard is faster than a large one.
			err := c.Scan(prefix, func(key, value []byte) error {
				row, err := parser.Parse(key, value)
				if err == nil {
					rows.AddParsed(row)
				}
				return err
			})
			if err != nil {
				return err
			}
			series = rows.AppendSeries(series)
			if i == 0 {
				series = slices.Grow(series, len(series)*(len(shards)-1)) // The other shards are about as large.
			}
			shardNames, values := rows.Labels()
			names, valueCount = append(names, shardNames...), valueCount+len(values)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("cannot read series of %s in %s: %w", tenant, f.Path(), err)
	}
	return newSet(series, names, valueCount), nil
}

// LookupChunks adds to series, ascending by id, their chunks in a file that overlap the milliseconds [from, through].
// Both the ids and the rows ascend, so the cursor seeks only if the next row does not match.
func LookupChunks(f *boltindex.File, tenant string, day, from, through int64, series []schema.Series) error {
	err := f.View(tenant, func(c *boltindex.Cursor) error {
		var seek, key, value []byte
		var found []schema.ChunkName
		for i := range series {
			seek = schema.AppendChunkPrefix(seek[:0], tenant, day, series[i].ID)
			prefix := len(seek)
			if bytes.Compare(key, seek) < 0 {
				if key, value = c.Seek(schema.AppendChunkSeek(seek, day, from)); key == nil {
					return nil
				}
			}
			for ; bytes.HasPrefix(key, seek[:prefix]); key, value = c.Next() {
				name, ok, err := chunkOfRow(tenant, key, prefix, value)
				if err != nil {
					return err
				}
				if ok && name.Through >= from && name.From <= through {
					found = append(found, name)
				}
			}
			if len(found) > 0 {
				addChunks(&series[i], slices.Clone(found))
				found = found[:0]
			}
			if key == nil {
				return nil
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("cannot read chunks of %s in %s: %w", tenant, f.Path(), err)
	}
	return nil
}

// chunkOfRow parses a chunk row. At the offset in the row's key, the end of the chunk, its object key and the kind of
// the row follow. ok is false for rows without a chunk of the tenant.
func chunkOfRow(tenant string, key []byte, offset int, value []byte) (name schema.ChunkName, ok bool, err error) {
	chunk, ok := schema.ChunkKeyOfRange(key[offset:])
	if !ok {
		return name, false, nil
	}
	if name, err = schema.ParseChunkKeyOf(tenant, chunk); err != nil {
		return name, false, fmt.Errorf("row %q: %w", key, err)
	}
	name.SetSize(value)
	return name, name.Tenant == tenant, nil
}
