package syslog

import (
	"hash/maphash"
	"net/netip"
	"time"
)

const (
	// maxUntaggedHosts and maxTaggedHosts bound the host names of a sender, which may be a relay, by their evidence.
	maxUntaggedHosts = 50
	maxTaggedHosts   = 1000
	// maxTags bounds the tags without a process ID of a host.
	maxTags = 100
	// namePeriod is the time after which the names are counted anew. They are also forgotten when there are maxNames.
	namePeriod = time.Hour
	maxNames   = 100_000
)

// nameGuard bounds the streams that misread headers can create. RFC 3164 does not tell a host name or a tag from the
// first word of the text, which may be different in every message. Real names repeat, so the guard admits only so many
// different names that rest on weak evidence. A name that it has admitted once stays admitted for the period.
type nameGuard struct {
	seed  maphash.Seed
	since time.Time
	// admitted has hashes of names with their owner: of hosts with their sender, and of tags with their host.
	admitted map[uint64]struct{}
	// counts has the number of admitted names by the hash of their owner and their evidence.
	counts map[uint64]int
}

// nameOwner is a sender as the owner of host names, or one of its hosts as the owner of tags.
type nameOwner struct {
	sender netip.Addr
	host   string
}

func newNameGuard() *nameGuard {
	return &nameGuard{seed: maphash.MakeSeed(), admitted: map[uint64]struct{}{}, counts: map[uint64]int{}}
}

// admitHost reports whether a host name of a sender may become a label.
func (g *nameGuard) admitHost(f *frame, host string, e evidence) bool {
	limits := [...]int{byPosition: maxUntaggedHosts, byColon: maxTaggedHosts, bySyntax: maxNames}
	return g.admit(nameOwner{sender: f.sender}, host, e, limits[e], f.arrival)
}

// admitTag reports whether a tag of a host may become a label.
func (g *nameGuard) admitTag(f *frame, host, tag string, e evidence) bool {
	return e == bySyntax || g.admit(nameOwner{sender: f.sender, host: host}, tag, e, maxTags, f.arrival)
}

func (g *nameGuard) admit(owner nameOwner, name string, e evidence, limit int, now time.Time) bool {
	if now.Sub(g.since) > namePeriod || len(g.admitted) >= maxNames {
		clear(g.admitted)
		clear(g.counts)
		g.since = now
	}
	ownerHash := maphash.Comparable(g.seed, owner)
	key := maphash.Comparable(g.seed, [2]uint64{ownerHash, maphash.String(g.seed, name)})
	if _, ok := g.admitted[key]; ok {
		return true
	}
	counter := ownerHash + uint64(e)
	if g.counts[counter] >= limit {
		return false
	}
	g.counts[counter]++
	g.admitted[key] = struct{}{}
	return true
}
