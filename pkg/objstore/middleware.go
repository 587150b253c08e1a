package objstore

import "context"

// operation names one request to a store, as S3 does.
type operation string

const (
	opPut    operation = "PutObject"
	opGet    operation = "GetObject"
	opStat   operation = "HeadObject"
	opDelete operation = "DeleteObject"
	opList   operation = "List"
)

// request sends one request and returns how many bytes of objects went over the wire.
type request func(ctx context.Context) (int64, error)

// middleware is a bucket whose every request passes through call. The decorators that treat all requests alike are a call
// function each, and nothing else.
type middleware struct {
	inner Pager
	call  func(ctx context.Context, op operation, do request) error
}

// Name implements Bucket.
func (a *middleware) Name() string { return a.inner.Name() }

// Unwrap returns the bucket inside.
func (a *middleware) Unwrap() Bucket { return a.inner }

// Put implements Bucket.
func (a *middleware) Put(ctx context.Context, key string, body []byte, opts ...WriteOption) error {
	return a.call(ctx, opPut, func(ctx context.Context) (int64, error) {
		return int64(len(body)), a.inner.Put(ctx, key, body, opts...)
	})
}

// Create implements Bucket.
func (a *middleware) Create(ctx context.Context, key string, body []byte) error {
	return a.call(ctx, opPut, func(ctx context.Context) (int64, error) {
		return int64(len(body)), a.inner.Create(ctx, key, body)
	})
}

// Get implements Bucket.
func (a *middleware) Get(ctx context.Context, key string) ([]byte, error) {
	return answerTo(ctx, a, opGet, func(ctx context.Context) ([]byte, int, error) {
		body, err := a.inner.Get(ctx, key)
		return body, len(body), err
	})
}

// GetRange implements Bucket.
func (a *middleware) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	return answerTo(ctx, a, opGet, func(ctx context.Context) ([]byte, int, error) {
		body, err := a.inner.GetRange(ctx, key, offset, length)
		return body, len(body), err
	})
}

// Stat implements Bucket.
func (a *middleware) Stat(ctx context.Context, key string) (ObjectInfo, error) {
	return answerTo(ctx, a, opStat, func(ctx context.Context) (ObjectInfo, int, error) {
		info, err := a.inner.Stat(ctx, key)
		return info, 0, err
	})
}

// Delete implements Bucket.
func (a *middleware) Delete(ctx context.Context, key string, opts ...WriteOption) error {
	return a.call(ctx, opDelete, func(ctx context.Context) (int64, error) {
		return 0, a.inner.Delete(ctx, key, opts...)
	})
}

// List implements Bucket.
func (a *middleware) List(ctx context.Context, prefix string, fn func(ObjectInfo) error, opts ...ListOption) error {
	return ListByPages(ctx, a, prefix, fn, opts...)
}

// ListDirs implements Bucket.
func (a *middleware) ListDirs(ctx context.Context, prefix string, fn func(dir string) error) error {
	return ListDirsByPages(ctx, a, prefix, fn)
}

// ListPage implements Pager.
func (a *middleware) ListPage(ctx context.Context, l PageRequest) (Page, error) {
	return answerTo(ctx, a, opList, func(ctx context.Context) (Page, int, error) {
		found, err := a.inner.ListPage(ctx, l)
		return found, 0, err
	})
}

// answerTo sends a request that returns a value. After an error the value is not read, since the request may still be
// running.
func answerTo[T any](ctx context.Context, a *middleware, op operation, do func(context.Context) (answer T, bytes int, err error)) (T, error) {
	var answer, none T
	err := a.call(ctx, op, func(ctx context.Context) (int64, error) {
		got, bytes, err := do(ctx)
		answer = got
		return int64(bytes), err
	})
	if err != nil {
		return none, err
	}
	return answer, nil
}
