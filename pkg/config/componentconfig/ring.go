package componentconfig

import (
	"cmp"
	"errors"
	"path/filepath"
	"strings"
	"time"

	"logstore/internal/certs"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/config"
	"logstore/pkg/ring"
)

// GossipTLS configures TLS between members that gossip: each is a client and a server.
type GossipTLS struct {
	ClientTLS
	MinVersion   uint16
	CipherSuites []uint16
}

// hasMutualTLS reports whether only the holders of a certificate can gossip, call this member, and be called by it.
func (s *Settings) hasMutualTLS() bool {
	gossip, server, client := s.GossipTLS, &s.cfg.Server.GRPCTLSConfig, s.MemberTLS
	return gossip != nil && gossip.CAFile != "" && !gossip.Insecure &&
		server.VerifiesClients() && client != nil && !client.Insecure
}

// checkClosed returns an error if anybody could join a cluster that has users, and so bypass their passwords.
func (s *Settings) checkClosed() error {
	if !s.Clustered || s.cfg.Logstore.Auth.File == "" || s.RPC.Secret != "" || s.hasMutualTLS() {
		return nil
	}
	return errors.New("anybody on the network could join this cluster and read all lines without a password: set " +
		"logstore.auth.cluster_secret to the same long random string on all members, and restart them together. " +
		"Or use mutual TLS with your own CA in server.grpc_tls_config, ingester_client.grpc_client_config and " +
		"memberlist")
}

// ring builds the settings of the ring and of the calls between members.
func (m *builder) ring() {
	life, server := &m.cfg.Ingester.Lifecycler, &m.cfg.Server
	c := ring.DefaultConfig()
	c.ID, c.Build, c.Zone = m.Member, m.host.Version, life.AvailabilityZone
	c.Addr = listenAddress(life.Address, server.GRPCListenAddress, life.Port, server.GRPCListenPort)
	c.HTTPAddr = listenAddress("", server.HTTPListenAddress, 0, server.HTTPListenPort)
	c.ReplicationFactor = life.Ring.ReplicationFactor
	c.ZoneAware, c.ExcludedZones = life.Ring.ZoneAwarenessEnabled, life.Ring.ExcludedZones
	c.NumTokens = life.NumTokens
	c.HeartbeatPeriod, c.HeartbeatTimeout = life.HeartbeatPeriod, life.Ring.HeartbeatTimeout
	c.JoinAfter, c.ObservePeriod, c.MinReady = life.JoinAfter, life.ObservePeriod, life.MinReadyDuration
	c.FinalSleep, c.Unregister, c.WarnUnhealthy = life.FinalSleep, life.UnregisterOnShutdown, life.ReadinessRingHealth
	c.ForgetAfter = forgetAfter(m.cfg, c.HeartbeatTimeout)
	if m.Clustered {
		if c.TokensFile = life.TokensFilePath; c.TokensFile == "" {
			c.TokensFile = filepath.Join(m.cfg.Common.PathPrefix, "ingester.tokens")
		}
		c.MembersFile = filepath.Join(m.cfg.Common.PathPrefix, "members")
		c.Gossip = m.gossip()
		c.Keys.Secret, c.Keys.OldSecret = m.cfg.Logstore.Auth.ClusterSecret, m.cfg.Logstore.Auth.OldClusterSecret
	}
	c.Roles = m.roles()
	m.Ring = c
	m.check("ingester.lifecycler.address", hostOf(life.Address))
	if c.Roles.Has(ring.Write) || m.Clustered {
		m.check("ingester.lifecycler", c.Validate())
	} else {
		m.check("target", c.Validate())
	}
	m.rpc()
}

// roles returns the roles that the target names. The only member has all roles if it takes pushes.
func (m *builder) roles() ring.Roles {
	roles, err := ring.ParseRoles(m.cfg.Target)
	m.check("target", err)
	if m.cfg.LegacyReadTarget && roles&ring.Read != 0 {
		roles |= ring.Backend
	}
	if !m.Clustered && roles.Has(ring.Write) {
		return ring.Read | ring.Write | ring.Backend
	}
	return roles
}

// forgetAfter returns how long a member may be dead before the others remove it from the ring; 0: they never do.
func forgetAfter(cfg *config.Config, heartbeatTimeout time.Duration) time.Duration {
	switch in := &cfg.Ingester; {
	case cfg.Logstore.ForgetAfter > 0:
		return cfg.Logstore.ForgetAfter
	case in.AutoforgetGiven && in.AutoforgetUnhealthy:
		return heartbeatTimeout
	case in.AutoforgetGiven:
		return 0
	}
	return 5 * heartbeatTimeout
}

