package fanout

import (
	"context"
	"slices"
	"sync"

	"logstore/internal/lru"
	"logstore/internal/membudget"
	"logstore/pkg/cluster/remotequery"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/digest"
	"logstore/pkg/logql"
)

const (
	// differencesBytes bounds the memory of cached differences, and keyBytes is the size of an empty one.
	differencesBytes = 64 << 20
	keyBytes         = 160
)

// differenceKey names the entries of a difference by their sums, so a cached difference never becomes stale.
type differenceKey struct {
	tenant string
	group  uint64
	// The difference has the entries of minuend without those of subtrahend. Each is a sum of slices.
	minuend    uint64
	subtrahend uint64
}

// differences is a cache. Replicas that have diverged differ in the same slices until their flush, hours later.
type differences struct {
	mu    sync.Mutex
	known *lru.Cache[differenceKey, *difference]
}

func newDifferences() *differences {
	return &differences{known: lru.New[differenceKey, *difference](membudget.Scaled(differencesBytes))}
}

// get returns nil if a difference is not cached.
func (d *differences) get(key differenceKey) *difference {
	d.mu.Lock()
	defer d.mu.Unlock()
	found, _ := d.known.Get(key)
	return found
}

func (d *differences) put(key differenceKey, found *difference) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.known.Put(key, found, keyBytes+found.memory)
}

// differingGroup has the chunks of one group that are replaced by their differences.
type differingGroup struct {
	own    *ownCopy
	chunks []*peerChunk
	// missingBytes is the size of the slices whose differences are not cached.
	missingBytes int
}

// differingSlice is a wanted slice of a peer's chunk.
type differingSlice struct {
	digest.Slice
	key differenceKey
	// entries has the slice's block from its fetch until its subtraction.
	entries *chunk.Chunk
	// difference is nil as long as it is unknown.
	difference *difference
	// exact is set if no entry has arrived in the slice between the peer's sum and its read.
	exact bool
}

// earlierSlices returns the slices of other peers that are subtracted from a slice of p. After a failed write, both a
// replica and a stand-in have the entries that this member lacks.
func (g *differingGroup) earlierSlices(p *peerChunk, slice digest.Slice) (found []*differingSlice) {
	for _, other := range g.chunks {
		if other.member == p.member {
			break
		}
		first, last := other.Bounds()
		for i := range other.differing {
			s := &other.differing[i]
			isCertain := s.First >= first && s.Last <= last
			if isCertain && s.First <= slice.Last && s.Last >= slice.First {
				found = append(found, s)
			}
		}
	}
	return found
}

// lookUp adds a chunk to a group, with the differences that are cached.
func (c *comparison) lookUp(g *differingGroup, p *peerChunk) {
	p.differing = make([]differingSlice, len(p.wanted))
	for i, slice := range p.wanted {
		s := &p.differing[i]
		s.Slice, s.key = slice, differenceKey{tenant: c.tenant, group: g.own.group, minuend: slice.Sum}
		s.key.subtrahend = g.own.sum(slice.First, slice.Last)
		for _, earlier := range g.earlierSlices(p, slice) {
			s.key.subtrahend += earlier.Sum
		}
		s.difference = c.differences.get(s.key)
		if s.difference == nil {
			g.missingBytes += slice.Bytes
			continue
		}
		s.exact = true
		cachedDifferences.Taken(1)
	}
	g.chunks = append(g.chunks, p)
}

// missing returns the slices of a chunk whose differences are unknown.
func (p *peerChunk) missing() (missing digest.Slices) {
	for i := range p.differing {
		if s := &p.differing[i]; s.difference == nil {
			missing = append(missing, s.Slice)
		}
	}
	return missing
}

