package app

import (
	"math/rand/v2"

	"logstore/internal/network"
	"logstore/pkg/cache"
	"logstore/pkg/config/bucketset"
	"logstore/pkg/wal"
)

// Environment replaces the world outside the process. The zero value is the real world. The model test runs several
// members in one process on virtual time, and gives each of them a network, buckets and cache servers in memory.
type Environment struct {
	// Network carries HTTP, gossip and the calls between members.
	Network network.Network
	// OpenBucket opens an object store in place of its client.
	OpenBucket bucketset.Opener
	// NewCache builds a cache in place of cache.New.
	NewCache func(cache.Config, cache.Deps) (cache.Cache, error)
	// TokenRand draws the member's tokens on the ring.
	TokenRand *rand.Rand
	// WALPlace stands for the files of the write-ahead log and the boot of the machine: see wal.IdentityConfig.
	WALPlace string
	// WALFiles is the file system of the write-ahead log.
	WALFiles wal.FS
}
