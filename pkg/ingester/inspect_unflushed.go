package ingester

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"logstore/pkg/format/chunk"
	"logstore/pkg/wal"
)

// HasUnflushed reports whether a replay of the write-ahead logs in a directory would restore entries of a time that
// passes a test. The test gets inclusive bounds in milliseconds. HasUnflushed changes nothing, and skips damage as a
// replay does.
func HasUnflushed(ctx context.Context, dir string, passes func(from, through int64) bool) (bool, error) {
	f := &unflushedFinder{passes: passes, flushed: map[uint64]seqSet{}}
	for _, name := range []string{"marks", "parts", "data"} {
		sub := filepath.Join(dir, name)
		if _, err := os.Stat(sub); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		r, err := wal.Inspect(sub, wal.OS)
		if err == nil {
			for !f.found && ctx.Err() == nil && r.Next() {
				_ = f.read(r.Record()) // A replay cannot restore a damaged record either.
			}
			err = cmp.Or(r.Err(), ctx.Err())
			r.Close()
		}
		if err != nil {
			return false, fmt.Errorf("cannot read the write-ahead log in %s: %w", dir, err)
		}
	}
	return f.found, nil
}

// unflushedFinder looks for a batch whose sequence number is not flushed. It must read the marks first.
type unflushedFinder struct {
	passes  func(from, through int64) bool
	flushed map[uint64]seqSet
	buffer  []byte
	found   bool
}

func (f *unflushedFinder) read(record []byte) error {
	const milli = int64(time.Millisecond)
	if len(record) == 0 {
		return errRecord
	}
	switch record[0] {
	case recordFlushed:
		return readMarks(record[1:], func(id uint64, seqs seqSet) {
			seqs.union(f.flushed[id])
			f.flushed[id] = seqs
		})
	case recordCheckpoint:
		def, seqs, object, err := readCheckpoint(record[1:])
		if err != nil || f.flushed[def.id].containsAll(seqs) {
			return err
		}
		header, err := chunk.OpenHeader(object)
		if err == nil {
			f.note(header.From, header.Through)
		}
		return err
	case recordSpill:
		items, _, _, err := readPage(record[1:])
		for k := range items {
			if item := &items[k]; !f.flushed[item.def.id].containsAll(item.seqs) {
				f.note(item.fragment.oldest/milli, item.fragment.newest/milli)
			}
		}
		return err
	}
	push, err := pushOf(record, &f.buffer)
	if err != nil {
		return err
	}
	return readPush(push, func(definition) {}, func(id uint64, batch entryBatch) {
		if !f.flushed[id].contains(batch.seq) && batch.Scan(push[batch.lo:batch.hi]) == nil {
			f.note(batch.Oldest/milli, batch.Newest/milli)
		}
	})
}

func (f *unflushedFinder) note(from, through int64) { f.found = f.found || f.passes(from, through) }
