//go:build linux

package model

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"math/rand/v2"
	"path"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"logstore/pkg/objstore"
)

// The faults of the bucket.
const (
	bucketRefuses = "refuses" // every request fails at once
	bucketHangs   = "hangs"   // no request gets an answer
	bucketFlaky   = "flaky"   // some requests fail, and some of these have had their effect
	bucketNoPuts  = "no-puts" // writes fail, reads work
	bucketSlow    = "slow"    // every request takes half a second more
	// bucketNoChunks makes the writes of chunks fail. All other requests work.
	bucketNoChunks = "no-chunks"
	// bucketNoListing is followed by a prefix. A listing fails when it comes to the keys with that prefix.
	bucketNoListing = "no-listing:"
	// bucketDown is followed by the kind of a store. Every request to that store fails, and the others work.
	bucketDown = "down:"
)

var errBucket = errors.New("the bucket fails")

// bucketServer is the state that all clients of the bucket share.
type bucketServer struct {
	mu sync.Mutex
	// written has the virtual time at which each object was written. The files of a directory have the real time.
	written map[objectID]time.Time
	// removed has the keys of the objects that were removed while a member had a fault.
	removed map[string]bool
	// flushes has the time at which an ingester last wrote each chunk.
	flushes map[string]time.Time
	trap    *trap
}

// objectID names an object in one of the buckets.
type objectID struct {
	store  string
	bucket string
	key    string
}

// trap kills or freezes the member that sends a certain write, before or after the write takes effect.
type trap struct {
	object string
	skip   int
	after  bool
	spring func(*process)
}

// objectClass names the kind of object that a key belongs to.
func objectClass(key string) string {
	switch {
	case strings.HasPrefix(key, "__logstore__/compactor/lock/"),
		strings.HasPrefix(key, "__logstore__/compactor/probe/"):
		return "lock"
	case strings.HasPrefix(key, "__logstore__/compactor/"):
		return "manifest"
	case strings.Contains(key, "delete"):
		return "deletes"
	case strings.HasPrefix(key, "logstore/sidecar-packs/"):
		return "bundle"
	case strings.HasPrefix(key, "index/"):
		return "index"
	case strings.HasPrefix(key, "tenant"), strings.HasPrefix(key, busyTenant+"/"):
		return "chunk"
	}
	return "other"
}

// takeTrap returns the trap if a write of the key springs it.
func (s *bucketServer) takeTrap(key string) *trap {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.trap
	if class := objectClass(key); t == nil || class != t.object && (t.object != "any" || class == "lock") {
		return nil
	}
	if t.skip--; t.skip >= 0 {
		return nil
	}
	s.trap = nil
	return t
}

func (s *bucketServer) noteWrite(o objectID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.written[o] = time.Now()
}

func (s *bucketServer) setTrap(t *trap) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.trap = t
}

func (s *bucketServer) armed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.trap != nil
}

// inDirectory returns the key that a chunk of S3 has in a directory, with its last part in base64.
func inDirectory(key string) string {
	dir, name := path.Split(key)
	return dir + base64.StdEncoding.EncodeToString([]byte(name))
}

// removedDuringFault takes the key of a chunk as S3 has it.
func (s *bucketServer) removedDuringFault(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.removed[key] || s.removed[inDirectory(key)]
}

// isInWrongBucket takes the key of a chunk as S3 has it.
func (s *bucketServer) isInWrongBucket(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, inS3 := s.written[objectID{storeS3, wrongBucket, key}]
	_, inDir := s.written[objectID{storeDirectory, wrongBucket, inDirectory(key)}]
	return inS3 || inDir
}

// bucketClient is the bucket as one process sees it: with latency and faults, and not at all once it is dead.
type bucketClient struct {
	objstore.Bucket
	store   string
	name    string
	server  *bucketServer
	process *process
}

// Name is how warnings name the bucket.
func (b *bucketClient) Name() string {
	if b.store == storeS3 {
		return "s3 " + b.name
	}
	return b.Bucket.Name()
}

func (b *bucketClient) id(key string) objectID { return objectID{b.store, b.name, key} }

