package skipstore

import (
	"context"

	"logstore/pkg/format/skipindex"
)

// idLookup identifies a hash in the ID table of a bundle. The cache keeps the rows that have the hash, and not its
// page: another search hardly ever needs the same page.
type idLookup struct {
	bundle string
	hash   uint32
}

// lookUp returns the directory of a bundle, and the rows that its ID table has for each of some ascending hashes.
func (s *Store) lookUp(
	ctx context.Context, p *wantedBundle, hashes []uint32,
) (directory *skipindex.Bundle, rows map[uint32][]int, err error) {
	// The call of another query may have read other pages, so this one goes on until it has had its turn.
	for hadTurn := false; !hadTurn; {
		_, _ = p.lookingUp.do(ctx, func() (struct{}, error) {
			hadTurn = true
			directory, rows, err = s.readLookups(ctx, p, hashes)
			return struct{}{}, nil
		})
		if ctx.Err() != nil {
			return nil, nil, ctx.Err()
		}
	}
	return directory, rows, err
}

// readLookups is lookUp for the query whose turn it is. It reads all that is not cached in one round trip.
func (s *Store) readLookups(
	ctx context.Context, p *wantedBundle, hashes []uint32,
) (*skipindex.Bundle, map[uint32][]int, error) {
	var ranges []skipindex.ByteRange
	directory := s.bundles.directory(p.key)
	directoryAt := skipindex.ByteRange{From: p.Middle.From, To: p.Middle.From + p.IDs.Directory}
	if directory == nil {
		ranges = append(ranges, directoryAt)
	}
	rows := s.bundles.rowsWith(p.key, hashes)
	for _, hash := range hashes {
		if _, cached := rows[hash]; !cached {
			ranges = appendRange(ranges, p.IDs.Page(int(p.Size), hash), maxSparseGap)
		}
	}

	read, err := s.readRanges(ctx, p, ranges, "ids")
	if err == nil && directory == nil {
		directory, err = s.takeDirectory(p.bundleInfo, read.cut(directoryAt))
	}
	if err != nil {
		return nil, nil, err
	}
	for _, hash := range hashes {
		if _, cached := rows[hash]; cached {
			continue
		}
		if rows[hash], err = directory.RowsWith(hash, read.cut(p.IDs.Page(int(p.Size), hash))); err != nil {
			s.metrics.bundlesFailed.Inc() // The skip indexes have checksums of their own, and may still be read.
			return nil, nil, err
		}
		s.bundles.keepRows(idLookup{p.key, hash}, rows[hash])
	}
	return directory, rows, nil
}

// rowsWith returns the cached lookups of some hashes in a bundle.
func (p *bundleCache) rowsWith(bundle string, hashes []uint32) map[uint32][]int {
	p.mu.Lock()
	defer p.mu.Unlock()
	found := make(map[uint32][]int, len(hashes))
	for _, hash := range hashes {
		if rows, ok := p.lookups[idLookup{bundle, hash}]; ok {
			found[hash] = rows
		}
	}
	return found
}

func (p *bundleCache) keepRows(lookup idLookup, rows []int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.lookups == nil || p.lookedUp > maxLookedUp {
		p.lookups, p.lookedUp = map[idLookup][]int{}, 0
	}
	p.lookups[lookup] = rows
	p.lookedUp += 1 + len(rows)
}
