// Package cloud has the clients of S3, Google Cloud Storage and Azure Blob Storage.
//
// NewS3, NewGCS and NewAzure each return an objstore.Bucket that passes objstoretest.AcceptanceTest. They apply the
// decorators objstore.Metered, Retried and FailWhenUnavailable, in this order. NewS3 then applies Sharded. A client
// sends one attempt of a request, and describes a failure by an objstore.RequestError, which the decorators act on.
// LifecycleActions and KeptVersions read the settings of S3 buckets that remove objects, or keep deleted ones.
//
// S3 is reached through the SDK of AWS. Google and Azure have a client of our own, httpBucket, with a provider for
// each: six requests, which both document and keep stable. Their SDKs would bring caches, retries and formats that
// package objstore has or does not need; Azure's alone makes the binary 5 MB larger, the client and both providers
// 0.2 MB. Tokens still come from the libraries of Google and Azure, by package httpclient. Create is a conditional
// request at both, so that locks hold.
//
// Caveats:
//
//   - On S3 servers that keep plain files, a key cannot be an object and also a parent of others ("a/b" and "a/b/c"),
//     and a name between two slashes has at most 255 bytes.
//   - Azure takes a backslash for a slash, so that a key with one is refused there. It drops dots at the end of a name
//     between slashes, so that such names have a tilde after them there. Within a large container they may be listed
//     out of order.
//   - The S3 client stores a checksum and the length of each object as user metadata, and checks them when it reads.
//     Without them it could not notice a proxy or a server that announces too short a length. Objects without this
//     metadata can be read, too.
//
// Locks: the mutex of the credentials is an innermost lock. It is not held over I/O or over a callback.
package cloud
