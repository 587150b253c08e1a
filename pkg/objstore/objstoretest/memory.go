package objstoretest

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"logstore/pkg/objstore"
)

// Memory is a bucket in memory: the simplest implementation of objstore.Bucket.
type Memory struct {
	mu      sync.RWMutex
	objects map[string]memoryObject
}

type memoryObject struct {
	body    []byte // never written to once stored
	modTime time.Time
}

// NewMemory returns an empty bucket.
func NewMemory() *Memory { return &Memory{objects: map[string]memoryObject{}} }

// Name implements objstore.Bucket.
func (m *Memory) Name() string { return "memory" }

// Put implements objstore.Bucket.
func (m *Memory) Put(ctx context.Context, key string, body []byte, _ ...objstore.WriteOption) error {
	return m.change(ctx, key, func() error {
		m.objects[key] = memoryObject{bytes.Clone(body), time.Now()}
		return nil
	})
}

// Create implements objstore.Bucket.
func (m *Memory) Create(ctx context.Context, key string, body []byte) error {
	return m.change(ctx, key, func() error {
		if _, ok := m.objects[key]; ok {
			return objstore.ErrExists
		}
		m.objects[key] = memoryObject{bytes.Clone(body), time.Now()}
		return nil
	})
}

// Delete implements objstore.Bucket.
func (m *Memory) Delete(ctx context.Context, key string, _ ...objstore.WriteOption) error {
	return m.change(ctx, key, func() error {
		delete(m.objects, key)
		return nil
	})
}

func (m *Memory) change(ctx context.Context, key string, do func() error) error {
	err := cmp.Or(ctx.Err(), objstore.CheckKey(key))
	if err == nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		err = do()
	}
	if err != nil {
		return fmt.Errorf("cannot change object %s: %w", key, err)
	}
	return nil
}

// Get implements objstore.Bucket.
func (m *Memory) Get(ctx context.Context, key string) ([]byte, error) {
	object, err := m.object(ctx, key)
	if err != nil {
		return nil, err
	}
	return append([]byte{}, object.body...), nil
}

// GetRange implements objstore.Bucket.
func (m *Memory) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	if offset < 0 || length < 0 {
		return nil, fmt.Errorf("cannot get %d bytes from %d of object %s: must not be negative", length, offset, key)
	}
	object, err := m.object(ctx, key)
	if err != nil {
		return nil, err
	}
	rest := object.body[min(offset, int64(len(object.body))):]
	return append([]byte{}, rest[:min(length, int64(len(rest)))]...), nil
}

// Stat implements objstore.Bucket.
func (m *Memory) Stat(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	object, err := m.object(ctx, key)
	return objstore.ObjectInfo{Key: key, Size: int64(len(object.body)), ModTime: object.modTime}, err
}

func (m *Memory) object(ctx context.Context, key string) (memoryObject, error) {
	err := cmp.Or(ctx.Err(), objstore.CheckKey(key))
	m.mu.RLock()
	defer m.mu.RUnlock()
	object, ok := m.objects[key]
	if err == nil && !ok {
		err = objstore.ErrNotFound
	}
	if err != nil {
		return memoryObject{}, fmt.Errorf("cannot read object %s: %w", key, err)
	}
	return object, nil
}

// List implements objstore.Bucket. It lists the bucket as it was when the call began.
func (m *Memory) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, _ ...objstore.ListOption,
) error {
	m.mu.RLock()
	var all []objstore.ObjectInfo
	for key, object := range m.objects {
		if strings.HasPrefix(key, prefix) {
			all = append(all, objstore.ObjectInfo{Key: key, Size: int64(len(object.body)), ModTime: object.modTime})
		}
	}
	m.mu.RUnlock()
	slices.SortFunc(all, func(a, b objstore.ObjectInfo) int { return strings.Compare(a.Key, b.Key) })
	for _, info := range all {
		if err := ctx.Err(); err != nil {
			return fmt.Errorf("cannot list objects under %q: %w", prefix, err)
		}
		if err := fn(info); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// ListDirs implements objstore.Bucket.
func (m *Memory) ListDirs(ctx context.Context, prefix string, fn func(dir string) error) error {
	last := ""
	return m.List(ctx, prefix, func(info objstore.ObjectInfo) error {
		name, _, ok := strings.Cut(info.Key[len(prefix):], "/")
		if dir := prefix + name + "/"; ok && dir != last {
			last = dir
			return fn(dir)
		}
		return nil
	})
}
