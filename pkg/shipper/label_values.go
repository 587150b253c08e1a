package shipper

import (
	"context"

	"logstore/pkg/format/schema"
	"logstore/pkg/shipper/series"
)

// valuesWithin returns the values of a label in the matching streams that have a chunk in the milliseconds
// [from, through]. So the result does not depend on which streams share a file.
func (v *tableView) valuesWithin(
	ctx context.Context, q series.Query, name string, from, through int64,
) (map[string]struct{}, error) {
	found := make(map[string]struct{})
	for i := range v.tsdbFiles {
		if err := v.tsdbFiles[i].reader.AddValuesWithin(q, name, from, through, found); err != nil {
			return nil, v.tsdbError(i, err)
		}
	}

	sets, err := v.sets(ctx)
	if err != nil {
		return nil, err
	}
	addChunks := func(streams []schema.Series) error {
		for _, f := range v.files {
			if err := v.chunks(f, from, through, streams); err != nil {
				return err
			}
		}
		return ctx.Err()
	}
	for _, set := range sets {
		if err := set.AddValuesWithChunks(q, name, addChunks, found); err != nil {
			return nil, err
		}
	}
	return found, nil
}
