package ingester

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
)

// standIn is the member of a trio that is no replica. Member 0 is the first replica.
const standIn = 2

// trio is three ingesters with one bucket, in a synctest bubble. Each has index rows of its own.
type trio struct {
	t      *testing.T
	bucket *memStore
	rows   [3]*memStore
	dirs   [3]string
	// changes are applied to the configuration of each member.
	changes []func(*Config)
	// pushed are the entries of all pushes.
	pushed []entry
	// uploadTime is the time that storing a new object takes. uploads counts the attempts that found no object.
	uploadTime time.Duration
	uploads    atomic.Int64

	mu    sync.Mutex
	nodes [3]*node
	// refuse makes OpenCover fail.
	refuse bool
}

// trioMember is the ChunkStore and the Replicas of one member.
type trioMember struct {
	*trio
	self int
}

func newTrio(t *testing.T, changes ...func(*Config)) *trio {
	c := &trio{t: t, bucket: newMemStore(), changes: changes, uploadTime: 20 * time.Millisecond}
	for m := range c.nodes {
		c.rows[m], c.dirs[m] = newMemStore(), t.TempDir()
		c.start(m)
	}
	t.Cleanup(func() {
		for m := range c.running() {
			c.stop(m)
		}
	})
	return c
}

func (c *trio) start(m int) {
	cfg := testConfig(c.dirs[m])
	cfg.FlushOnShutdown, cfg.SyncPeriod, cfg.BlockSize = true, 0, 4<<10
	for _, change := range c.changes {
		change(&cfg)
	}
	n := build(c.t, cfg, c.bucket, nil, trioMember{c, m})
	n.flusher.peers.replicas = trioMember{c, m}
	n.flusher.peers.isSecondary = func(string, uint64) bool { return m != 0 }
	n.run()
	require.Eventually(c.t, func() bool { return n.Ready() == nil }, waitLong, waitShort)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes[m] = n
}

func (c *trio) stop(m int) {
	c.mu.Lock()
	n := c.nodes[m]
	c.nodes[m] = nil
	c.mu.Unlock()
	n.end()
}

func (c *trio) running() map[int]*node {
	c.mu.Lock()
	defer c.mu.Unlock()
	nodes := map[int]*node{}
	for m, n := range c.nodes {
		if n != nil {
			nodes[m] = n
		}
	}
	return nodes
}

// push stores new lines on some members, by default on the first two that run, and returns the lines.
func (c *trio) push(lines int, members ...int) writeapi.Stream {
	s := app("a")
	for range lines {
		n := len(c.pushed) + len(s.Entries)
		s.Entries = append(s.Entries, at(int64(n)*1e6, fmt.Sprint("line ", n), "n", fmt.Sprint(n%3)))
	}
	c.pushed = append(c.pushed, expect("t1", s)...)
	nodes := c.running()
	if members == nil {
		members = slices.DeleteFunc([]int{0, 1, standIn}, func(m int) bool { return nodes[m] == nil })[:2]
	}
	for _, m := range members {
		nodes[m].push("t1", s)
	}
	return s
}

// flush flushes all members at the same time.
func (c *trio) flush() {
	var flushes sync.WaitGroup
	for _, n := range c.running() {
		flushes.Go(func() { require.NoError(c.t, n.FlushWait(c.t.Context())) })
	}
	flushes.Wait()
}

// requireStoredOnce requires that so many chunks have each pushed entry once.
func (c *trio) requireStoredOnce(chunks int) {
	c.t.Helper()
	require.Equal(c.t, c.pushed, sorted(c.bucket.all(c.t)))
	require.Equal(c.t, chunks, c.bucket.count())
	require.Len(c.t, c.bucket.objects, chunks)
}

func (m trioMember) PutObject(ctx context.Context, ref model.ChunkRef, object []byte) (bool, error) {
	if m.object(ref) == nil {
		m.uploads.Add(1)
		time.Sleep(m.uploadTime)
	}
	return m.bucket.PutObject(ctx, ref, object)
}

func (m trioMember) PutIndex(ctx context.Context, entries []schema.IndexEntry) error {
	for _, e := range entries {
		if _, err := m.rows[m.self].PutObject(ctx, e.Ref, m.object(e.Ref)); err != nil {
			return err
		}
	}
	return errors.Join(m.bucket.PutIndex(ctx, entries), m.rows[m.self].PutIndex(ctx, entries))
}

func (c *trio) object(ref model.ChunkRef) (object []byte) {
	c.bucket.set(func() { object = c.bucket.objects[ref] })
	return object
}

func (m trioMember) Owns(string, uint64) bool { return m.self != standIn }

func (m trioMember) Announce(_ context.Context, chunks []StoredChunk) {
	for other, n := range m.running() {
		if other != m.self {
			n.AddCovers(chunks)
		}
	}
}

func (m trioMember) Offer(_ context.Context, offer Offer) []bool {
	promised := make([]bool, len(offer.Chunks))
	for other, n := range m.running() {
		if other != m.self && other != standIn {
			for _, k := range n.AnswerOffer(offer) {
				promised[k] = true
			}
		}
	}
	return promised
}

func (c *trio) refuses() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.refuse
}

func (c *trio) setRefuse() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.refuse = true
}

func (m trioMember) OpenCover(_ context.Context, ref model.ChunkRef) (*chunk.Chunk, error) {
	if m.refuses() {
		return nil, errors.New("the compactor may change the chunk")
	}
	return chunk.OpenRef(m.object(ref), ref)
}
