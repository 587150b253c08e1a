package objstore

// The tests need these, and cannot be in this package, because the buckets that they use import it.
const (
	AskKey        = askKey
	FirstDirs     = firstDirs
	MaxQueryPause = maxQueryPause
)
