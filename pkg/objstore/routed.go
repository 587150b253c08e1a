package objstore

import "context"

// routed returns the bucket that holds the object of a key, and the key that the object has there. Requests for single
// objects are sent to that bucket.
type routed func(ctx context.Context, key string) (Bucket, string, error)

// Put implements Bucket.
func (r routed) Put(ctx context.Context, key string, body []byte, opts ...WriteOption) error {
	b, at, err := r(ctx, key)
	if err != nil {
		return err
	}
	return b.Put(ctx, at, body, opts...)
}

// Create implements Bucket.
func (r routed) Create(ctx context.Context, key string, body []byte) error {
	b, at, err := r(ctx, key)
	if err != nil {
		return err
	}
	return b.Create(ctx, at, body)
}

// Get implements Bucket.
func (r routed) Get(ctx context.Context, key string) ([]byte, error) {
	b, at, err := r(ctx, key)
	if err != nil {
		return nil, err
	}
	return b.Get(ctx, at)
}

// GetRange implements Bucket.
func (r routed) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	b, at, err := r(ctx, key)
	if err != nil {
		return nil, err
	}
	return b.GetRange(ctx, at, offset, length)
}

// Stat implements Bucket.
func (r routed) Stat(ctx context.Context, key string) (ObjectInfo, error) {
	b, at, err := r(ctx, key)
	if err != nil {
		return ObjectInfo{}, err
	}
	info, err := b.Stat(ctx, at)
	if err == nil {
		info.Key = key
	}
	return info, err
}

// Delete implements Bucket.
func (r routed) Delete(ctx context.Context, key string, opts ...WriteOption) error {
	b, at, err := r(ctx, key)
	if err != nil {
		return err
	}
	return b.Delete(ctx, at, opts...)
}
