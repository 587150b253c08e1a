package ring

import (
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Names are the names of Loki's rings: a member is in all of them.
var Names = [...]string{"ingester", "distributor", "ruler", "compactor"}

// gossipStats are the counters of gossip.
type gossipStats struct {
	messages, messageBytes, invalid                        atomic.Int64
	pushes, pushBytes, pulls, pullBytes                    atomic.Int64
	packetsSent, bytesSent, packetsReceived, bytesReceived atomic.Int64
	packetsDropped, packetErrors                           atomic.Int64
}

// metrics are the ring's metrics. Those that follow from its state are computed when they are collected.
type metrics struct {
	ring                         *Ring
	heartbeats, forgotten, moves prometheus.Counter
}

func newMetrics(reg prometheus.Registerer, r *Ring) *metrics {
	m := &metrics{
		ring: r,
		heartbeats: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "loki_member_ring_heartbeats_total", Help: "Total number of heartbeats sent by this member.",
		}),
		moves: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "logstore_ring_token_rebalances_total", Help: "Total number of times that this member replaced tokens because it owned less of the ring than others.",
		}),
		forgotten: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "logstore_ring_forgotten_members_total", Help: "Total number of dead members that this one removed from the ring.",
		}),
	}
	if reg != nil {
		reg.MustRegister(m.heartbeats, m.forgotten, m.moves, m)
	}
	return m
}

var (
	descMembers   = prometheus.NewDesc("loki_ring_members", "Number of ring members by state; those that are unresponsive or down are Unhealthy.", []string{"name", "state"}, nil)
	descTokens    = prometheus.NewDesc("loki_ring_tokens_total", "Number of tokens in the ring.", []string{"name"}, nil)
	descOwned     = prometheus.NewDesc("loki_ring_member_ownership_percent", "Share of the ring owned by a member, 0 to 1.", []string{"name", "member"}, nil)
	descOldest    = prometheus.NewDesc("loki_ring_oldest_member_timestamp", "Unix time of the oldest heartbeat of the members in a state.", []string{"name", "state"}, nil)
	descOwnTokens = prometheus.NewDesc("loki_member_ring_tokens_owned", "Number of tokens owned by this member.", []string{"name"}, nil)
	descToOwn     = prometheus.NewDesc("loki_member_ring_tokens_to_own", "Number of tokens that this member should own.", []string{"name"}, nil)
	descLacking   = prometheus.NewDesc("logstore_ring_missing_members", "Number of writable members missing to reach the replication factor.", nil, nil)
	descUp        = prometheus.NewDesc("logstore_ring_member_up", "Whether a ring member is healthy: 1, or 0.", []string{"member"}, nil)
	descLabels    = prometheus.NewDesc("logstore_ring_foreign_cluster_labels", "Number of foreign cluster labels in gossip messages of the last ten minutes.", nil, nil)
	descNodes     = prometheus.NewDesc("loki_memberlist_client_cluster_members_count", "Number of nodes in the gossip cluster, as seen by this one.", nil, nil)
	descScore     = prometheus.NewDesc("loki_memberlist_client_cluster_node_health_score", "Health score of this node; 0 is healthy.", nil, nil)
	descQueued    = prometheus.NewDesc("loki_memberlist_client_messages_in_broadcast_queue", "Number of messages in the broadcast queue.", nil, nil)
)

