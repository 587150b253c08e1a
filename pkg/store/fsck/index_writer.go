package fsck

import (
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper"
)

// entriesOfUpload is the number of chunks whose tables are built at a time. A shipper maps all its files into memory.
const entriesOfUpload = 25 * batchSize

// WithIndex calls fn with an index, and uploads its tables only after fn has succeeded. uploader takes the place of the
// ingester's ID in the names of the files. The entries wait on the disk, so their number does not affect the memory.
func (b *Bucket) WithIndex(ctx context.Context, uploader string, fn func(Index) error) error {
	file, err := os.CreateTemp(b.Dir, "entries-*")
	if err != nil {
		return fmt.Errorf("cannot create a temporary file for the index: %w", err)
	}
	defer os.Remove(file.Name())
	defer file.Close()
	if err := fn(spool{gob.NewEncoder(file)}); err != nil {
		return err
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	for batches, isDone := gob.NewDecoder(file), false; !isDone; {
		if isDone, err = b.upload(ctx, uploader, batches); err != nil {
			return fmt.Errorf("cannot upload index tables: %w", err)
		}
	}
	return nil
}

// spool is an Index that writes its batches to a temporary file.
type spool struct{ batches *gob.Encoder }

// spooledEntry is a schema.IndexEntry that gob can encode.
type spooledEntry struct {
	Ref         model.ChunkRef
	Labels      []labels.Label
	KB, Entries uint32
}

// Put implements Index.
func (s spool) Put(_ context.Context, entries []schema.IndexEntry) error {
	batch := make([]spooledEntry, len(entries))
	for i, e := range entries {
		batch[i] = spooledEntry{Ref: e.Ref, KB: e.KB, Entries: e.Entries}
		e.Labels.Range(func(l labels.Label) { batch[i].Labels = append(batch[i].Labels, l) })
	}
	return s.batches.Encode(batch)
}

// upload builds and uploads the tables of the next batches, and reports whether these were the last.
func (b *Bucket) upload(ctx context.Context, uploader string, batches *gob.Decoder) (isDone bool, err error) {
	cfg := shipper.DefaultConfig
	cfg.ActiveIndexDirectory, cfg.CacheLocation = filepath.Join(b.Dir, "active"), filepath.Join(b.Dir, "cache")
	cfg.TSDBActiveDirectory, cfg.TSDB.CacheLocation = cfg.ActiveIndexDirectory, filepath.Join(b.Dir, "tsdb-cache")
	cfg.IngesterID, cfg.BuildPerTenantIndex = uploader, b.PerTenantIndex
	ship, err := shipper.New(cfg, shipper.Deps{
		Periods: b.Periods,
		Bucket:  func(i int) objstore.Bucket { return b.Index[i] },
		Logger:  slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return false, err
	}
	// Tables that were not uploaded are useless: the next run starts from scratch.
	defer os.RemoveAll(cfg.ActiveIndexDirectory)
	for indexed := 0; indexed < entriesOfUpload; {
		var batch []spooledEntry
		err := batches.Decode(&batch)
		if isDone = errors.Is(err, io.EOF); isDone {
			break
		}
		if err != nil {
			return false, err
		}
		entries := make([]schema.IndexEntry, len(batch))
		for i, e := range batch {
			entries[i] = schema.IndexEntry{Ref: e.Ref, Labels: labels.New(e.Labels...), KB: e.KB, Entries: e.Entries}
		}
		if err := ship.Put(ctx, entries); err != nil {
			return false, err
		}
		indexed += len(entries)
	}
	if err := ship.Flush(ctx); err != nil {
		return false, err
	}
	ended, cancel := context.WithCancel(context.WithoutCancel(ctx))
	cancel()
	return isDone, ship.Run(ended)
}
