package config

import "time"

// Server is the block `server`: the HTTP and gRPC servers and the log.
type Server struct {
	HTTPListenNetwork        string        `loki:"http_listen_network" allow:"tcp|tcp4|tcp6" default:"tcp"`
	HTTPListenAddress        string        `loki:"http_listen_address"`
	HTTPListenPort           int           `loki:"http_listen_port" max:"65535" default:"3100"`
	HTTPListenConnLimit      int           `loki:"http_listen_conn_limit"`
	HTTPPathPrefix           string        `loki:"http_path_prefix"`
	HTTPServerReadTimeout    time.Duration `loki:"http_server_read_timeout" default:"30s"`
	HTTPServerHeaderTimeout  time.Duration `loki:"http_server_read_header_timeout"`
	HTTPServerWriteTimeout   time.Duration `loki:"http_server_write_timeout" default:"30s"`
	HTTPServerIdleTimeout    time.Duration `loki:"http_server_idle_timeout" default:"2m"`
	HTTPTLSConfig            ServerTLS     `loki:"http_tls_config"`
	GRPCListenNetwork        string        `loki:"grpc_listen_network" allow:"tcp|tcp4|tcp6" default:"tcp"`
	GRPCListenAddress        string        `loki:"grpc_listen_address"`
	GRPCListenPort           int           `loki:"grpc_listen_port" max:"65535" default:"9095"`
	GRPCListenConnLimit      int           `loki:"grpc_listen_conn_limit"`
	GRPCMaxRecvMsgSize       int           `loki:"grpc_server_max_recv_msg_size,bytes" default:"4MB"`
	GRPCMaxSendMsgSize       int           `loki:"grpc_server_max_send_msg_size,bytes" default:"4MB"`
	GRPCMaxConcurrentStreams int           `loki:"grpc_server_max_concurrent_streams" default:"100"`
	GRPCKeepaliveTime        time.Duration `loki:"grpc_server_keepalive_time" default:"2h"`
	GRPCKeepaliveTimeout     time.Duration `loki:"grpc_server_keepalive_timeout" default:"20s"`
	GRPCMinTimeBetweenPings  time.Duration `loki:"grpc_server_min_time_between_pings" default:"10s"`
	GRPCPingWithoutStream    bool          `loki:"grpc_server_ping_without_stream_allowed" default:"true"`
	GRPCTLSConfig            ServerTLS     `loki:"grpc_tls_config"`
	TLSCipherSuites          []string      `loki:"tls_cipher_suites,list"`
	TLSMinVersion            string        `loki:"tls_min_version" allow:"|VersionTLS10|VersionTLS11|VersionTLS12|VersionTLS13"`
	RegisterInstrumentation  bool          `loki:"register_instrumentation" default:"true"`
	GracefulShutdownTimeout  time.Duration `loki:"graceful_shutdown_timeout" default:"30s"`
	LogFormat                string        `loki:"log_format" allow:"logfmt|json" default:"logfmt"`
	LogLevel                 string        `loki:"log_level" allow:"debug|info|warn|error" default:"info"`
	LogRequestAtInfoLevel    bool          `loki:"log_request_at_info_level_enabled"`
}

// ServerTLS enables TLS if a certificate and a key are set, as files or as PEM texts.
type ServerTLS struct {
	Cert           string `loki:"cert"`
	CertFile       string `loki:"cert_file"`
	Key            string `loki:"key,secret"`
	KeyFile        string `loki:"key_file"`
	ClientAuthType string `loki:"client_auth_type" allow:"|NoClientCert|RequestClientCert|RequireAnyClientCert|VerifyClientCertIfGiven|RequireAndVerifyClientCert"`
	ClientCA       string `loki:"client_ca"`
	ClientCAFile   string `loki:"client_ca_file"`
}

// Enabled reports whether the server uses TLS.
func (t ServerTLS) Enabled() bool {
	return (t.Cert != "" || t.CertFile != "") && (t.Key != "" || t.KeyFile != "")
}

// VerifiesClients reports whether the server accepts only clients with a valid certificate.
func (t ServerTLS) VerifiesClients() bool {
	return t.Enabled() && t.ClientAuthType == "RequireAndVerifyClientCert"
}
