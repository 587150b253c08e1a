package fanout

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"logstore/internal/mapped"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// replicatedChunk is what members have of one stream in memory: one chunk that was or is being flushed, or chunks that
// have no key yet and overlap. Replicas that got the same pushes have the same blocks. These are deduplicated, and read
// from this process if it has them.
type replicatedChunk struct {
	logql.Unindexed
	key         string
	first, last int64
	chunks      []logql.LazyChunk
	// stored is the chunk in the bucket, if it is there.
	stored    logql.LazyChunk
	described streamDescriptions

	mu    sync.Mutex
	index *replicatedIndex
}

var _ logql.LazyChunk = (*replicatedChunk)(nil)

// joinReplicas merges the chunks of other members with the replicas in this process to chunks with a block index.
func joinReplicas(chunks []logql.LazyChunk, described streamDescriptions) []logql.LazyChunk {
	if !slices.ContainsFunc(chunks, isRemote) {
		return chunks
	}
	var own, remote []logql.LazyChunk
	left := chunks[:0]
	for _, p := range chunks {
		switch {
		case !isReplica(p) || !isRemote(p) && p.Key() != "":
			left = append(left, p)
		case p.Key() != "":
			joined := &replicatedChunk{key: p.Key(), described: described}
			joined.add(p)
			for _, other := range p.(*memberChunk).others {
				joined.AddOther(other)
			}
			left = append(left, joined)
		case isRemote(p):
			remote = append(remote, p)
		default:
			own = append(own, p)
		}
	}

	// The order of blocks is the order of entries with one timestamp, so a replica that has begun late follows the others.
	keyless := slices.Concat(own, remote)
	slices.SortStableFunc(keyless, func(a, b logql.LazyChunk) int {
		firstA, lastA := a.Bounds()
		firstB, lastB := b.Bounds()
		return cmp.Or(cmp.Compare(firstA, firstB), cmp.Compare(lastA, lastB))
	})
	for len(keyless) > 0 {
		n := countReplicas(keyless)
		joined := &replicatedChunk{described: described}
		for _, p := range keyless[:n] {
			joined.add(p)
		}
		left, keyless = append(left, joined), keyless[n:]
	}
	return left
}

// countReplicas returns how many of some sorted chunks, from the first one on, are taken for replicas of each other.
// Chunks that follow each other are not joined: a chunk that has a key already may belong between them.
func countReplicas(chunks []logql.LazyChunk) int {
	begin, end := chunks[0].Bounds()
	for n := 1; n < len(chunks); n++ {
		first, last := chunks[n].Bounds()
		switch {
		case first < end:
			end = max(end, last)
		case first != begin || last != end:
			return n
		case memberOf(chunks[n]) == memberOf(chunks[n-1]):
			return 1 // One timestamp fills several chunks, and their bounds do not tell which are replicas.
		}
	}
	return len(chunks)
}

// memberOf returns the ID of the member that has a chunk. It is empty for this process.
func memberOf(p logql.LazyChunk) string {
	if remote, ok := p.(*memberChunk); ok {
		return remote.member.ID
	}
	return ""
}

// isRemote reports whether a chunk is read from another member.
func isRemote(p logql.LazyChunk) bool { _, ok := p.(*memberChunk); return ok }

// isReplica reports whether a chunk has a replica index of its blocks.
func isReplica(p logql.LazyChunk) bool {
	_, ok := p.(logql.ReplicaChunk)
	return ok
}

// add adds a replica.
func (p *replicatedChunk) add(c logql.LazyChunk) {
	first, last := c.Bounds()
	if len(p.chunks) == 0 {
		p.first, p.last = first, last
	}
	p.first, p.last = min(p.first, first), max(p.last, last)
	p.chunks = append(p.chunks, c)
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
	return x.Read(ctx, all, logql.ReadOptions{})
}

