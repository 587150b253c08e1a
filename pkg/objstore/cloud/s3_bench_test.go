package cloud_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

// BenchmarkS3SmallRequests sends each request from a new goroutine, as a query does. It includes the server's time.
func BenchmarkS3SmallRequests(b *testing.B) {
	bucket := newS3(b, s3Config("s3://key:secret@"+startFakeS3(b, "chunks")+"/chunks"))
	ctx, body := b.Context(), make([]byte, 1<<10)
	run := func(name string, request func() error) {
		b.Run(name, func(b *testing.B) {
			done := make(chan error)
			for b.Loop() {
				go func() { done <- request() }()
				require.NoError(b, <-done)
			}
		})
	}
	put := func() error { return bucket.Put(ctx, "chunk", body) }
	require.NoError(b, put())
	run("put", put)
	run("get", func() error {
		_, err := bucket.Get(ctx, "chunk")
		return err
	})
	run("list", func() error { return bucket.List(ctx, "", func(objstore.ObjectInfo) error { return nil }) })
}
