// Package bucketset opens the buckets that a configuration names: the schema periods, and for each period its bucket with
// its prefix. The store and the tools both use it, so a tool looks in the same place as the store.
package bucketset
