package rpc

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"time"

	"logstore/internal/network"
	"logstore/internal/trace"
)

// Config has the settings of the server and the pool. Names in comments are Loki's keys.
type Config struct {
	// Server is `server.grpc_*`.
	Server ServerConfig
	// Client is `ingester_client`.
	Client ClientConfig
	// Cluster (memberlist.cluster_label) is sent with every call; a server of another cluster refuses it.
	Cluster string
	// OtherCluster is another name that members of the same cluster may have for it, such as that of a renamed bucket.
	OtherCluster string
	// Secret (logstore.auth.cluster_secret) is sent with every call; a server with another secret refuses it. Empty:
	// the server requires none.
	Secret string
	// OldSecret (logstore.auth.old_cluster_secret) is the previous secret. It is sent and accepted as well, so that the
	// secret can be rotated member by member.
	OldSecret string
	// Addr is the address at which the others call this member. The server's proofs of the secret are bound to it.
	Addr string
	// HTTPPort (server.http_listen_port) is named to clients that push to the wrong port; 0: it is not known.
	HTTPPort int
	// Tracer starts the spans of incoming calls; nil: there are none.
	Tracer *trace.Tracer
	// MaxMessage bounds the size of a message, which may have several frames.
	MaxMessage int
	// Network carries the connections to other members; nil: the sockets of the system.
	Network network.Network
}

// ServerConfig has the settings of the server.
type ServerConfig struct {
	// ConnLimit (grpc_listen_conn_limit) bounds the connections; 0 does not.
	ConnLimit int
	// MaxRecv and MaxSend (grpc_server_max_recv_msg_size, ..._send_...) bound a frame.
	MaxRecv, MaxSend int
	// MaxStreams (grpc_server_max_concurrent_streams) bounds the concurrent calls of one connection; more wait.
	MaxStreams int
	// KeepaliveTime and KeepaliveTimeout detect dead clients; MinPing and PingWithoutStream limit the keepalive pings
	// of clients.
	KeepaliveTime, KeepaliveTimeout, MinPing time.Duration
	PingWithoutStream                        bool
	// Grace is the grace period for running calls when the server stops.
	Grace time.Duration
	// TLS is nil for plain text.
	TLS *tls.Config
}

// ClientConfig has the settings of the pool.
type ClientConfig struct {
	// MaxRecv and MaxSend (grpc_client_config) bound a frame.
	MaxRecv, MaxSend int
	// Compression (grpc_compression) is "", "gzip" or "snappy".
	Compression string
	// ConnectTimeout bounds one attempt to connect.
	ConnectTimeout time.Duration
	// HealthCheck (pool_config.health_check_ingesters) pings all peers every PingPeriod; those that are down are pinged
	// in any case. A ping must be answered within PingTimeout (pool_config.remote_timeout).
	HealthCheck             bool
	PingPeriod, PingTimeout time.Duration
	// Cleanup (pool_config.client_cleanup_period) is the period in which connections to former members are closed.
	Cleanup time.Duration
	// TLS is nil for plain text.
	TLS *tls.Config
}

// DefaultConfig has Loki's defaults.
var DefaultConfig = Config{
	Server: ServerConfig{
		MaxRecv: 4 << 20, MaxSend: 4 << 20, MaxStreams: 100, KeepaliveTime: 2 * time.Hour, KeepaliveTimeout: 20 * time.Second,
		MinPing: 10 * time.Second, PingWithoutStream: true, Grace: 30 * time.Second,
	},
	Client: ClientConfig{
		MaxRecv: 100 << 20, MaxSend: 100 << 20, ConnectTimeout: 5 * time.Second, HealthCheck: true,
		PingPeriod: time.Second, PingTimeout: time.Second, Cleanup: 15 * time.Second,
	},
	MaxMessage: 1 << 30,
}

// Validate returns an error that names every invalid setting.
func (c Config) Validate() error {
	var errs []error
	for _, n := range []int{c.Server.MaxRecv, c.Server.MaxSend, c.Client.MaxRecv, c.Client.MaxSend} {
		if n < 1<<10 {
			errs = append(errs, errors.New("the maximum gRPC message sizes (max_recv_msg_size, "+
				"max_send_msg_size) of the server and the client must be at least 1024 bytes"))
			break
		}
	}
	if c.Client.PingPeriod <= 0 || c.Client.PingTimeout <= 0 || c.Client.Cleanup <= 0 || c.MaxMessage <= 0 {
		errs = append(errs, errors.New("periods and timeouts in ingester_client.pool_config must be positive"))
	}
	switch c.Client.Compression {
	case "", "gzip", "snappy":
	default:
		errs = append(errs, errors.New("grpc_compression must be empty, gzip or snappy"))
	}
	return errors.Join(errs...)
}

// request starts the span of an incoming call that is part of a trace. It never starts a trace: otherwise pings would.
func (c Config) request(ctx context.Context, name, parent string) (context.Context, *trace.Span) {
	if parent == "" {
		return ctx, nil
	}
	return c.Tracer.Request(ctx, "member "+name, parent, "")
}

// dial opens a connection to a member.
func (c Config) dial(ctx context.Context, addr string) (net.Conn, error) {
	return network.System{}.Or(c.Network).DialContext(ctx, "tcp", addr)
}

// frameSize is the largest frame that this member sends, with room for what gRPC adds.
func (c Config) frameSize() int {
	return min(maxFrame, c.Server.MaxRecv, c.Server.MaxSend, c.Client.MaxRecv, c.Client.MaxSend) - 64
}

// maxFrame bounds frames whatever the configuration allows, so that calls that share a connection take turns.
const maxFrame = 1 << 20

// sameCluster reports whether one of the caller's cluster names is a name of this cluster.
func (c Config) sameCluster(theirs []string) bool {
	if len(theirs) == 0 {
		return c.Cluster == ""
	}
	return slices.Contains(theirs, c.Cluster) || c.OtherCluster != "" && slices.Contains(theirs, c.OtherCluster)
}
