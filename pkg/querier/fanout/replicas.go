package fanout

import (
	"context"
	"slices"
	"sync"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// replicatedChunk is what members have of one stream in memory: one chunk that was or is being flushed, or all that
// have no key yet. Replicas that got the same pushes have the same blocks. These are deduplicated, and read from this
// process if it has them.
type replicatedChunk struct {
	logql.Unindexed
	key         string
	first, last int64
	chunks      []logql.LazyChunk
	// stored is the chunk in the bucket, if it is there.
	stored    logql.LazyChunk
	described *descriptions

	mu    sync.Mutex
	index *replicatedIndex
}

var _ logql.LazyChunk = (*replicatedChunk)(nil)

// joinReplicas merges the chunks of other members with the replicas in this process to chunks with a block index.
func (m *Members) joinReplicas(chunks []logql.LazyChunk) []logql.LazyChunk {
	if !slices.ContainsFunc(chunks, isRemote) {
		return chunks
	}
	var open *replicatedChunk
	left := chunks[:0]
	for _, p := range chunks {
		switch {
		case !isReplica(p) || !isRemote(p) && p.Key() != "":
			left = append(left, p)
		case p.Key() != "":
			joined := &replicatedChunk{key: p.Key(), described: m.described}
			joined.add(p)
			for _, other := range p.(*memberChunk).others {
				joined.AddOther(other)
			}
			left = append(left, joined)
		default:
			if open == nil {
				open = &replicatedChunk{described: m.described}
				left = append(left, open)
			}
			open.add(p)
		}
	}
	return left
}

// isRemote reports whether a chunk is read from another member.
func isRemote(p logql.LazyChunk) bool { _, ok := p.(*memberChunk); return ok }

// isReplica reports whether a chunk has a replica index of its blocks.
func isReplica(p logql.LazyChunk) bool {
	if r, ok := p.(*memberChunk); ok {
		p = r.LazyChunk
	}
	_, ok := p.(logql.ReplicaChunk)
	return ok
}

// add adds a replica. Those of this process are first, as they are read without a remote call.
func (p *replicatedChunk) add(c logql.LazyChunk) {
	first, last := c.Bounds()
	if len(p.chunks) == 0 {
		p.first, p.last = first, last
	}
	p.first, p.last = min(p.first, first), max(p.last, last)
	if isRemote(c) {
		p.chunks = append(p.chunks, c)
	} else {
		p.chunks = slices.Insert(p.chunks, 0, c)
	}
}

// AddOther adds another replica, or the chunk in the bucket.
func (p *replicatedChunk) AddOther(other logql.LazyChunk) {
	if isReplica(other) {
		p.chunks = append(p.chunks, other)
	} else {
		p.stored = other
	}
}

// Key implements logql.LazyChunk.
func (p *replicatedChunk) Key() string { return p.key }

// Bounds implements logql.LazyChunk.
func (p *replicatedChunk) Bounds() (first, last int64) { return p.first, p.last }

// Open implements logql.LazyChunk.
func (p *replicatedChunk) Open(ctx context.Context) (*chunk.Chunk, error) {
	x, err := p.open(ctx)
	if err != nil {
		return nil, err
	}
	if x.onlyStored() {
		return p.stored.Open(ctx)
	}
	all := make([]int, len(x.blocks))
	for i := range all {
		all[i] = i
	}
	return x.Read(ctx, all)
}

// BlockIndex implements logql.LazyChunk.
func (p *replicatedChunk) BlockIndex(ctx context.Context, want skipindex.Parts) (logql.BlockIndex, error) {
	x, err := p.open(ctx)
	if err != nil {
		return nil, err
	}
	if !x.onlyStored() {
		return x, nil
	}
	return p.stored.BlockIndex(ctx, want)
}

// open builds the index of the blocks, once.
func (p *replicatedChunk) open(ctx context.Context) (*replicatedIndex, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.index != nil {
		return p.index, nil
	}
	x := &replicatedIndex{described: p.described, stored: p.stored}
	known := map[chunk.BlockID]int{}
	for _, c := range p.chunks {
		replica := replica{}
		if replica.member, _ = c.(*memberChunk); replica.member != nil {
			c = replica.member.LazyChunk
		}
		var err error
		replica.ReplicaIndex, err = c.(logql.ReplicaChunk).ReplicaIndex(ctx)
		if err != nil {
			if replica.member == nil || ctx.Err() != nil {
				return nil, err
			}
			replica.member.read.goWithout(replica.member.member, err)
			continue
		}
		x.add(replica, known)
	}
	p.index = x
	return x, nil
}

// replica is the block index of one member's chunk.
type replica struct {
	logql.ReplicaIndex
	member *memberChunk // nil for this process
}

// blockPlace is a block of a replica.
type blockPlace struct{ replica, block int }

// replicatedIndex has the blocks of several replicas.
type replicatedIndex struct {
	replicas []replica
	blocks   []skipindex.Block
	// places is the replica that each block is read from, and others has further replicas of it.
	places    []blockPlace
	others    map[int][]blockPlace
	stored    logql.LazyChunk
	described *descriptions
}

// onlyStored reports whether the chunk is in the bucket, and no member has it in memory any more: they have stopped
// since the query began.
func (x *replicatedIndex) onlyStored() bool { return len(x.replicas) == 0 && x.stored != nil }

// add adds the blocks of a replica that no other had.
func (x *replicatedIndex) add(r replica, known map[chunk.BlockID]int) {
	n := len(x.replicas)
	x.replicas = append(x.replicas, r)
	for i, b := range r.Blocks() {
		if b.Entries == 0 {
			continue
		}
		id, at := r.ID(i), blockPlace{n, i}
		if k, ok := known[id]; ok {
			if x.others == nil {
				x.others = map[int][]blockPlace{}
			}
			x.others[k] = append(x.others[k], at)
			continue
		}
		known[id] = len(x.blocks)
		if !b.Unique && id.Sealed { // its member has not described it
			if d, ok := x.described.of(id); ok {
				b = d
			}
		}
		x.blocks = append(x.blocks, b)
		x.places = append(x.places, at)
	}
}

// Blocks implements logql.BlockIndex.
func (x *replicatedIndex) Blocks() []skipindex.Block { return x.blocks }

// Size implements logql.BlockIndex.
func (x *replicatedIndex) Size(block int) int {
	at := x.places[block]
	return x.replicas[at.replica].Size(at.block)
}

// Sum implements logql.BlockIndex.
func (x *replicatedIndex) Sum(block int) (sum uint32, length int, ok bool) {
	at := x.places[block]
	return x.replicas[at.replica].Sum(at.block)
}

// Texts implements logql.BlockIndex.
func (x *replicatedIndex) Texts() (n int) {
	for _, r := range x.replicas {
		n = max(n, r.Texts())
	}
	return n
}

// Read implements logql.BlockIndex. If a member fails, its blocks are read from other replicas; blocks without another
// replica are empty, and the answer has a warning.
func (x *replicatedIndex) Read(ctx context.Context, blocks []int) (*chunk.Chunk, error) {
	out := chunk.Placeholder(len(blocks))
	for n, r := range x.replicas {
		var at, numbers []int
		for k, i := range blocks {
			if x.places[i].replica == n {
				at, numbers = append(at, k), append(numbers, x.places[i].block)
			}
		}
		if len(numbers) == 0 {
			continue
		}
		c, err := r.Read(ctx, numbers)
		switch {
		case err == nil:
			for k, i := range at {
				out.Blocks[i] = c.Blocks[k]
				if !x.blocks[blocks[i]].Unique && c.Blocks[k].Compressed() {
					x.described.later(r.ID(numbers[k]), &c.Blocks[k])
				}
			}
		case r.member == nil || ctx.Err() != nil:
			return nil, err
		default:
			missing := false
			for _, i := range at {
				found, err := x.readElsewhere(ctx, blocks[i], &out.Blocks[i])
				if err != nil {
					return nil, err
				}
				missing = missing || !found
			}
			if missing {
				r.member.read.goWithout(r.member.member, err)
			}
		}
	}
	return out, ctx.Err()
}
