package fanout

import (
	"context"
	"slices"
	"sort"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql"
)

// union merges several sources. The order matters: see the package comment.
type union []logql.Queryable

// Union joins sources, those first that hold the newest entries.
func Union(sources ...logql.Queryable) logql.Queryable { return union(sources) }

// Select queries one source after the other and joins the chunks of equal label sets. A chunk whose key was already
// seen in its stream is dropped here, so that a chunk that is in memory is not fetched from the bucket.
func (u union) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	lists := make([][]logql.Stream, 0, len(u))
	for _, src := range u {
		streams, err := src.Select(ctx, sel)
		if err != nil {
			return nil, err
		}
		lists = append(lists, streams)
	}
	return joinStreams(lists), nil
}

// joinStreams joins the streams of equal labels, those of earlier lists first. The first list that is not empty is
// changed; within a list each stream must be there once.
func joinStreams(lists [][]logql.Stream) []logql.Stream {
	var all []logql.Stream
	for _, streams := range lists {
		if len(all) == 0 {
			all = streams
			continue
		}
		// The later list is mapped, because for recent lines the bucket adds a few streams to the many in memory.
		unjoined := make(map[labels.Labels]int, len(streams))
		for k := range streams {
			unjoined[streams[k].Labels] = k
		}
		for i := 0; i < len(all) && len(unjoined) > 0; i++ {
			if k, known := unjoined[all[i].Labels]; known {
				all[i].Chunks = joinChunks(all[i].Chunks, streams[k].Chunks)
				delete(unjoined, all[i].Labels)
			}
		}
		for k := 0; k < len(streams) && len(unjoined) > 0; k++ {
			if _, isNew := unjoined[streams[k].Labels]; isNew {
				all = append(all, streams[k])
			}
		}
	}
	return all
}

// fewChunks is the number of chunks up to which comparing each pair costs less than formatting their keys for a map.
const fewChunks = 8

func joinChunks(have, more []logql.LazyChunk) []logql.LazyChunk {
	earlier := have
	var keys map[string]logql.LazyChunk
	if len(have) > fewChunks {
		keys = make(map[string]logql.LazyChunk, len(have))
		for _, p := range have {
			keys[p.Key()] = p
		}
		delete(keys, "")
	}
	for _, p := range more {
		var same logql.LazyChunk
		if keys != nil {
			same = keys[p.Key()]
		} else if i := slices.IndexFunc(earlier, func(c logql.LazyChunk) bool { return sameKey(c, p) }); i >= 0 {
			same = earlier[i]
		}
		if same == nil {
			have = append(have, p)
		} else {
			same.AddOther(p)
		}
	}
	return have
}

// sameKey reports whether two chunks have the same key. It formats the key of a stored chunk only if it must.
func sameKey(a, b logql.LazyChunk) bool {
	refA, storedA := a.Identity().Ref()
	refB, storedB := b.Identity().Ref()
	if storedA && storedB {
		return refA == refB
	}
	if storedA {
		a, b = b, a
	}
	key := a.Key()
	return key != "" && key == b.Key()
}

// LabelNames returns the names of all sources.
func (u union) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	return u.names(func(src logql.Queryable) ([]string, error) { return src.LabelNames(ctx, sel) })
}

// LabelValues returns the values of all sources.
func (u union) LabelValues(ctx context.Context, name string, sel logql.Selection) ([]string, error) {
	return u.names(func(src logql.Queryable) ([]string, error) { return src.LabelValues(ctx, name, sel) })
}

func (u union) names(ask func(logql.Queryable) ([]string, error)) ([]string, error) {
	var all []string
	for _, src := range u {
		names, err := ask(src)
		if err != nil {
			return nil, err
		}
		all = append(all, names...)
	}
	sort.Strings(all)
	return slices.Compact(all), nil
}

// Series returns the label sets of all sources.
func (u union) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	var all []labels.Labels
	for _, src := range u {
		series, err := src.Series(ctx, sel)
		if err != nil {
			return nil, err
		}
		all = append(all, series...)
	}
	return Distinct(all), nil
}

// Distinct sorts the label sets and removes duplicates, in place.
func Distinct(all []labels.Labels) []labels.Labels {
	slices.SortFunc(all, labels.Compare)
	return slices.CompactFunc(all, labels.Equal)
}
