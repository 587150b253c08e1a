package config

// Syslog is `logstore.syslog`: the listener for syslog messages. It is off unless it has an address.
type Syslog struct {
	ListenUDP string `loki:"listen_udp"`
	ListenTCP string `loki:"listen_tcp"`
	ListenTLS string `loki:"listen_tls"`
	// Tenant owns the messages. It is needed with auth_enabled.
	Tenant string `loki:"tenant"`
	// TLS configures ListenTLS. Without a certificate, server.http_tls_config supplies the keys that are not set.
	TLS            ServerTLS `loki:"tls_config"`
	MaxConnections int       `loki:"max_connections,positive" default:"1000"`
	UDPQueueSize   int       `loki:"udp_queue_size,bytes,positive" default:"32MB"`
}