func (b *bucketClient) stamp(info objstore.ObjectInfo) objstore.ObjectInfo {
	b.server.mu.Lock()
	defer b.server.mu.Unlock()
	// The store also writes to a directory of rules without a client. Such a write must change the time, too.
	var jitter time.Duration
	if strings.HasSuffix(b.name, rulesSuffix) {
		jitter = time.Duration(info.ModTime.UnixMicro() % int64(time.Millisecond))
	}
	info.ModTime = b.server.written[b.id(info.Key)].Add(-jitter)
	return info
}

// Unwrap lets the store find a directory behind the client.
func (b *bucketClient) Unwrap() objstore.Bucket { return b.Bucket }

// awake waits while the process is frozen, whatever the context of the request says: a frozen process does not
// notice deadlines, and sends the request that it was about to send when it is thawed.
func (b *bucketClient) awake() error {
	for {
		frozen, dead, _, changed := b.process.condition()
		if dead {
			return errBucket
		}
		if !frozen {
			return nil
		}
		<-changed
	}
}

// request sends one request. The key is empty unless the request is a write.
func (b *bucketClient) request(ctx context.Context, key string, do func(context.Context) error) error {
	if err := ctx.Err(); err != nil && !b.process.sleptThrough(ctx) {
		return err
	}
	time.Sleep(time.Millisecond + rand.N(b.process.world.cfg.BucketLatency))
	fault, err := b.fault(ctx)
	if err != nil {
		return err
	}
	if fault == bucketSlow {
		time.Sleep(time.Second / 2)
	}
	if strings.HasPrefix(key, busyTenant+"/") {
		time.Sleep(busyPutTime)
	}
	refuses := fault == bucketRefuses || fault == bucketDown+b.store ||
		(fault == bucketNoChunks && objectClass(key) == "chunk")
	if refuses || fault == bucketNoPuts && key != "" || fault == bucketFlaky && rand.N(6) == 0 {
		return errBucket
	}
	var t *trap
	if key != "" && b.awake() == nil {
		t = b.server.takeTrap(key)
	}
	if t != nil && !t.after {
		b.spring(t)
	}
	if err := b.awake(); err != nil {
		return err
	}
	err = do(context.WithoutCancel(ctx))
	if t != nil && t.after {
		b.spring(t)
	}
	if b.awake() != nil || fault == bucketFlaky && rand.N(6) == 0 {
		return errBucket
	}
	return err
}

// spring kills or freezes the process. After a thaw, the other goroutines of the process may be ahead of this one.
func (b *bucketClient) spring(t *trap) {
	t.spring(b.process)
	if b.awake() == nil {
		time.Sleep(rand.N(2 * time.Second))
	}
}

// stallTimeout is the time after which the client of a real bucket gives up a request without an answer.
const stallTimeout = 30 * time.Second

