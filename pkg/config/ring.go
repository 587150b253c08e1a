package config

import (
	"slices"
	"time"

	"logstore/internal/blocks"
	"logstore/pkg/limits"
	"logstore/pkg/ring"
)

// Stores of the ring's state.
const (
	RingInMemory   = "inmemory"
	RingMemberlist = "memberlist"
)

// KVStore selects the store of the ring's state: the memory of a single process, or gossip among the members.
type KVStore struct {
	Store string `loki:"store" default:"inmemory"`
	// Memberlist is the old key of the block `memberlist`.
	Memberlist *Memberlist `loki:"memberlist"`
}

// CommonRing is `common.ring`: the settings that all rings share.
type CommonRing struct {
	KVStore                  KVStore       `loki:"kvstore"`
	HeartbeatPeriod          time.Duration `loki:"heartbeat_period" default:"15s"`
	HeartbeatTimeout         time.Duration `loki:"heartbeat_timeout" default:"1m"`
	InstanceID               string        `loki:"instance_id"`
	InstanceAddr             string        `loki:"instance_addr"`
	InstancePort             int           `loki:"instance_port"`
	InstanceInterfaceNames   []string      `loki:"instance_interface_names,list" default:"eth0,docker0,lo"`
	InstanceAvailabilityZone string        `loki:"instance_availability_zone"`
	InstanceEnableIPv6       bool          `loki:"instance_enable_ipv6"`
	NumTokens                int           `loki:"num_tokens" default:"128"`
	ReplicationFactor        int           `loki:"replication_factor" default:"1"`
	TokensFilePath           string        `loki:"tokens_file_path"`
	ZoneAwarenessEnabled     bool          `loki:"zone_awareness_enabled"`
}

// ServiceRing is the ring of a single service. All services of a member use the member's one ring, that of
// `ingester.lifecycler`. Only the store is read here: it selects whether the service is shared among members.
type ServiceRing struct {
	KVStore KVStore `loki:"kvstore"`
}

// OwnInterfaces returns the network interfaces that determine the address, none if the list is Loki's default: many machines
// do not have these interfaces, and the route to the other members is more reliable.
func (l *Lifecycler) OwnInterfaces() []string {
	if slices.Equal(l.InterfaceNames, blocks.Defaults[Lifecycler]().InterfaceNames) {
		return nil
	}
	return l.InterfaceNames
}

// Lifecycler is `ingester.lifecycler`: this member in the ring. After Load it includes the values of `common`.
type Lifecycler struct {
	Ring                 LifecyclerRing `loki:"ring"`
	ID                   string         `loki:"id"`
	Address              string         `loki:"address"`
	Port                 int            `loki:"port" max:"65535"` // 0: the gRPC port
	InterfaceNames       []string       `loki:"interface_names,list" default:"eth0,docker0,lo"`
	EnableInet6          bool           `loki:"enable_inet6"`
	AvailabilityZone     string         `loki:"availability_zone"`
	NumTokens            int            `loki:"num_tokens,positive" default:"128"`
	TokensFilePath       string         `loki:"tokens_file_path"`
	HeartbeatPeriod      time.Duration  `loki:"heartbeat_period" default:"15s"`
	ObservePeriod        time.Duration  `loki:"observe_period"`
	JoinAfter            time.Duration  `loki:"join_after"`
	MinReadyDuration     time.Duration  `loki:"min_ready_duration" default:"15s"`
	FinalSleep           time.Duration  `loki:"final_sleep"`
	UnregisterOnShutdown bool           `loki:"unregister_on_shutdown" default:"true"`
	ReadinessRingHealth  bool           `loki:"readiness_check_ring_health" default:"true"`
}

// LifecyclerRing is `ingester.lifecycler.ring`.
type LifecyclerRing struct {
	KVStore              KVStore       `loki:"kvstore"`
	HeartbeatTimeout     time.Duration `loki:"heartbeat_timeout" default:"1m"`
	ReplicationFactor    int           `loki:"replication_factor,positive" default:"1"`
	ZoneAwarenessEnabled bool          `loki:"zone_awareness_enabled"`
	ExcludedZones        []string      `loki:"excluded_zones,list"`
}

// Memberlist is the block `memberlist`: gossip.
type Memberlist struct {
	ring.Gossip
	TLSEnabled bool `loki:"tls_enabled"`
	limits.TLSPaths
	TLSCipherSuites []string `loki:"tls_cipher_suites,list"`
	TLSMinVersion   string   `loki:"tls_min_version" allow:"|VersionTLS10|VersionTLS11|VersionTLS12|VersionTLS13"`
}

// MemberClient is the block `ingester_client`: how members call each other.
type MemberClient struct {
	PoolConfig       MemberPool    `loki:"pool_config"`
	RemoteTimeout    time.Duration `loki:"remote_timeout" default:"5s"`
	GRPCClientConfig GRPCClient    `loki:"grpc_client_config"`
}

// MemberPool is `ingester_client.pool_config`.
type MemberPool struct {
	ClientCleanupPeriod  time.Duration `loki:"client_cleanup_period" default:"15s"`
	HealthCheckIngesters bool          `loki:"health_check_ingesters" default:"true"`
	RemoteTimeout        time.Duration `loki:"remote_timeout" default:"1s"` // of a health check
}

// GRPCClient is a client of gRPC.
type GRPCClient struct {
	MaxRecvMsgSize  int           `loki:"max_recv_msg_size,bytes" default:"100MB"`
	MaxSendMsgSize  int           `loki:"max_send_msg_size,bytes" default:"100MB"`
	GRPCCompression string        `loki:"grpc_compression" allow:"|gzip|snappy"`
	ConnectTimeout  time.Duration `loki:"connect_timeout" default:"5s"`
	TLSEnabled      bool          `loki:"tls_enabled"`
	limits.TLSPaths
}
