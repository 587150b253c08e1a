// Package store is the chunk store: chunks in the bucket (object storage), which are found through the index. It is a
// logql.Queryable. It also takes the chunks that the ingester flushes.
//
// Terms:
//
//   - Index: finds chunks, and indexes new ones. Package shipper implements it for all schema periods.
//   - ObjectStore: the bucket of a period, and how chunks are named in it: by plain keys, by keys with another
//     delimiter than the colon, or by the base64 names of a directory.
//   - Cache: caches chunk objects. It is not trusted: an object without the checksum that its key names is a miss.
//   - SkipIndexes: the objects with the skip indexes of chunks (package skipstore). The blocks of a chunk with a skip
//     index are listed without opening the chunk, and can be read one by one. If anything is wrong with a skip index,
//     the chunk is read instead.
//
// A chunk is stored once in the bucket. The schema period of its first timestamp decides its name. It is indexed in
// every day and period that it touches. The object is written before its index rows, so no row names a missing object.
//
// Caveat: Select reads only the index. A chunk is fetched when its LazyChunk is opened. The caller limits how many it
// fetches at a time, and all callers share the places for downloads (download_places.go).
package store
