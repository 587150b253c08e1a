// Package objstore stores immutable objects under keys with slashes: in S3, in Google Cloud Storage, in Azure Blob
// Storage, or in a directory.
//
// A Bucket is such a store. Filesystem and what NewS3, NewGCS and NewAzure build implement it. All of them pass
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
// NewS3 applies Metered, Retried, FailWhenUnavailable and Sharded, in this order. NewGCS and NewAzure do the same
// without the last.
//
// Google and Azure have a client of our own, httpBucket, with a provider for each: six requests, which both document
// and keep stable. Their SDKs would bring caches, retries and formats that this package has or does not need; Azure's
// alone makes the binary 5 MB larger, the client and both providers 0.2 MB. Tokens still come from the libraries of
// Google and Azure, by package httpclient. Create is a conditional request at both, so that locks hold.
//
// Caveats:
//
//   - In a directory, and on S3 servers that keep plain files, a key cannot be an object and also a parent of others
//     ("a/b" and "a/b/c"). A name between two slashes has at most 255 bytes.
//   - Filesystem does not wait for the disk. Sync(ctx, bucket) does that for all earlier writes at once.
//   - Azure takes a backslash for a slash, so that a key with one is refused there. It drops dots at the end of a name
//     between slashes, so that such names have a tilde after them there. Within a large container they may be listed
//     out of order.
//   - The S3 client stores a checksum and the length of each object as user metadata, and checks them when it reads.
//     Without them it could not notice a proxy or a server that announces too short a length. Objects without this
//     metadata can be read, too.
//
// Locks: the mutexes of the health checks, the credentials and the metrics are innermost locks. None is held over I/O
// or over a callback.
package objstore
