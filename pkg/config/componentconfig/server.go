package componentconfig

import (
	"cmp"
	"errors"
	"log/slog"
	"net"
	"path/filepath"
	"strconv"
	"time"

	"logstore/internal/certs"
	"logstore/pkg/api"
	"logstore/pkg/api/mcp"
	"logstore/pkg/config"
	"logstore/pkg/limits"
	"logstore/pkg/push/wire"
)

// Log configures the log of the process.
type Log struct {
	Level slog.Level
	JSON  bool
}

var logLevels = map[string]slog.Level{"debug": slog.LevelDebug, "info": slog.LevelInfo, "warn": slog.LevelWarn, "error": slog.LevelError}

// LogOf returns the settings of the log. They are needed before the rest of the configuration is validated.
func LogOf(cfg *config.Config) Log {
	return Log{Level: logLevels[cfg.Server.LogLevel], JSON: cfg.Server.LogFormat == "json"}
}

// Listener configures the listener of a server.
type Listener struct {
	Network, Address string
	// ConnLimit bounds the connections; 0: no limit.
	ConnLimit int
	// TLS is nil for plain text.
	TLS *certs.ServerConfig
}

// Server configures the HTTP and gRPC listeners and the shutdown.
type Server struct {
	HTTP, GRPC                                            Listener
	HeaderTimeout, ReadTimeout, WriteTimeout, IdleTimeout time.Duration
	// Delay is how long the process continues to serve after a signal to stop. Grace is how long requests in flight may
	// take then.
	Delay, Grace time.Duration
	// ShutdownMarker is the file that marks the next shutdown as the last one of this member.
	ShutdownMarker string
	// GroupAccess lets the group of the process read its files.
	GroupAccess bool
}

// Users configures the users file.
type Users struct {
	File   string
	Reload time.Duration
}

// ClientTLS is the TLS configuration of a client.
type ClientTLS = certs.ClientConfig

func clientTLS(c limits.TLSPaths) ClientTLS {
	return ClientTLS{
		Files:      certs.Files{CertFile: c.TLSCertPath, KeyFile: c.TLSKeyPath, CAFile: c.TLSCAPath},
		ServerName: c.TLSServerName, Insecure: c.TLSInsecureSkipVerify,
	}
}

func (m *builder) server() {
	cfg, s := m.cfg, &m.cfg.Server
	m.Log = LogOf(cfg)
	m.Server = Server{
		HTTP: Listener{Network: s.HTTPListenNetwork, Address: net.JoinHostPort(s.HTTPListenAddress, strconv.Itoa(s.HTTPListenPort)), ConnLimit: s.HTTPListenConnLimit},
		GRPC: Listener{Network: s.GRPCListenNetwork, Address: net.JoinHostPort(s.GRPCListenAddress, strconv.Itoa(s.GRPCListenPort)), ConnLimit: s.GRPCListenConnLimit},

		HeaderTimeout: cmp.Or(s.HTTPServerHeaderTimeout, 30*time.Second), ReadTimeout: s.HTTPServerReadTimeout,
		WriteTimeout: s.HTTPServerWriteTimeout, IdleTimeout: s.HTTPServerIdleTimeout,
		Delay: cfg.ShutdownDelay, Grace: s.GracefulShutdownTimeout,
		ShutdownMarker: filepath.Join(cmp.Or(cfg.Ingester.ShutdownMarkerPath, cfg.Common.PathPrefix), "shutdown-requested.txt"),
		GroupAccess:    cfg.Logstore.GroupAccess,
	}
	m.Server.HTTP.TLS = m.serverTLS("server.http_tls_config", s.HTTPTLSConfig, "h2", "http/1.1")
	m.Server.GRPC.TLS = m.serverTLS("server.grpc_tls_config", s.GRPCTLSConfig, "h2")
	m.IngestRules = cfg.Logstore.IngestRules
	m.Users = Users{File: cfg.Logstore.Auth.File, Reload: cfg.Logstore.Auth.ReloadPeriod}
	m.API = api.DefaultConfig
	m.API.AuthEnabled, m.API.PathPrefix = cfg.AuthEnabled, s.HTTPPathPrefix
	m.API.Push = wire.Options{
		MaxBody: cfg.Distributor.MaxRecvMsgSize, MaxDecompressed: cfg.Distributor.MaxDecompressedSize,
		NumericTimes: cfg.Logstore.LenientPush,
	}
	override(&m.API.MaxForm, int64(cfg.Frontend.MaxBodySize))
	m.API.StrictReads, m.API.ReadOnly = cfg.Logstore.StrictReads, cfg.Logstore.ReadOnly
	m.API.AllowedOrigins = cfg.Logstore.AllowedOrigins
	m.API.OpenMetrics, m.API.WriteTimeout = cfg.Logstore.Auth.OpenMetrics, s.HTTPServerWriteTimeout
	m.API.CompressResponses, m.API.LogRequests = cfg.Frontend.CompressResponses, s.LogRequestAtInfoLevel
	m.API.MultiTenantQueries = cfg.Querier.MultiTenantQueriesEnabled || cfg.Logstore.AllTenantsQueries
	m.API.AllTenantsQueries, m.API.LabelPolicies = cfg.Logstore.AllTenantsQueries, cfg.LBAC.Enabled
	m.API.FormEncodedPolicies = cfg.Logstore.FormEncodedPolicies
	if cfg.LBAC.Enabled && !cfg.AuthEnabled {
		m.check("lbac.enabled", errors.New("label policies apply per tenant, so they require auth_enabled: true"))
	}
	if m.API.MCP = nil; cfg.Logstore.MCP.Enabled {
		m.API.MCP = &mcp.Config{MaxBytesRead: int64(cfg.Logstore.MCP.MaxBytesRead)}
	}
	m.API.PublishedLimits = cfg.TenantLimitsPublish
	if cfg.Tracing.Enabled {
		t := cfg.Logstore.Tracing
		t.Instance, t.Version = m.Member, m.host.Version
		m.Tracing = &t
		m.check("logstore.tracing.endpoint", m.Tracing.Validate())
	}
}

func (m *builder) serverTLS(path string, c config.ServerTLS, protocols ...string) *certs.ServerConfig {
	if !c.Enabled() {
		return nil
	}
	s := &m.cfg.Server
	_, err := certs.Version(s.TLSMinVersion)
	m.check("server.tls_min_version", err)
	_, err = certs.CipherSuites(s.TLSCipherSuites)
	m.check("server.tls_cipher_suites", err)
	return &certs.ServerConfig{
		Files:      certs.Files{Cert: c.Cert, CertFile: c.CertFile, Key: c.Key, KeyFile: c.KeyFile, CA: c.ClientCA, CAFile: c.ClientCAFile},
		ClientAuth: c.ClientAuthType, MinVersion: s.TLSMinVersion, CipherSuites: s.TLSCipherSuites, Protocols: protocols,
	}
}
