// Package backoff computes the pauses between retries. They grow exponentially up to a limit, and have jitter, so that
// clients that failed together do not return together.
package backoff
