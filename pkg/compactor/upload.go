package compactor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
)

// uploadFiles uploads the new files of a table, Config.UploadParallelism at a time, and returns their keys.
func (c *Compactor) uploadFiles(
	ctx context.Context, o *openTable, outputs []*output, stamp int64, merged bool,
) (published []string, err error) {
	// If nothing is left of a compaction group, no file replaces the superseded ones.
	outputs = slices.DeleteFunc(slices.Clone(outputs), func(out *output) bool { return out.rows == 0 })
	for batch := range slices.Chunk(outputs, c.cfg.UploadParallelism) {
		objects := make([][]byte, len(batch))
		var group errgroup.Group
		for i, out := range batch {
			group.Go(func() (err error) {
				out.name, objects[i], err = o.marshal(out, stamp, merged)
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
		if err := c.uploadAnnounced(ctx, o, keys, objects); err != nil {
			return nil, err
		}
		published = append(published, keys...)
	}
	return published, nil
}

// uploadAnnounced uploads index files while a notice names them. After an error the notice stays, and the next pass
// revokes the files that are missing.
func (c *Compactor) uploadAnnounced(ctx context.Context, o *openTable, keys []string, objects [][]byte) error {
	if len(keys) == 0 {
		return nil
	}
	announced := c.newNotice(o.bucket, kindUpload, strings.Join(keys, "\n"))
	announced.Files = keys
	if err := announced.write(ctx); err != nil {
		return err
	}
	group, groupCtx := errgroup.WithContext(ctx)
	for i, key := range keys {
		group.Go(func() error {
			if err := o.bucket.Put(groupCtx, key, objects[i]); err != nil {
				return fmt.Errorf("cannot upload %s: %w", key, err)
			}
			c.metrics.bytesUploaded.Add(float64(len(objects[i])))
			return pointUploaded.Hit()
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return announced.remove(ctx)
}
