package fanout

import (
	"encoding/binary"
	"strconv"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"

	"logstore/internal/decbuf"
	"logstore/internal/lru"
	"logstore/internal/membudget"
	"logstore/pkg/cluster/remotequery"
	"logstore/pkg/logql"
	"logstore/pkg/ring"
)

const (
	// sharesLifetime bounds how long the lines of a new stream are copied to a member that does not hold it.
	sharesLifetime = 30 * time.Second
	// sharesBytes bounds the memory of recentShares, and shareBytes is the size of a share without its hashes.
	sharesBytes = 4 << 20
	shareBytes  = 256
)

// recentShares spares the panels and the refreshes of a dashboard the calls for the sizes of streams. Any shares give
// the right result, so neither outdated ones nor equal keys do harm.
type recentShares struct {
	mu    sync.Mutex
	known *lru.Cache[uint64, datedShares]
}

type datedShares struct {
	shares map[string]*logql.Share
	at     time.Time
}

func newRecentShares() *recentShares {
	return &recentShares{known: lru.New[uint64, datedShares](membudget.Scaled(sharesBytes))}
}

func sharesKey(tenant string, selections []logql.Selection, peers []ring.Member, spread bool) uint64 {
	b := strconv.AppendBool(decbuf.AppendString(nil, tenant), spread)
	for _, sel := range selections {
		b = binary.AppendVarint(binary.AppendVarint(b, sel.Interval.Start), sel.Interval.End)
		b = remotequery.AppendMatchers(b, sel.Matchers)
	}
	for i := range peers {
		b = decbuf.AppendString(b, peers[i].Addr)
	}
	return xxhash.Sum64(b)
}

func (r *recentShares) get(key uint64) (map[string]*logql.Share, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	found, ok := r.known.Get(key)
	return found.shares, ok && time.Since(found.at) < sharesLifetime
}

func (r *recentShares) put(key uint64, shares map[string]*logql.Share) {
	bytes := shareBytes
	for _, share := range shares {
		bytes += shareBytes + 4*cap(share.Hashes)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.known.Put(key, datedShares{shares: shares, at: time.Now()}, int64(bytes))
}
