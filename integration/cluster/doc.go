// Package cluster tests several members together: the ring, replication, scaling, and network partitions.
package cluster
