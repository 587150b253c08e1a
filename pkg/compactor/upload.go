package compactor

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"slices"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/shipper"
)

// maxBatchRows bounds the rows of the files that are encoded and in memory together. A larger file is encoded alone.
const maxBatchRows = 1 << 20

// batches yields the outputs in batches of at most n files and maxBatchRows rows.
func batches(outputs []*output, n int) iter.Seq[[]*output] {
	return func(yield func([]*output) bool) {
		for len(outputs) > 0 {
			end, rows := 1, outputs[0].rows
			for ; end < min(n, len(outputs)) && rows+outputs[end].rows <= maxBatchRows; end++ {
				rows += outputs[end].rows
			}
			if !yield(outputs[:end]) {
				return
			}
			outputs = outputs[end:]
		}
	}
}

// uploadFiles uploads the new files of a table, up to Config.UploadParallelism at a time, and returns their keys.
func (s *tableStore) uploadFiles(
	ctx context.Context, term *leader.Term, o *openTable, outputs []*output, stamp int64, merged bool,
) (published []string, err error) {
	// If nothing is left of a compaction group, no file replaces the superseded ones.
	outputs = slices.DeleteFunc(slices.Clone(outputs), func(out *output) bool { return out.rows == 0 })
	for batch := range batches(outputs, s.cfg.UploadParallelism) {
		objects, shorts := make([][]byte, len(batch)), make([]shipper.ShortForm, len(batch))
		var group errgroup.Group
		for i, out := range batch {
			group.Go(func() (err error) {
				out.name, objects[i], err = o.marshal(out, stamp, merged)
				if !o.isTSDB() {
					shorts[i] = shipper.Shorten(out.path, o.p, o.day, out.file().Key(o.prefix()), len(objects[i]))
				}
				return errors.Join(err, os.Remove(out.path))
			})
		}
		if err := group.Wait(); err != nil {
			return nil, err
		}
		var keys []string
		for _, out := range batch {
			if out.name != "" {
				keys = append(keys, out.file().Key(o.p.TableKey(o.name)))
			}
		}
		objects = slices.DeleteFunc(objects, func(object []byte) bool { return object == nil })
		if err := s.uploadAnnounced(ctx, term, o, keys, objects); err != nil {
			return nil, err
		}
		for _, short := range shorts {
			short.Put(ctx, o.bucket, s.logger)
		}
		published = append(published, keys...)
	}
	return published, nil
}

// uploadAnnounced uploads index files while a notice names them. After an error the notice stays, and the next pass
// revokes the files that are missing.
func (s *tableStore) uploadAnnounced(
	ctx context.Context, term *leader.Term, o *openTable, keys []string, objects [][]byte,
) error {
	if len(keys) == 0 {
		return nil
	}
	announced, err := term.AnnounceUpload(ctx, o.bucket, keys)
	if err != nil {
		return err
	}
	group, groupCtx := errgroup.WithContext(ctx)
	for i, key := range keys {
		group.Go(func() error {
			if err := o.bucket.Put(groupCtx, key, objects[i]); err != nil {
				return fmt.Errorf("cannot upload %s: %w", key, err)
			}
			s.metrics.bytesUploaded.Add(float64(len(objects[i])))
			return pointUploaded.Hit()
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return announced.Remove(ctx)
}
