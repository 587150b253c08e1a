package ring

import (
	crand "crypto/rand"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"logstore/internal/blocks"
	"logstore/internal/network"
	"logstore/internal/secretproof"
)

// Config configures what a member announces of itself, and its life cycle.
type Config struct {
	// ID identifies the member in the cluster; Addr is the address of its gRPC server for the others, host:port. With
	// gossip an address without a host gets the advertised one.
	ID, Addr string
	// HTTPAddr is host:port of the HTTP server, Zone the availability zone, Build the version of the program. They may
	// be empty.
	HTTPAddr, Zone, Build string

	// Roles are the jobs of the member. Without Write it has no tokens, and needs Gossip.
	Roles Roles
	// ReplicationFactor is the number of replicas of a stream. With ZoneAware they are in different zones as far as
	// possible; members in ExcludedZones accept no pushes.
	ReplicationFactor int
	ZoneAware         bool
	ExcludedZones     []string

	// NumTokens is the number of tokens of the member. They are saved in TokensFile, if that is not empty, and reused
	// by the next run.
	NumTokens  int
	TokensFile string
	// MembersFile saves the other members for the next run. Empty: the next run discovers them again, and cannot notice
	// missing ones before that.
	MembersFile string

	// HeartbeatPeriod is the period of the member's heartbeats; a member without one for HeartbeatTimeout is unhealthy.
	// 0 as time-out: only gossip's own failure detector counts.
	HeartbeatPeriod, HeartbeatTimeout time.Duration
	// JoinAfter is the longest time that a member waits for the members to join if they are unresponsive, but not known
	// to be down.
	JoinAfter time.Duration
	// ObservePeriod is how long the member checks new tokens for conflicts before it is ACTIVE.
	ObservePeriod time.Duration
	// MinReady is how long a member is ACTIVE before it reports that it is ready.
	MinReady time.Duration
	// FinalSleep is how long the member continues to gossip after it has left.
	FinalSleep time.Duration
	// Unregister is set if the member is LEFT when its process has ended; otherwise it stays LEAVING, and its streams
	// move to other members all the same.
	Unregister bool
	// WarnUnhealthy is set if a member that becomes ACTIVE logs a warning for each unhealthy peer.
	WarnUnhealthy bool
	// ForgetAfter is the time after which an unhealthy member is removed from the ring; 0: never. One that may have
	// unreplicated data (Deps.Holds) is kept for ForgetHolderAfter, if that is longer.
	ForgetAfter, ForgetHolderAfter time.Duration

	// Keys are the cluster secrets. With a Secret, the ring admits only members that prove one of them.
	Keys secretproof.Keys

	// Gossip configures how members find each other; nil: the process is the only member.
	Gossip *Gossip
}

// Gossip configures how members find each other and gossip. Its fields with a tag are the keys of Loki's block
// memberlist.
type Gossip struct {
	// NodeName is the name of the gossip node; empty: the member's ID. With RandomizeNodeName it is different in each
	// run.
	NodeName          string `loki:"node_name"`
	RandomizeNodeName bool   `loki:"randomize_node_name" default:"true"`
	// BindAddrs are the addresses to listen on; none: all.
	BindAddrs []string `loki:"bind_addr,list"`
	BindPort  int      `loki:"bind_port" max:"65535" default:"7946"`
	// AdvertiseAddr is the address of this member for the others; empty: the source address of the route to the first
	// member to join. AdvertisePort 0 is the port that it listens on.
	AdvertiseAddr string `loki:"advertise_addr"`
	AdvertisePort int    `loki:"advertise_port" max:"65535" default:"7946"`
	// Interfaces are names of network interfaces; the address of the first one that has any is advertised.
	Interfaces []string
	IPv6       bool

	// Join are the members to join: host or host:port, where a host name may resolve to several members, or a name with
	// one of the prefixes dns+, dnssrv+, dnssrvnoa+. Seeds are those to rejoin; none: those of Join.
	Join             []string      `loki:"join_members,list"`
	Seeds            []string      `loki:"rejoin_seed_nodes,list"`
	MinBackoff       time.Duration `loki:"min_join_backoff" default:"1s"`
	MaxBackoff       time.Duration `loki:"max_join_backoff" default:"1m"`
	MaxJoinRetries   int           `loki:"max_join_retries" default:"10"` // 0: for ever
	AbortIfJoinFails bool          `loki:"abort_if_cluster_join_fails"`
	RejoinInterval   time.Duration `loki:"rejoin_interval"` // 0: only while known members are missing
	Label            string        `loki:"cluster_label"`   // gossip of any other cluster is refused
	LabelFromBucket  bool          // Label is derived from the bucket's name, and kept if the bucket is renamed
	SkipLabelCheck   bool          `loki:"cluster_label_verification_disabled"`
	Compress         bool          `loki:"compression_enabled" default:"true"`
	StreamTimeout    time.Duration `loki:"stream_timeout" default:"2s"`
	RetransmitFactor int           `loki:"retransmit_factor" default:"4"`
	PushPullInterval time.Duration `loki:"pull_push_interval" default:"30s"`
	GossipInterval   time.Duration `loki:"gossip_interval" default:"200ms"`
	GossipNodes      int           `loki:"gossip_nodes" default:"3"`
	GossipToDead     time.Duration `loki:"gossip_to_dead_nodes_time" default:"30s"`
	DeadReclaim      time.Duration `loki:"dead_node_reclaim_time"`
	LeftTimeout      time.Duration `loki:"left_ingesters_timeout" default:"5m"`                           // how long the tombstone of a member that has left is kept
	ObsoleteTimeout  time.Duration `loki:"obsolete_entries_timeout" default:"30s"`                        // how much longer late messages about such a member are ignored
	NotifyInterval   time.Duration `loki:"notify_interval"`                                               // the least time between two updates of the snapshot
	LeaveTimeout     time.Duration `loki:"leave_timeout" default:"20s"`                                   // for announcing that the gossip node leaves
	LastWordsTimeout time.Duration `loki:"broadcast_timeout_for_local_updates_on_shutdown" default:"10s"` // for sending the last changes before that
	DialTimeout      time.Duration `loki:"packet_dial_timeout" default:"2s"`
	WriteTimeout     time.Duration `loki:"packet_write_timeout" default:"5s"` // of packets, as the one before
	TLS              *tls.Config   // nil: none
	// ProbeInterval is the time between two probes of other nodes, ProbeTimeout how long a node waits for the answer.
	ProbeInterval, ProbeTimeout time.Duration

	// Network carries the connections of gossip; nil: the sockets of the system.
	Network network.Network

	transport transportFunc                                     // of tests; nil: TCP
	resolver  func(names []string) ([]string, map[string]error) // of tests; nil: DNS
}

