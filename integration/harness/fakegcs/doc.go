// Command fakegcs is a server with the API of Google Cloud Storage that keeps objects in memory, for tests. It is a
// module of its own, so that the store does not depend on it.
package main
