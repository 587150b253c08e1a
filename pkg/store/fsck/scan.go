package fsck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
	"logstore/pkg/objstore"
)

// ErrDamaged is wrapped by errors about damaged index files.
var ErrDamaged = errors.New("damaged index file")

// Referenced is a chunk that an index file references.
type Referenced struct {
	schema.ChunkName
	Series schema.SeriesID
	// Labels are those of the stream; only TSDB files have them next to the chunk.
	Labels labels.Labels
}

// Visitor has the callbacks of a scan. Nil functions are not called.
type Visitor struct {
	// Chunk is called with each referenced chunk. It may be called with a chunk more than once.
	Chunk func(n Referenced) error
	// Row is called with each row of a file of store boltdb-shipper, with the name of its bucket in the file and the
	// parsed row; err is set if it cannot be parsed.
	Row func(bucket string, key, value []byte, row schema.ParsedRow, err error) error
}

// Scan reads an index file of a table from the bucket.
func (b *Bucket) Scan(ctx context.Context, t *Table, f *File, v Visitor) error {
	path, err := b.temp(f.Name)
	if err != nil {
		return err
	}
	defer os.Remove(path)
	if err := b.fetch(ctx, t, f, path); err != nil {
		return fmt.Errorf("cannot read index file %s: %w", f.Key, err)
	}
	if err := ScanFile(path, f.TSDB(), f.Tenant, &b.Periods[t.Period], b.Periods, v); err != nil {
		return fmt.Errorf("cannot read index file %s: %w", f.Key, err)
	}
	return nil
}

// attempts is how often an object is fetched that arrives damaged: the fault may be in the transfer.
const attempts = 6

func (b *Bucket) fetch(ctx context.Context, t *Table, f *File, path string) error {
	var err error
	for range attempts {
		if err = b.fetchOnce(ctx, t, f, path); err == nil || errors.Is(err, objstore.ErrNotFound) || ctx.Err() != nil {
			return err
		}
	}
	return err
}

func (b *Bucket) fetchOnce(ctx context.Context, t *Table, f *File, path string) error {
	r, err := objstore.NewReader(ctx, b.Index[t.Period], f.Key)
	if err == nil {
		err = Unpack(path, r, f.Compressed(), f.TSDB())
	}
	if errors.Is(err, objstore.ErrCorrupt) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return err
}

// Unpack writes an index object to a file and checks it.
func Unpack(path string, object io.Reader, compressed, isTSDB bool) error {
	check := boltindex.Check
	if isTSDB {
		check = func(path string) error { return withTSDB(path, (*tsdb.Index).Check) }
	}
	err := boltindex.UnpackWith(path, object, compressed, check)
	if errors.Is(err, boltindex.ErrCorrupt) || errors.Is(err, tsdb.ErrCorrupt) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return err
}

// ScanFile reads an index file on the local disk. tenant is the owner of the file, empty for a file of all tenants.
func ScanFile(path string, isTSDB bool, tenant string, p *schema.PeriodConfig, periods schema.Periods, v Visitor) error {
	if isTSDB {
		return withTSDB(path, func(x *tsdb.Index) error { return scanTSDB(x, tenant, periods, v) })
	}
	f, err := boltindex.Open(path)
	if err != nil {
		return err
	}
	err = f.ViewBuckets(func(bucket string, c *boltindex.Cursor) error {
		for k, value := c.First(); k != nil; k, value = c.Next() {
			if err := visitRow(p, bucket, k, value, v); err != nil {
				return err
			}
		}
		return nil
	})
	return errors.Join(err, f.Close())
}

func visitRow(p *schema.PeriodConfig, bucket string, key, value []byte, v Visitor) error {
	row, err := p.ParseRow(key, value)
	if v.Row != nil {
		if err := v.Row(bucket, key, value, row, err); err != nil {
			return err
		}
	}
	if err != nil || row.Kind != schema.KindChunk || v.Chunk == nil {
		return nil //nolint:nilerr // Row was called
	}
	name, err := schema.ParseChunkKey(string(row.Chunk))
	if err != nil {
		if v.Row != nil {
			return v.Row(bucket, key, value, row, err)
		}
		return nil
	}
	return v.Chunk(Referenced{ChunkName: name, Series: row.Series})
}

func withTSDB(path string, fn func(x *tsdb.Index) error) error {
	b, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("cannot read TSDB index file: %w", err)
	}
	x, err := tsdb.Open(b)
	if err != nil {
		return err
	}
	return fn(x)
}

func scanTSDB(x *tsdb.Index, tenant string, periods schema.Periods, v Visitor) error {
	if v.Chunk == nil {
		return nil
	}
	return x.Each(func(f *tsdb.Found) error {
		n := Referenced{Series: schema.SeriesIDOf(f.Labels), Labels: f.Labels}
		for i := range f.Chunks {
			n.ChunkName = f.Chunks[i].Name(cmp.Or(tenant, f.Tenant), f.Fingerprint, periods)
			if err := v.Chunk(n); err != nil {
				return err
			}
		}
		return nil
	})
}
