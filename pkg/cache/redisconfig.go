package cache

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"

	"logstore/internal/blocks"
)

// RedisConfig describes a Redis server, a sentinel group or a cluster.
type RedisConfig struct {
	// Endpoint is host:port or a redis:// or rediss:// URL; several of them, separated by commas, are a cluster, or
	// with MasterName the sentinels. If a single one turns out to belong to a cluster, the whole cluster is used. Empty
	// means no Redis.
	Endpoint   string `loki:"endpoint,url"`
	MasterName string `loki:"master_name"`
	Username   string `loki:"username"`
	Password   string `loki:"password,secret"`
	// SentinelUsername and SentinelPassword are for the sentinels. Without them, sentinels that require a password get
	// that of the server.
	SentinelUsername string `loki:"sentinel_username"`
	SentinelPassword string `loki:"sentinel_password,secret"`
	// DB is ignored in a cluster, which has none but 0.
	DB  int  `loki:"db"`
	TLS bool `loki:"tls_enabled"`
	// TLSInsecureSkipVerify accepts any certificate.
	TLSInsecureSkipVerify bool `loki:"tls_insecure_skip_verify"`
	// PoolSize is the most connections to one server; zero leaves it to the client.
	PoolSize int `loki:"pool_size"`
	// Timeout bounds a write; a read is bounded by it and by ReadBudget.
	Timeout time.Duration `loki:"timeout" default:"500ms"`
	// IdleTimeout and MaxConnectionAge close connections; zero means never.
	IdleTimeout      time.Duration `loki:"idle_timeout"`
	MaxConnectionAge time.Duration `loki:"max_connection_age"`
	// Expiration is how long Redis keeps a value; zero means until there is no room.
	Expiration time.Duration `loki:"expiration"`
	// RouteRandomly reads from any member of a shard of a cluster.
	RouteRandomly bool `loki:"route_randomly"`
}

// defaultTimeout is used if no timeout is configured.
const defaultTimeout = 500 * time.Millisecond

const defaultRedisPort = "6379"

// errRedisURL does not quote the URL, which may contain a password.
var errRedisURL = errors.New("expected redis://[user:password@]host:port[/db], rediss://... or host:port")

// Validate reports the first impossible setting.
func (c RedisConfig) Validate() error {
	if c.Endpoint == "" {
		return nil
	}
	if c.PoolSize < 0 || c.PoolSize > maxPoolSize {
		return fmt.Errorf("pool_size %d is not allowed, expected a value from 0 to %d", c.PoolSize, maxPoolSize)
	}
	_, err := c.options()
	return err
}

// maxPoolSize is far above what a server accepts; the client panics at more than 31 bits.
const maxPoolSize = 1 << 20

// options converts the configuration to the client's options.
func (c RedisConfig) options() (*redis.UniversalOptions, error) {
	timeout := c.Timeout
	if timeout <= 0 {
		timeout = defaultTimeout
	}
	o := &redis.UniversalOptions{
		MasterName: c.MasterName, Username: c.Username, Password: c.Password, DB: c.DB,
		SentinelUsername: c.SentinelUsername, SentinelPassword: c.SentinelPassword,
		DialTimeout: timeout, ReadTimeout: timeout, WriteTimeout: timeout, PoolTimeout: timeout, ContextTimeoutEnabled: true,
		PoolSize: c.PoolSize, ConnMaxIdleTime: c.IdleTimeout, ConnMaxLifetime: c.MaxConnectionAge,
		RouteRandomly: c.RouteRandomly,
		// A failure is a miss and is not retried; a cluster's redirections are followed.
		MaxRetries: -1, DialerRetries: 1, MaxRedirects: 3, Protocol: 2, DisableIdentity: true,
		MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
	}
	if c.TLS {
		o.TLSConfig = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	for _, endpoint := range blocks.ParseList(c.Endpoint) {
		if !strings.Contains(endpoint, "://") {
			o.Addrs = append(o.Addrs, withPort(endpoint))
			continue
		}
		u, err := redis.ParseURL(endpoint)
		if err != nil || u.Network != "tcp" {
			return nil, fmt.Errorf("redis: cannot read the URL of the endpoint: %w", errRedisURL)
		}
		o.Addrs = append(o.Addrs, u.Addr)
		fromURL(o, u)
	}
	if len(o.Addrs) == 0 {
		return nil, fmt.Errorf("redis: no address in the endpoint: %w", errRedisURL)
	}
	if o.ConnMaxIdleTime == 0 {
		o.ConnMaxIdleTime = -1 // to the client, zero means half an hour
	}
	if o.TLSConfig != nil {
		o.TLSConfig.InsecureSkipVerify = c.TLSInsecureSkipVerify // as configured
		o.Dialer = tlsDialer(o)
	}
	return o, nil
}

// fromURL sets the options that a URL contains besides the address; separate keys take precedence.
func fromURL(o *redis.UniversalOptions, u *redis.Options) {
	if o.Username == "" {
		o.Username = u.Username
	}
	if o.Password == "" {
		o.Password = u.Password
	}
	if o.DB == 0 {
		o.DB = u.DB
	}
	if o.TLSConfig == nil && u.TLSConfig != nil {
		o.TLSConfig = &tls.Config{MinVersion: tls.VersionTLS12}
	}
}

// withPort adds Redis' default port if the address has none.
func withPort(address string) string {
	if _, _, err := net.SplitHostPort(address); err == nil {
		return address
	}
	return net.JoinHostPort(strings.Trim(address, "[]"), defaultRedisPort)
}