// descStats are the metrics of the counters in gossipStats.
var descStats = []struct {
	desc *prometheus.Desc
	of   func(*gossipStats) *atomic.Int64
}{
	{stat("client_received_broadcasts_total", "Total number of gossip messages received."), func(s *gossipStats) *atomic.Int64 { return &s.messages }},
	{stat("client_received_broadcasts_bytes_total", "Total number of bytes of gossip messages received."), func(s *gossipStats) *atomic.Int64 { return &s.messageBytes }},
	{stat("client_received_broadcasts_invalid_total", "Total number of invalid gossip messages and states received."), func(s *gossipStats) *atomic.Int64 { return &s.invalid }},
	{stat("client_state_pushes_total", "Total number of full states sent to other nodes."), func(s *gossipStats) *atomic.Int64 { return &s.pushes }},
	{stat("client_state_pushes_bytes_total", "Total number of bytes of full states sent "+
		"to other nodes."), func(s *gossipStats) *atomic.Int64 { return &s.pushBytes }},
	{stat("client_state_pulls_total", "Total number of full states received from other nodes."), func(s *gossipStats) *atomic.Int64 { return &s.pulls }},
	{stat("client_state_pulls_bytes_total", "Total number of bytes of full states received "+
		"from other nodes."), func(s *gossipStats) *atomic.Int64 { return &s.pullBytes }},
	{stat("tcp_transport_packets_sent_total", "Total number of packets sent."), func(s *gossipStats) *atomic.Int64 { return &s.packetsSent }},
	{stat("tcp_transport_packets_sent_bytes_total", "Total number of bytes of packets sent."), func(s *gossipStats) *atomic.Int64 { return &s.bytesSent }},
	{stat("tcp_transport_packets_received_total", "Total number of packets received."), func(s *gossipStats) *atomic.Int64 { return &s.packetsReceived }},
	{stat("tcp_transport_packets_received_bytes_total", "Total number of bytes of packets received."), func(s *gossipStats) *atomic.Int64 { return &s.bytesReceived }},
	{stat("tcp_transport_packets_dropped_total", "Total number of packets that could not be sent."), func(s *gossipStats) *atomic.Int64 { return &s.packetsDropped }},
	{stat("tcp_transport_packets_sent_errors_total", "Total number of failed connections for packets."), func(s *gossipStats) *atomic.Int64 { return &s.packetErrors }},
}

func stat(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("loki_memberlist_"+name, help, nil, nil)
}

// Describe implements prometheus.Collector.
func (m *metrics) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(m, ch) }

// Collect implements prometheus.Collector.
func (m *metrics) Collect(ch chan<- prometheus.Metric) {
	v := m.ring.snapshot.Load()
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	count, oldest, tokens := map[string]int{"Unhealthy": 0, Active.String(): 0}, map[string]time.Time{}, 0
	members := m.ring.Members()
	for _, mem := range members {
		up := 0.0
		if mem.Healthy {
			up = 1
		}
		gauge(descUp, up, mem.ID)
		s := mem.State.String()
		if !mem.Healthy {
			s = "Unhealthy"
		}
		count[s]++
		tokens += len(mem.Tokens)
		if old, ok := oldest[s]; !ok || mem.Heartbeat.Before(old) {
			oldest[s] = mem.Heartbeat
		}
	}
	self := m.ring.Self()
	for _, name := range Names {
		for s, n := range count {
			gauge(descMembers, float64(n), name, s)
		}
		gauge(descTokens, float64(tokens), name)
	}
	// All names are the same ring: metrics that are not selected by name are there only once.
	for s, t := range oldest {
		gauge(descOldest, float64(t.Unix()), Names[0], s)
	}
	gauge(descOwnTokens, float64(len(self.Tokens)), Names[0])
	gauge(descToOwn, float64(m.ring.cfg.NumTokens), Names[0])
	for i, mem := range v.members {
		gauge(descOwned, v.shares[i], Names[0], mem.ID)
	}
	gauge(descLacking, float64(max(0, m.ring.cfg.ReplicationFactor-v.writers)))
	m.collectGossip(ch, gauge)
}

func (m *metrics) collectGossip(ch chan<- prometheus.Metric, gauge func(*prometheus.Desc, float64, ...string)) {
	g := m.ring.gossip
	if g == nil {
		return
	}
	gauge(descLabels, float64(len(g.labels.other.list())))
	gauge(descNodes, float64(g.nodes.Load()))
	gauge(descQueued, float64(g.queue.NumQueued()))
	if list := g.node(); list != nil {
		gauge(descScore, float64(list.GetHealthScore()))
	}
	for _, s := range descStats {
		ch <- prometheus.MustNewConstMetric(s.desc, prometheus.CounterValue, float64(s.of(&g.stats).Load()))
	}
}
