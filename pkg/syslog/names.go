package syslog

import (
	"hash/maphash"
	"net/netip"
	"time"

	"logstore/internal/lru"
	"logstore/pkg/limits"
)

const (
	// namePeriod is how long a name counts after its stream has become idle. It leaves time for the flush.
	namePeriod = time.Hour
	// maxNames bounds the memory of the guard: the streams of all senders, and the refused names.
	maxNames = 200_000
)

// quota bounds one kind of names: host names for each sender, which may be a relay, or services for each host.
type quota struct {
	// once bounds the names that only one message has had. Real names repeat, and counters and IDs do not.
	once int
	all  int
}

// The quotas by evidence. RFC 3164 does not tell a name from the first word of the text, and words repeat, too.
var (
	hostQuotas = [...]quota{
		byPosition: {once: 50, all: 50},
		byColon:    {once: 350, all: 1000},
		bySyntax:   {once: 350, all: maxNames},
	}
	serviceQuotas = [...]quota{
		byColon:  {once: 100, all: 100},
		bySyntax: {once: 100, all: 400},
	}
	// numberQuota is for services that are numbers. Relays put Cisco's message counter there, for each device.
	numberQuota = quota{once: 3, all: 100}
	// defaultQuota is for defaultService, which stands in for the refused services of a host.
	defaultQuota = quota{once: 1, all: 1}
)

// senderName is a stream of a sender or, without a service, a host name of a sender.
type senderName struct {
	sender netip.Addr
	streamKey
}

// nameGroup identifies the names that share a quota. host is empty for the host names of a sender.
type nameGroup struct {
	sender netip.Addr
	host   string
	quota  *quota
}

// admission is the state of a name that is a label.
type admission struct {
	group    nameGroup
	lastUsed time.Time
	repeated bool
}

// nameGuard decides which names of headers become labels, so that no sender uses up the streams of the tenant.
//
// A new name must fit its quota, and its sender must hold fewer streams than are still free. So one sender gets at most
// half of the streams, and the senders with the fewest streams are the last to be refused. An admitted name stays a
// label, and counts, until it has not been used for the lifetime.
type nameGuard struct {
	lifetime time.Duration
	admitted *lru.Cache[senderName, *admission]
	// refused has the hashes of refused names, to recognize those that repeat.
	refused *lru.Cache[uint64, struct{}]
	seed    maphash.Seed
	// used, streams and allStreams count the admitted names.
	used       map[nameGroup]quota
	streams    map[netip.Addr]int
	allStreams int
}

func newNameGuard(streamIdle time.Duration) *nameGuard {
	return &nameGuard{
		lifetime: streamIdle + namePeriod,
		admitted: lru.New[senderName, *admission](1), // Admissions have no size, so only expire removes them.
		refused:  lru.New[uint64, struct{}](maxNames),
		seed:     maphash.MakeSeed(),
		used:     map[nameGroup]quota{},
		streams:  map[netip.Addr]int{},
	}
}

// streamBudget returns the streams that all senders may hold together. A tenth of the limit is left to other clients.
func streamBudget(lim *limits.Limits) int {
	streams := maxNames
	for _, limit := range [...]int{lim.MaxGlobalStreamsPerUser, lim.MaxLocalStreamsPerUser} {
		if limit > 0 {
			streams = min(streams, limit)
		}
	}
	return streams * 9 / 10
}

// streamOf returns the labels of a message. The sender's address and defaultService replace missing or refused names.
func (g *nameGuard) streamOf(f *frame, m *message, address string, budget int) streamKey {
	g.expire(f.arrival)
	unnamed := streamKey{host: address, service: defaultService}

	host := string(m.host)
	switch {
	case host == "":
		host = address
	case g.admit(f, streamKey{host: host}, &hostQuotas[m.evidence], budget):
	case m.evidence == bySyntax:
		host = address
	default:
		return unnamed // If the host name is a word of the text, so is the tag.
	}

	q := &serviceQuotas[m.evidence]
	if countDigits(m.app) == len(m.app) {
		q = &numberQuota
	}
	if key := (streamKey{host: host, service: string(m.app)}); key.service != "" && g.admit(f, key, q, budget) {
		return key
	}
	if key := (streamKey{host: host, service: defaultService}); g.admit(f, key, &defaultQuota, budget) {
		return key
	}
	return unnamed
}

// admit reports whether the sender of a frame may use a stream or, if the key has no service, a host name.
func (g *nameGuard) admit(f *frame, key streamKey, q *quota, budget int) bool {
	name := senderName{sender: f.sender, streamKey: key}
	if a, ok := g.admitted.Get(name); ok {
		a.lastUsed = f.arrival
		if !a.repeated {
			g.count(a, -1)
			a.repeated = true
			g.count(a, 1)
		}
		return true
	}

	group := nameGroup{sender: f.sender, quota: q}
	if key.service != "" {
		group.host = key.host
	}
	used := g.used[group]
	if used.all >= q.all || g.streams[f.sender] >= budget-g.allStreams {
		return false
	}

	hash := maphash.Comparable(g.seed, name)
	_, repeated := g.refused.Get(hash)
	if !repeated && used.once >= q.once {
		g.refused.Put(hash, struct{}{}, 1)
		return false
	}

	a := &admission{group: group, lastUsed: f.arrival, repeated: repeated}
	g.admitted.Put(name, a, 0)
	g.count(a, 1)
	return true
}

// expire forgets the names that have not been used for the lifetime.
func (g *nameGuard) expire(now time.Time) {
	for {
		_, a, ok := g.admitted.Oldest()
		if !ok || now.Sub(a.lastUsed) <= g.lifetime {
			return
		}
		g.admitted.RemoveOldest()
		g.count(a, -1)
	}
}

// count adds an admission to the counts, or with a delta of -1 removes it.
func (g *nameGuard) count(a *admission, delta int) {
	used := g.used[a.group]
	used.all += delta
	if !a.repeated {
		used.once += delta
	}
	setOrDelete(g.used, a.group, used)

	if a.group.host != "" {
		g.allStreams += delta
		setOrDelete(g.streams, a.group.sender, g.streams[a.group.sender]+delta)
	}
}

// setOrDelete keeps zero values out of a map.
func setOrDelete[K, V comparable](m map[K]V, key K, value V) {
	var zero V
	if value == zero {
		delete(m, key)
	} else {
		m[key] = value
	}
}