// BindHosts returns the hosts to listen on, at least one. The empty host stands for all addresses.
func (g *Gossip) BindHosts() []string {
	if len(g.BindAddrs) == 0 {
		return []string{""}
	}
	return g.BindAddrs
}

// DefaultConfig returns the configuration of a single member, with Loki's defaults.
func DefaultConfig() Config {
	return Config{
		ReplicationFactor: 1, NumTokens: 128, HeartbeatPeriod: 15 * time.Second, HeartbeatTimeout: time.Minute,
		MinReady: 15 * time.Second, Unregister: true, WarnUnhealthy: true, ForgetAfter: 5 * time.Minute,
	}
}

// DefaultGossip returns Loki's defaults.
func DefaultGossip() Gossip {
	g := blocks.Defaults[Gossip]()
	g.ProbeInterval, g.ProbeTimeout = time.Second, 500*time.Millisecond
	return g
}

// Validate checks the configuration.
func (c Config) Validate() error {
	switch {
	case c.ID == "":
		return errors.New("id is empty: set ingester.lifecycler.id to a unique name for this member")
	case len(c.ID) > 256:
		return fmt.Errorf("id %.20q... is longer than 256 bytes", c.ID)
	case c.ReplicationFactor < 1:
		return fmt.Errorf("replication_factor must be above 0, not %d", c.ReplicationFactor)
	case c.NumTokens < 1 || c.NumTokens > maxTokens:
		return fmt.Errorf("num_tokens must be from 1 to %d, not %d", maxTokens, c.NumTokens)
	case c.Gossip == nil && !c.Roles.Has(Write):
		return fmt.Errorf("a member with the target %s needs other members that accept "+
			"pushes: set memberlist.join_members", c.Roles)
	case c.Gossip == nil:
		return nil
	case c.HeartbeatPeriod <= 0:
		return errors.New("heartbeat_period must be above 0: otherwise peers would consider this member dead")
	case c.HeartbeatTimeout > 0 && c.HeartbeatTimeout <= c.HeartbeatPeriod:
		return fmt.Errorf("heartbeat_timeout %s must be above heartbeat_period %s", c.HeartbeatTimeout, c.HeartbeatPeriod)
	case len(c.Gossip.Label) > 255:
		return errors.New("cluster_label is longer than 255 bytes")
	case c.Gossip.GossipInterval <= 0 || c.Gossip.GossipNodes < 1:
		return errors.New("gossip_interval and gossip_nodes must be above 0")
	}
	return nil
}

// newRand returns a random number generator with a random seed.
func newRand() *rand.Rand {
	var seed [16]byte
	_, _ = crand.Read(seed[:]) // it never fails
	return rand.New(rand.NewPCG(binary.LittleEndian.Uint64(seed[:]), binary.LittleEndian.Uint64(seed[8:])))
}
