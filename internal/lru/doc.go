// Package lru has an LRU cache that is bounded by bytes: the least recently used value is evicted first.
package lru
