package marks

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"logstore/internal/truncate"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// Mark is a chunk that may be removed.
type Mark struct {
	Series schema.SeriesID
	Name   schema.ChunkName
}

// Read returns the marks of the object. If the object is damaged, Read also returns the marks before the damage.
func (o Object) Read(ctx context.Context) (chunks []Mark, err error) {
	if o.Kind == LoneRecord {
		return nil, nil
	}
	body, err := o.Bucket.Get(ctx, o.Key)
	if err == nil {
		chunks, err = parseMarks(body)
	}
	if err != nil {
		return chunks, fmt.Errorf("cannot read %s, a list of chunks scheduled for deletion: %w", o.Key, err)
	}
	return chunks, nil
}

func parseMarks(body []byte) (chunks []Mark, err error) {
	damaged := func(what string) error { return fmt.Errorf("%w: %s", objstore.ErrDamaged, truncate.Short(what)) }
	zr, err := gzip.NewReader(bytes.NewReader(body))
	if err != nil {
		return nil, damaged(err.Error())
	}
	r := bufio.NewReader(zr)
	for {
		line, err := r.ReadString('\n')
		if errors.Is(err, io.EOF) && line == "" {
			return chunks, nil
		}
		if err != nil {
			return chunks, damaged(err.Error()) // The line ends early, too.
		}
		series, chunkKey, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		id, ok := schema.ParseSeriesID([]byte(series))
		name, err := schema.ParseChunkKey(chunkKey)
		if !ok || err != nil {
			return chunks, damaged(fmt.Sprintf("line %d is invalid: %q", len(chunks)+1, line))
		}
		chunks = append(chunks, Mark{id, name})
	}
}

// Each calls fn with the readable marks of some kinds in some buckets. Without kinds it takes all marks.
func Each(ctx context.Context, buckets []objstore.Bucket, fn func(Object, Mark), kinds ...Kind) error {
	for _, b := range buckets {
		objects, err := List(ctx, b, kinds...)
		if err != nil {
			return err
		}
		for _, o := range objects {
			chunks, err := o.Read(ctx)
			if err != nil && !objstore.IsDamaged(err) {
				return err
			}
			for _, m := range chunks {
				fn(o, m)
			}
		}
	}
	return nil
}