// gossip builds the settings of gossip from the block `memberlist` and related keys of other blocks.
func (m *builder) gossip() *ring.Gossip {
	c, life, usual := &m.cfg.Memberlist, &m.cfg.Ingester.Lifecycler, ring.DefaultGossip()
	g := c.Gossip
	g.Interfaces, g.IPv6 = life.OwnInterfaces(), life.EnableInet6
	g.Label, g.LabelFromBucket = clusterLabel(m.cfg), c.Label == ""
	g.ProbeInterval, g.ProbeTimeout = usual.ProbeInterval, usual.ProbeTimeout
	m.check("memberlist.advertise_addr", hostOf(g.AdvertiseAddr))
	if c.TLSEnabled {
		m.GossipTLS = m.gossipTLS(c)
	}
	return &g
}

func (m *builder) gossipTLS(c *config.Memberlist) *GossipTLS {
	t := &GossipTLS{ClientTLS: clientTLS(c.TLSPaths)}
	if c.TLSCertPath == "" || c.TLSKeyPath == "" {
		m.check("memberlist.tls_enabled", errCertificate)
	}
	var err error
	t.MinVersion, err = certs.Version(c.TLSMinVersion)
	m.check("memberlist.tls_min_version", err)
	t.CipherSuites, err = certs.CipherSuites(c.TLSCipherSuites)
	m.check("memberlist.tls_cipher_suites", err)
	return t
}

// clusterLabel returns the label that identifies the cluster, so that members of another one that reach this one through a
// reused address are rejected: the configured label, or else the bucket of the first period, which is unique and the same
// for all members.
func clusterLabel(cfg *config.Config) string {
	if cfg.Memberlist.Label != "" {
		return cfg.Memberlist.Label
	}
	label := "logstore"
	if len(cfg.Schema.Configs) == 0 {
		return label
	}
	where, err := cfg.ObjectStore(cfg.Schema.Configs[0].ObjectStore)
	if err != nil || !where.Shared() {
		return label
	}
	bucket := cmp.Or(where.S3.BucketNames, where.GCS.BucketName, where.Azure.ContainerName)
	if where.Kind == config.KindAzure && where.Azure.AccountName != "" {
		bucket = where.Azure.AccountName + "/" + bucket
	}
	if bucket == "" {
		bucket = where.S3.S3[strings.LastIndex(where.S3.S3, "/")+1:]
		bucket, _, _ = strings.Cut(bucket, "?")
	}
	if bucket == "" || len(bucket) > 200 || strings.ContainsAny(bucket, "@:") {
		return label // an address that names no bucket may hold a key instead
	}
	return label + "/" + bucket
}

// rpc builds the settings of calls between members.
func (m *builder) rpc() {
	c, s, in := rpc.DefaultConfig, &m.cfg.Server, &m.cfg.IngesterClient
	c.Cluster, c.Secret = clusterLabel(m.cfg), m.cfg.Logstore.Auth.ClusterSecret
	c.OldSecret = m.cfg.Logstore.Auth.OldClusterSecret
	c.Server = rpc.ServerConfig{
		ConnLimit: s.GRPCListenConnLimit, MaxRecv: s.GRPCMaxRecvMsgSize, MaxSend: s.GRPCMaxSendMsgSize, MaxStreams: s.GRPCMaxConcurrentStreams,
		KeepaliveTime: s.GRPCKeepaliveTime, KeepaliveTimeout: s.GRPCKeepaliveTimeout, MinPing: s.GRPCMinTimeBetweenPings,
		PingWithoutStream: s.GRPCPingWithoutStream, Grace: s.GracefulShutdownTimeout,
	}
	g := &in.GRPCClientConfig
	c.Client.MaxRecv, c.Client.MaxSend = g.MaxRecvMsgSize, g.MaxSendMsgSize
	c.Client.Compression, c.Client.ConnectTimeout = g.GRPCCompression, g.ConnectTimeout
	c.Client.HealthCheck, c.Client.PingTimeout = in.PoolConfig.HealthCheckIngesters, in.PoolConfig.RemoteTimeout
	c.Client.Cleanup = in.PoolConfig.ClientCleanupPeriod
	if g.TLSEnabled {
		m.MemberTLS = new(clientTLS(g.TLSPaths))
	}
	m.RPC = c
	m.check("ingester_client", c.Validate())
}
