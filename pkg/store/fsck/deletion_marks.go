package fsck

import (
	"context"
	"slices"

	"logstore/pkg/format/schema"
)

// deletionMarks are the chunks with deletion marks, as sorted hashes of their keys.
type deletionMarks struct {
	// removedOnly leaves out the marks that the compactor has written before its new chunks.
	removedOnly bool
	hashes      []uint64
	// damaged are the keys of damaged objects, which may have listed more chunks.
	damaged []string
}

func (m *deletionMarks) has(name schema.ChunkName) bool {
	return len(m.hashes) > 0 && has(m.hashes, hashOf("", name.Key()))
}

// read adds the current marks.
func (m *deletionMarks) read(ctx context.Context, b *Bucket) error {
	if b.Marked == nil {
		return nil
	}
	for i, index := range b.Index {
		if slices.Contains(b.Index[:i], index) {
			continue
		}
		damaged, err := b.Marked(ctx, index, func(name schema.ChunkName, isNew bool) {
			if !isNew || !m.removedOnly {
				m.hashes = append(m.hashes, hashOf("", name.Key()))
			}
		})
		if err != nil {
			return err
		}
		m.damaged = append(m.damaged, damaged...)
	}
	slices.Sort(m.hashes)
	slices.Sort(m.damaged)
	m.hashes, m.damaged = slices.Compact(m.hashes), slices.Compact(m.damaged)
	return nil
}

// LiveChunks are the chunks of a bucket that an index should reference.
type LiveChunks struct {
	Chunks []schema.ChunkName
	// Marked counts the others: they were removed from the index, and their objects are removed later.
	Marked int
	// Damaged are the keys of damaged deletion marks: some of Chunks may have been in them.
	Damaged []string
}

// LiveChunks must be called right after the listing. It excludes the chunks that retention, a delete request or a merge
// removed from the index: with them deleted lines would reappear. A marked chunk that a table references is in use.
func (b *Bucket) LiveChunks(ctx context.Context, chunks []schema.ChunkName) (*LiveChunks, error) {
	marked := deletionMarks{removedOnly: true} // A new chunk may have been published in an index file that is lost.
	if err := marked.read(ctx, b); err != nil {
		return nil, err
	}
	leaving, err := b.unnamed(ctx, slices.DeleteFunc(slices.Clone(chunks), func(name schema.ChunkName) bool { return !marked.has(name) }))
	if err != nil {
		return nil, err
	}
	live := slices.DeleteFunc(slices.Clone(chunks), func(name schema.ChunkName) bool { return leaving[name.Key()] })
	return &LiveChunks{Chunks: live, Marked: len(leaving), Damaged: marked.damaged}, nil
}
