package compactor

import (
	"context"
	"encoding/binary"
	"slices"
	"sort"

	"github.com/cespare/xxhash/v2"

	"logstore/internal/backoff"
	"logstore/pkg/compactor/marks"
	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
)

const (
	// hashSize is the size of a chunk's hash in a notice.
	hashSize = 8
	// maxAnnounced is about the greatest number of chunks that are announced at a time. Each member holds their hashes.
	maxAnnounced = 1 << 20
)

// condemned reports whether a notice condemns a chunk.
func (ns notices) condemned(contentKey string) bool {
	want := xxhash.Sum64String(contentKey)
	return slices.ContainsFunc(ns, func(n *notice) bool {
		at := func(i int) uint64 { return binary.LittleEndian.Uint64(n.Chunks[i*hashSize:]) }
		count := len(n.Chunks) / hashSize
		i := sort.Search(count, func(i int) bool { return at(i) >= want })
		return i < count && at(i) == want
	})
}

// sweep is an object of marks whose chunks are announced.
type sweep struct {
	marks  marks.Object
	notice *notice
	// err is the error if the marks could not be announced. No chunk may be removed then.
	err error
}

// announce announces the chunks of the first objects of marks, at least of one object, and waits until all members
// have read the notices.
func (s *garbageCollector) announce(ctx context.Context, objects []marks.Object) ([]sweep, error) {
	var sweeps []sweep
	count := 0
	for _, o := range objects {
		if count >= maxAnnounced {
			break
		}
		announced := s.c.newNotice(o.Bucket, kindCondemned, o.Key)
		proposed, err := s.read(ctx, o)
		if err == nil {
			announced.Chunks = deletes.HashChunks(contentKeysOf(proposed.chunks))
			err = announced.write(ctx)
		}
		sweeps = append(sweeps, sweep{marks: o, notice: announced, err: err})
		count += len(proposed.chunks)
	}
	return sweeps, backoff.Sleep(ctx, 2*s.c.cfg.watchInterval())
}

// recordAnnounced records the chunks that were rewritten for the parts of one tenant while a notice condemns them. A
// record that arrives late would otherwise hide lines that were pushed again.
func (c *Compactor) recordAnnounced(ctx context.Context, parts []deletes.Part, contentKeys, emptied []string) error {
	hashes := deletes.HashChunks(contentKeys)
	announced := c.newNotice(c.lock.bucket, kindCondemned, string(hashes))
	announced.Chunks = hashes
	if err := announced.write(ctx); err != nil {
		return err
	}
	if err := c.deps.Deletes.RecordRewritten(ctx, parts, contentKeys, emptied); err != nil {
		return err
	}
	return announced.remove(ctx)
}

func contentKeysOf(chunks []marks.Mark) []string {
	keys := make([]string, len(chunks))
	for i := range chunks {
		keys[i] = schema.ContentKey(chunks[i].Name.ChunkRef)
	}
	return keys
}

// sweep removes the chunks of an announced object of marks, and then the notice. After an error the notice stays, since
// a removal may still take effect. again is true if some chunks must wait.
func (s *garbageCollector) sweep(ctx context.Context, announced sweep) (again bool, err error) {
	if announced.err != nil {
		return false, announced.err
	}
	if again, err = s.object(ctx, announced.marks); err != nil {
		return again, err
	}
	return again, announced.notice.remove(ctx)
}