// BlockIndex implements logql.LazyChunk.
func (p *replicatedChunk) BlockIndex(ctx context.Context, pins *mapped.Pins, want skipindex.Parts) (logql.BlockIndex, error) {
	x, err := p.open(ctx)
	if err != nil {
		return nil, err
	}
	if !x.onlyStored() {
		return x, nil
	}
	return p.stored.BlockIndex(ctx, pins, want)
}

// open builds the index of the blocks, once.
func (p *replicatedChunk) open(ctx context.Context) (*replicatedIndex, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.index != nil {
		return p.index, nil
	}
	x := &replicatedIndex{described: p.described, stored: p.stored}
	var replicas []replica
	for _, c := range p.chunks {
		replica := replica{}
		replica.member, _ = c.(*memberChunk)
		var err error
		replica.ReplicaIndex, err = c.(logql.ReplicaChunk).ReplicaIndex(ctx)
		if err != nil {
			if replica.member == nil || ctx.Err() != nil {
				return nil, err
			}
			replica.member.read.goWithout(replica.member.member, err)
			continue
		}
		replicas = append(replicas, replica)
	}
	known := map[chunk.BlockID]int{}
	for _, r := range replicas {
		x.add(r, known, func(id chunk.BlockID) bool { return r.member != nil && continuedHere(ctx, replicas, id) })
	}
	p.index = x
	return x, nil
}

// continuedHere reports whether this process has all entries of another member's head block, and later ones. That is
// usual while pushes arrive, because the replicas are not looked at in the same instant.
func continuedHere(ctx context.Context, replicas []replica, id chunk.BlockID) bool {
	for _, r := range replicas {
		head := len(r.Blocks()) - 1
		if r.member != nil || id.Sealed || head < 0 {
			continue
		}
		if b := &r.Blocks()[head]; b.Entries <= id.Entries || b.MinTime > id.MinTime || b.MaxTime < id.MaxTime {
			continue
		}
		if c, err := r.Read(ctx, []int{head}, logql.ReadOptions{}); err == nil && c.Blocks[0].Continues(id) {
			return true
		}
	}
	return false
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
	described streamDescriptions
}

// onlyStored reports whether the chunk is in the bucket, and no member has it in memory any more: they have stopped
// since the query began.
func (x *replicatedIndex) onlyStored() bool { return len(x.replicas) == 0 && x.stored != nil }

// add adds the blocks of a replica that no other had, and that are not a part of another block.
func (x *replicatedIndex) add(r replica, known map[chunk.BlockID]int, isPart func(chunk.BlockID) bool) {
	n := len(x.replicas)
	x.replicas = append(x.replicas, r)
	for i, b := range r.Blocks() {
		if b.Entries == 0 {
			continue
		}
		id, at := r.ID(i), blockPlace{n, i}
		if k, ok := known[id]; ok && id.CoversMetadata() {
			if x.others == nil {
				x.others = map[int][]blockPlace{}
			}
			if r.member == nil && x.replicas[x.places[k].replica].member != nil { // Reading it here saves a call.
				x.places[k], at = at, x.places[k]
				if b.Unique {
					x.blocks[k] = b
				}
			}
			x.others[k] = append(x.others[k], at)
			equalReplicas.Taken(1)
			continue
		}
		if isPart(id) {
			continue
		}
		known[id] = len(x.blocks)
		if !b.Unique && id.Sealed { // its member has not described it
			if d, ok := x.described.of(id); ok {
				b = d
				cachedDescriptions.Taken(1)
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
func (x *replicatedIndex) Read(ctx context.Context, blocks []int, opts logql.ReadOptions) (*chunk.Chunk, error) {
	out := chunk.Placeholder(len(blocks))
	out.Sequence = chunk.LastSequence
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
		c, err := r.Read(ctx, numbers, opts)
		switch {
		case err == nil:
			out.Sequence = min(out.Sequence, c.Sequence)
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
				found, err := x.readElsewhere(ctx, blocks[i], opts, &out.Blocks[i])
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
