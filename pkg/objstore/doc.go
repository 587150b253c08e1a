// Package objstore stores immutable objects under keys with slashes: in S3, in Google Cloud Storage, in Azure Blob
// Storage, or in a directory.
//
// A Bucket is such a store. Filesystem and the clients of package cloud implement it. All of them pass
// objstoretest.AcceptanceTest. Tests use objstoretest.Memory.
//
// NewReader reads an object that may be too large for the memory, part by part. Other features are decorators around a
// bucket:
//
//   - Prefixed puts a prefix before each key.
//   - Sharded distributes the objects over several buckets.
//   - Retried retries requests that failed for a temporary reason, with exponential backoff.
//   - Hedged sends hedged requests: a slow read is sent a second time.
//   - Metered counts and times requests, and limits how many run at a time.
//   - FailWhenUnavailable ends requests to an unresponsive store after the timeout that their context has for that.
//
// A store can fail in two ways. One that throttles or answers with server errors is busy (IsBusy): it will serve the
// request later. Requests that a query cannot do without are retried until the query's deadline (RetryUntilDone),
// others a few times. A store that does not respond at all is unavailable (ErrUnavailable): requests with
// WithUnavailableTimeout give up soon. Reads have a health check apart from other requests, since they may hang while
// listings work.
//
// Caveats:
//
//   - In a directory, and on S3 servers that keep plain files, a key cannot be an object and also a parent of others
//     ("a/b" and "a/b/c"). A name between two slashes has at most 255 bytes.
//   - Filesystem does not wait for the disk. Sync(ctx, bucket) does that for all earlier writes at once.
//
// Locks: the mutexes of the health checks and the metrics are innermost locks. None is held over I/O or over a callback.
package objstore
