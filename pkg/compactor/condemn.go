package compactor

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"sort"

	"github.com/cespare/xxhash/v2"

	"logstore/internal/backoff"
	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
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
	key    string
	notice *notice
	// err is the error if the marks could not be announced. No chunk may be removed then.
	err error
}

// announceSweeps announces the chunks of the first objects of marks, at least of one object, and waits until all
// members have read the notices.
func (c *Compactor) announceSweeps(ctx context.Context, b objstore.Bucket, keys []string) ([]sweep, error) {
	var sweeps []sweep
	count := 0
	for _, key := range keys {
		if count >= maxAnnounced {
			break
		}
		s := sweep{key: key, notice: c.newNotice(b, kindCondemned, key)}
		marks, err := readMarks(ctx, b, key)
		if err == nil || errors.Is(err, errDamaged) {
			s.notice.Chunks = deletes.HashChunks(contentKeysOf(marks))
			err = s.notice.write(ctx)
		}
		s.err = err
		sweeps = append(sweeps, s)
		count += len(marks)
	}
	return sweeps, backoff.Sleep(ctx, 2*c.cfg.watchInterval())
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

func contentKeysOf(marks []mark) []string {
	keys := make([]string, len(marks))
	for i := range marks {
		keys[i] = schema.ContentKey(marks[i].name.ChunkRef)
	}
	return keys
}

// sweep removes the chunks of an announced object of marks, and then the notice. After an error the notice stays, since
// a removal may still take effect. again is true if some chunks must wait.
func (s *garbageCollector) sweep(ctx context.Context, b objstore.Bucket, announced sweep) (again bool, err error) {
	if announced.err != nil {
		return false, announced.err
	}
	if again, err = s.object(ctx, b, announced.key); err != nil {
		return again, err
	}
	return again, announced.notice.remove(ctx)
}