// resolvePending finds the differences that are not cached. A difference stays unknown if some entries cannot be read.
// The query then reads the chunks themselves, and fails over or reports the error if it needs these entries.
func (c *comparison) resolvePending(ctx context.Context) error {
	if len(c.pending) == 0 {
		return nil
	}
	inner, end := membudget.Scope(ctx)
	defer end()
	if err := membudget.LeaseHalf(inner, int64(c.pendingBytes)); err != nil {
		return err
	}
	byMember := map[string][]*peerChunk{}
	for _, g := range c.pending {
		for _, p := range g.chunks {
			if len(p.missing()) > 0 {
				byMember[p.memberID()] = append(byMember[p.memberID()], p)
			}
		}
	}
	var fetching sync.WaitGroup
	for _, chunks := range byMember {
		fetching.Go(func() { fetchMissing(ctx, chunks) })
	}
	fetching.Wait()

	var memory int64
	for _, g := range c.pending {
		memory += c.subtract(ctx, g)
	}
	c.pending, c.pendingBytes, c.room = nil, 0, c.room-memory
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return membudget.LeaseHalf(ctx, memory)
}

// fetchMissing fetches the missing slices of some chunks of one peer.
func fetchMissing(ctx context.Context, chunks []*peerChunk) {
	wanted := make([]remotequery.WantedSlices, len(chunks))
	for i, p := range chunks {
		wanted[i] = remotequery.WantedSlices{Chunk: p.remote, Slices: p.missing()}
	}
	fetched, err := remotequery.FetchSlices(ctx, wanted)
	if err != nil {
		return
	}
	for i, p := range chunks {
		read, n := fetched[i], 0
		for k := range p.differing {
			if s := &p.differing[k]; s.difference == nil {
				s.entries, s.exact = &chunk.Chunk{Blocks: read.Blocks[n : n+1], Sequence: read.Sequence}, read.Exact[n]
				n++
			}
		}
		fetchedSlices.Taken(n)
	}
}

// subtract finds the differences of the fetched slices of a group, and returns their memory.
func (c *comparison) subtract(ctx context.Context, g *differingGroup) (memory int64) {
	var missing []digest.Slice
	for _, p := range g.chunks {
		missing = append(missing, p.missing()...)
	}
	own, ownExact, err := g.own.read(ctx, missing)
	if err != nil {
		return 0
	}
	for _, p := range g.chunks {
		for i := range p.differing {
			s := &p.differing[i]
			if s.entries == nil {
				continue
			}
			known, matchesKey := blocksOverlapping(own, s.First, s.Last), ownExact && s.exact
			for _, earlier := range g.earlierSlices(p, s.Slice) {
				if earlier.difference == nil || !earlier.exact {
					matchesKey = false
					continue
				}
				known = append(known, earlier.difference.blocks...)
			}
			s.difference, err = newDifference(s.entries, known)
			s.entries = nil
			if err != nil {
				continue
			}
			memory += s.difference.memory
			if matchesKey {
				c.differences.put(s.key, s.difference)
			}
		}
	}
	return memory
}

// read returns the entries of this member's slices that overlap some others. exact is set if none of them has grown.
func (o *ownCopy) read(ctx context.Context, others []digest.Slice) (blocks []chunk.Block, exact bool, _ error) {
	exact = true
	for i, c := range o.chunks {
		wanted := slices.DeleteFunc(slices.Clone(o.slices[i]), func(s digest.Slice) bool {
			overlaps := func(other digest.Slice) bool { return other.First <= s.Last && other.Last >= s.First }
			return !slices.ContainsFunc(others, overlaps)
		})
		if _, bytes := wanted.Total(); bytes == 0 || bytes > maxPending {
			continue // The engine drops what is not subtracted.
		}
		read, err := logql.ReadSlices(ctx, c, wanted)
		if err != nil {
			return nil, false, err
		}
		blocks, exact = append(blocks, read.Blocks...), exact && !slices.Contains(read.Exact, false)
	}
	return blocks, exact, nil
}

func blocksOverlapping(blocks []chunk.Block, first, last int64) (found []chunk.Block) {
	for i := range blocks {
		if b := &blocks[i]; b.Entries > 0 && b.MinTime <= last && b.MaxTime >= first {
			found = append(found, *b)
		}
	}
	return found
}
