package ring

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Ownership returns the part of the streams that each member owns, from 0 to 1, by ID. It is 0 for a member that
// accepts no pushes.
func (r *Ring) Ownership() map[string]float64 {
	v := r.snapshot.Load()
	out := make(map[string]float64, len(v.members))
	for i, m := range v.members {
		out[m.ID] = v.shares[i]
	}
	return out
}

// GossipStatus is the state of gossip, for troubleshooting.
type GossipStatus struct {
	Node    string `json:"node"`
	Address string `json:"address"`
	Label   string `json:"cluster_label"`
	// BucketLabel is the label of new members, if the bucket was renamed.
	BucketLabel string           `json:"cluster_label_of_bucket,omitempty"`
	OtherLabels []ForeignLabel   `json:"other_cluster_labels,omitempty"`
	Join        []string         `json:"join_members"`
	HealthScore int              `json:"health_score"` // 0 is healthy
	Queued      int              `json:"messages_in_broadcast_queue"`
	Nodes       []GossipNode     `json:"nodes"`
	Entries     []GossipEntry    `json:"entries"`
	Counters    map[string]int64 `json:"counters"`
}

// GossipNode is a live or dead node.
type GossipNode struct {
	Name    string     `json:"name"`
	Address string     `json:"address"`
	Member  string     `json:"member"`
	Alive   bool       `json:"alive"`
	Since   *time.Time `json:"dead_since,omitempty"`
}

// GossipEntry is the entry of a member in the ring's state, including LEFT ones.
type GossipEntry struct {
	ID      string    `json:"id"`
	State   string    `json:"state"`
	Version time.Time `json:"changed"`
	Beat    time.Time `json:"heartbeat"` // by the member's clock
	Heard   time.Time `json:"heard"`     // by the local clock
	Build   string    `json:"version"`
	Tokens  int       `json:"tokens"`
}

// Labels returns the label of this cluster, and a second one that other members may have; "" if there is none.
func (r *Ring) Labels() (own, other string) {
	if r.gossip == nil {
		return "", ""
	}
	return r.gossip.cfg.Label, r.gossip.alsoLabel
}

// GossipStatus returns the state of gossip, nil without gossip.
func (r *Ring) GossipStatus() *GossipStatus {
	g := r.gossip
	if g == nil {
		return nil
	}
	s := &GossipStatus{Label: g.cfg.Label, BucketLabel: g.alsoLabel, OtherLabels: g.labels.other.list(), Join: g.cfg.Join, Queued: g.queue.NumQueued(), Counters: map[string]int64{}}
	if list := g.node(); list != nil {
		s.Node, s.Address, s.HealthScore = list.LocalNode().Name, list.LocalNode().Address(), list.GetHealthScore()
	}
	for name, n := range map[string]interface{ Load() int64 }{
		"messages_received": &g.stats.messages, "messages_invalid": &g.stats.invalid, "states_sent": &g.stats.pushes,
		"states_received": &g.stats.pulls, "packets_sent": &g.stats.packetsSent, "packets_received": &g.stats.packetsReceived,
		"packets_dropped": &g.stats.packetsDropped, "connection_errors": &g.stats.packetErrors,
	} {
		s.Counters[name] = n.Load()
	}
	member := map[uint64]string{}
	r.mu.Lock()
	for _, e := range r.state.entries() {
		member[e.Body.Incarnation] = e.ID
		entry := GossipEntry{
			ID: e.ID, State: e.Body.State.String(), Version: time.UnixMilli(int64(e.Body.Version)).UTC(), Build: withoutProof(e.Body.Build),
			Beat: time.UnixMilli(int64(e.Beat)).UTC(), Heard: time.Now().UTC(), Tokens: len(e.Body.Tokens),
		}
		if w := r.watch[e.ID]; w != nil {
			entry.Heard = w.seen.UTC()
		}
		s.Entries = append(s.Entries, entry)
	}
	r.mu.Unlock()
	g.mu.Lock()
	for incarnation, n := range g.alive {
		s.Nodes = append(s.Nodes, GossipNode{Name: n.Name, Address: n.Address(), Member: cmp.Or(member[incarnation], parseMeta(n.Meta).ID), Alive: true})
	}
	for incarnation, d := range g.dead {
		since := d.since.UTC()
		s.Nodes = append(s.Nodes, GossipNode{Address: d.addr, Member: member[incarnation], Since: &since})
	}
	g.mu.Unlock()
	slices.SortFunc(s.Nodes, func(a, b GossipNode) int { return strings.Compare(a.Address+a.Name, b.Address+b.Name) })
	return s
}