// fault returns the fault of the bucket for this process, and waits while the bucket hangs.
func (b *bucketClient) fault(ctx context.Context) (string, error) {
	var stalled <-chan time.Time
	for {
		_, dead, fault, changed := b.process.condition()
		if fault != bucketHangs || dead {
			return fault, nil
		}
		if stalled == nil {
			stalled = time.After(stallTimeout)
		}
		select {
		case <-changed:
		case <-stalled:
			return "", errBucket
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
}

func (b *bucketClient) write(ctx context.Context, key string, do func(context.Context) error) error {
	return b.request(ctx, key, func(ctx context.Context) error {
		err := do(ctx)
		if err == nil {
			b.process.world.trace("%s writes %s in %s %s", b.process.member, key, b.store, b.name)
			b.server.mu.Lock()
			defer b.server.mu.Unlock()
			b.server.written[b.id(key)] = time.Now()
			if objectClass(key) == "chunk" && bytes.Contains(debug.Stack(), []byte("logstore/pkg/ingester.")) {
				b.server.flushes[key] = time.Now()
			}
		}
		return err
	})
}

// countBytes adds the blocks that an object takes in a directory, which logstore.max_bytes bounds.
func (b *bucketClient) countBytes(body []byte) {
	const block = 4096
	if b.store == storeDirectory {
		b.process.world.oracle.bytesWritten.Add(int64(len(body)+block-1) / block * block)
	}
}

func (b *bucketClient) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	b.countBytes(body)
	return b.write(ctx, key, func(ctx context.Context) error { return b.Bucket.Put(ctx, key, body, opts...) })
}

func (b *bucketClient) Create(ctx context.Context, key string, body []byte) error {
	b.countBytes(body)
	return b.write(ctx, key, func(ctx context.Context) error { return b.Bucket.Create(ctx, key, body) })
}

func (b *bucketClient) Delete(ctx context.Context, key string, opts ...objstore.WriteOption) error {
	return b.request(ctx, key, func(ctx context.Context) error {
		b.process.world.trace("%s removes %s in %s %s", b.process.member, key, b.store, b.name)
		if !b.process.world.calm() {
			b.server.mu.Lock()
			b.server.removed[key] = true
			b.server.mu.Unlock()
		}
		return b.Bucket.Delete(ctx, key, opts...)
	})
}

// read sends a request that changes nothing, and returns its answer unless it fails.
func read[T any](ctx context.Context, b *bucketClient, do func(context.Context) (T, error)) (T, error) {
	var answer, none T
	err := b.request(ctx, "", func(ctx context.Context) (err error) {
		answer, err = do(ctx)
		return err
	})
	if err != nil {
		return none, err
	}
	return answer, nil
}

func (b *bucketClient) Get(ctx context.Context, key string) ([]byte, error) {
	return read(ctx, b, func(ctx context.Context) ([]byte, error) { return b.Bucket.Get(ctx, key) })
}

func (b *bucketClient) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	return read(ctx, b, func(ctx context.Context) ([]byte, error) {
		return b.Bucket.GetRange(ctx, key, offset, length)
	})
}

func (b *bucketClient) Stat(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	return read(ctx, b, func(ctx context.Context) (objstore.ObjectInfo, error) {
		info, err := b.Bucket.Stat(ctx, key)
		return b.stamp(info), err
	})
}

// list reads a whole listing as one request, and then calls fn for its items.
func list[T any](ctx context.Context, b *bucketClient, keyOf func(T) string, fn func(T) error,
	do func(context.Context, func(T) error) error,
) error {
	items, err := read(ctx, b, func(ctx context.Context) (items []T, err error) {
		err = do(ctx, func(item T) error {
			items = append(items, item)
			return nil
		})
		return items, err
	})
	if b.process.world.cfg.ListsByDirectory {
		slices.SortFunc(items, func(x, y T) int {
			return slices.Compare(strings.Split(keyOf(x), "/"), strings.Split(keyOf(y), "/"))
		})
	}
	for i := 0; i < len(items) && err == nil; i++ {
		err = fn(items[i])
	}
	return err
}

// unlistable returns the prefix whose listing fails for this process, if there is one.
func (b *bucketClient) unlistable() (prefix string, ok bool) {
	_, _, fault, _ := b.process.condition()
	return strings.CutPrefix(fault, bucketNoListing)
}

func (b *bucketClient) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	bad, fails := b.unlistable()
	fails = fails && (strings.HasPrefix(prefix, bad) || strings.HasPrefix(bad, prefix))
	keyOf := func(o objstore.ObjectInfo) string { return o.Key }
	err := list(ctx, b, keyOf, fn, func(ctx context.Context, add func(objstore.ObjectInfo) error) error {
		return b.Bucket.List(ctx, prefix, func(info objstore.ObjectInfo) error {
			if fails && info.Key >= bad {
				return nil
			}
			return add(b.stamp(info))
		}, opts...)
	})
	if err == nil && fails {
		return errBucket
	}
	return err
}

func (b *bucketClient) ListDirs(ctx context.Context, prefix string, fn func(string) error) error {
	return list(ctx, b, path.Clean, fn, func(ctx context.Context, add func(string) error) error {
		if bad, fails := b.unlistable(); fails && strings.HasPrefix(prefix, bad) {
			return errBucket
		}
		return b.Bucket.ListDirs(ctx, prefix, add)
	})
}
