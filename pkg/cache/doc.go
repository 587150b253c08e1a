// Package cache stores values by key: in Redis or memcached, in this process, or in both. No other package uses the
// clients of Redis and memcached.
//
// New builds what a Config describes: Local alone, Redis or Memcached alone, or Tiered, which reads from Local first.
// Compressed wraps any of them and compresses the values with snappy.
//
// Terms:
//
//   - Cache: values by key.
//   - envelope: what is stored in Redis and memcached: the value with a version, and a checksum over key and value. A
//     value of another program, a damaged one or one that is stored under another key counts as a miss (FORMAT.md).
//   - read queue: holds the keys of all Gets for one server until goroutines read them in batches.
//   - write-behind queue: holds the values that are put until goroutines write them in batches. When it is full,
//     values are dropped.
//   - breaker: circuit breaker of one server. It stops calls to the server while that is unavailable.
//   - breaker registry: what the breakers of one client share.
//
// # Unavailable servers
//
// A breaker opens after one failure, after a batch of reads got no response within ReadBudget, or after a second of
// slow responses. Then no query calls this server. A goroutine in the background probes it with the key that failed.
// When the server responds to that promptly, the breaker closes. So a query loses time to a server only once.
//
// A server that fails again soon after it recovered gets a longer cooldown each time. Neither the time in the read
// queue counts against a server, nor a batch that is late while the server delivers large values.
//
// Caches in the same Redis share one client (Clients) and its breaker. In a Redis cluster each shard has its own
// breaker. In memcached each server has its own breaker, and consistent hashing distributes the keys, unless that is
// off. If a single Redis responds that it belongs to a cluster, the whole cluster is used.
//
// # Caveats
//
// A cache may drop a value at any time, and it may return a value that was put long ago. So the key must contain
// everything that the value depends on, or the value must contain what it is valid for. Get and Put never fail. They
// never wait for a lock that is held over I/O.
//
// Locks: Local, the read queues, the write-behind queue, the breaker, the breaker registry, the Redis client, Memcached
// and Clients have one mutex each. Clients.mu is taken first, the registry's last. Of the others none is held while
// another one is taken.
package cache
