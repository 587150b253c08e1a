// Package objstore defines a store of immutable objects under keys with slashes, and what all such stores share.
//
// A Bucket is such a store. Package cloud implements it for S3, Google Cloud Storage and Azure Blob Storage, and
// package filesystem for a directory. All of them pass objstoretest.AcceptanceTest. Tests use objstoretest.Memory.
//
// An implementation checks its arguments with CheckKey, PossiblePrefix and CheckRange. If it sends requests, it
// describes their failures by a RequestError, and is a Pager, so that the decorators retry single pages of a listing.
//
// NewReader reads an object that may be too large for the memory, part by part. Other features are decorators around a
// bucket:
//
//   - Prefixed puts a prefix before each key.
//   - Sharded distributes the objects over several buckets.
//   - Retried retries requests that failed for a temporary reason, with exponential backoff.
//   - Hedged sends hedged requests: a slow read is sent a second time.
//   - Metered counts and times requests, and limits how many run at a time. Misconfigured reads what it has seen.
//   - FailWhenUnavailable ends requests to an unresponsive store after the timeout that their context has for that.
//
// A store can fail in two ways. One that throttles or answers with server errors is busy (IsBusy): it will serve the
// request later. Requests that a query cannot do without are retried until the query's deadline (RetryUntilDone),
// others a few times. A store that does not respond at all is unavailable (ErrUnavailable): requests with
// WithUnavailableTimeout give up soon. Reads have a health check apart from other requests, since they may hang while
// listings work.
//
// Locks: the mutexes of the health checks and the metrics are innermost locks. None is held over I/O or over a callback.
package objstore
