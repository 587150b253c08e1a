package syslog

import "time"

// Config is the configuration of a Server.
type Config struct {
	// ListenUDP, ListenTCP and ListenTLS are addresses in the form host:port. An empty address is not listened on.
	ListenUDP string
	ListenTCP string
	ListenTLS string
	// Tenant owns all messages.
	Tenant string
	// MaxConnections bounds the connections of TCP and TLS together.
	MaxConnections int
	// UDPQueueSize bounds the bytes of the datagrams that wait for their push.
	UDPQueueSize int
	// Oldest is the beginning of the first schema period. The distributor refuses older entries.
	Oldest time.Time
	// StreamIdle is how long the ingesters keep a stream after its last entry.
	StreamIdle time.Duration
	// Grace is how long a shutdown tries to deliver the messages that were received.
	Grace time.Duration
}
