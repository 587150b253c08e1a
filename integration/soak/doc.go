// Package soak measures the cost of queries and of replication. With LOGSTORE_SOAK its tests run at full size.
package soak
