package deletes

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"
	"golang.org/x/sync/errgroup"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

const replacedPrefix = "__logstore__/deletes/replaced/"

// lostFor is how long a rewrite names lost chunks, for bundles that are uploaded late.
const lostFor = 24 * time.Hour

// rewrite lists the chunks of a tenant that were replaced by chunks without the lines that some parts delete. The old
// chunks stay for a while, and lookups may find them: the parts are still applied to these chunks alone. So lines that
// are pushed again are visible at once.
type rewrite struct {
	Tenant string `json:"tenant"`
	// Created is in milliseconds.
	Created int64  `json:"created"`
	Parts   []Part `json:"parts"`
	// Chunks are the hashes of the chunks' content keys, of 8 bytes each, in ascending order.
	Chunks []byte `json:"chunks"`
	// Emptied are the hashes of the chunks of which no line is left.
	Emptied []byte `json:"emptied,omitempty"`
	// Lost is set if some of the chunks are missing or damaged. These keep their rows, so readers find their cached
	// values until the caches are purged, and a late bundle may bring their copies back.
	Lost bool `json:"lost,omitempty"`

	key     string
	chunks  map[uint64]struct{}
	emptied map[uint64]struct{}
	set     *filterIndex
	// filters are those in the set.
	filters []*Filter
}

// has reports whether a chunk is one of the replaced chunks.
func (r *rewrite) has(contentKey string) bool {
	_, ok := r.chunks[xxhash.Sum64String(contentKey)]
	return ok
}

// hasEmptied reports whether no line of a chunk is left.
func (r *rewrite) hasEmptied(contentKey string) bool {
	_, ok := r.emptied[xxhash.Sum64String(contentKey)]
	return ok
}

// HashChunks returns the distinct hashes of content keys in ascending order, of 8 bytes each.
func HashChunks(contentKeys []string) []byte {
	hashes := make([]uint64, 0, len(contentKeys))
	for _, key := range contentKeys {
		hashes = append(hashes, xxhash.Sum64String(key))
	}
	slices.Sort(hashes)
	out := make([]byte, 0, len(hashes)*8)
	for _, hash := range slices.Compact(hashes) {
		out = binary.LittleEndian.AppendUint64(out, hash)
	}
	return out
}

// hashSet decodes the result of HashChunks.
func hashSet(hashes []byte) map[uint64]struct{} {
	set := make(map[uint64]struct{}, len(hashes)/8)
	for hash := range slices.Chunk(hashes, 8) {
		set[binary.LittleEndian.Uint64(hash)] = struct{}{}
	}
	return set
}

// ready initializes the fields that are not stored.
func (r *rewrite) ready(levels levelRules) error {
	if len(r.Parts) == 0 || len(r.Chunks)%8 != 0 || len(r.Emptied)%8 != 0 {
		return fmt.Errorf("%w: object %s is not a valid list of the chunks rewritten for a delete request",
			ErrTable, r.key)
	}
	r.chunks = hashSet(r.Chunks)
	r.emptied = hashSet(r.Emptied)
	r.set = newFilterIndex()
	compiled := newCompiledParts()
	for i := range r.Parts {
		r.Parts[i].Tenant, r.Parts[i].State = r.Tenant, Processed
		f, err := compiled.get(r.Parts[i].Name(), r.Parts[i], levels)
		if err != nil {
			return err
		}
		r.set.add(f, 0)
		r.filters = append(r.filters, f)
	}
	return nil
}

// RecordRewritten records which chunks, by their content keys, were replaced by chunks without the lines that parts of one
// tenant delete, and of which of them no line is left. Only the leader of the compactor may call it,
// before it marks the parts as processed. lost are the chunks that could not be read.
func (s *Store) RecordRewritten(ctx context.Context, parts []Part, contentKeys, emptied []string, lost ...string) error {
	if len(parts) == 0 {
		return nil
	}
	r := &rewrite{Tenant: parts[0].Tenant, Created: s.now().UnixMilli(), Parts: slices.Clone(parts)}
	r.Chunks, r.Lost = HashChunks(slices.Concat(contentKeys, lost)), len(lost) > 0
	r.Emptied = HashChunks(emptied)
	r.key = fmt.Sprintf("%s%s/%016x-%s-%d.json", replacedPrefix, r.Tenant, r.Created, parts[0].ID, parts[0].Number)
	if err := r.ready(s.Levels); err != nil {
		return err
	}
	body, err := json.Marshal(r)
	if err != nil {
		return fmt.Errorf("cannot record which chunks were replaced for a delete request: %w", err)
	}
	release, err := s.turn(ctx)
	if err != nil {
		return err
	}
	defer release()
	if err := s.bucket.Put(ctx, r.key, body); err != nil {
		return fmt.Errorf("cannot record which chunks were replaced for a delete request: %w", err)
	}
	s.replaced[r.key] = r
	s.rebuildViews()
	return nil
}

// WasRewritten reports whether a chunk of a tenant was replaced by one with fewer lines. It may wait for a poll.
func (s *Store) WasRewritten(tenant, contentKey string) bool {
	s.UseOnce()
	s.mu.RLock()
	defer s.mu.RUnlock()
	v := s.views[tenant]
	return v != nil && slices.ContainsFunc(v.replaced, func(r *rewrite) bool { return r.has(contentKey) })
}

// PastFilters returns the processed parts that are still applied to a replaced chunk of a tenant.
func (s *Store) PastFilters(tenant, contentKey string) []*Filter {
	s.mu.RLock()
	defer s.mu.RUnlock()
	var out []*Filter
	if v := s.views[tenant]; v != nil {
		for _, r := range v.replaced {
			if r.has(contentKey) {
				out = append(out, r.filters...)
			}
		}
	}
	return out
}

// Forget removes the rewrites that RecordRewritten wrote, once no reader can find their chunks any more: before is the time of
// the oldest change of an index table of which readers may still use the previous version. Only the leader of the
// compactor may call it.
func (s *Store) Forget(ctx context.Context, before time.Time) error {
	release, err := s.turn(ctx)
	if err != nil {
		return err
	}
	defer release()
	oldest := min(before.UnixMilli(), s.now().Add(-s.cfg.Linger).UnixMilli())
	changed := false
	defer func() {
		if changed {
			s.rebuildViews()
		}
	}()
	for key, r := range s.replaced {
		mayBeCached := r.Lost && r.Created+2*s.cfg.PurgeAfter.Milliseconds() >= oldest
		if r.Created >= oldest || mayBeCached || s.awaitsLateBundles(r) {
			continue
		}
		if err := s.bucket.Delete(ctx, key); err != nil {
			return fmt.Errorf("cannot remove the record of chunks replaced for a delete request: %w", err)
		}
		delete(s.replaced, key)
		changed = true
	}
	return nil
}

// awaitsLateBundles reports whether a rewrite is kept for WasLost. It is not once one of its requests is removed,
// because it has the query, which may be a secret.
func (s *Store) awaitsLateBundles(r *rewrite) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	isRemoved := func(p Part) bool {
		_, ok := s.current.parts[p.Name()]
		return !ok
	}
	return r.Lost && s.now().Sub(time.UnixMilli(r.Created)) < lostFor && !slices.ContainsFunc(r.Parts, isRemoved)
}

// WasLost reports whether a chunk of a tenant was lost when a request was processed, or was replaced in the same pass.
func (s *Store) WasLost(ref model.ChunkRef) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	v := s.views[ref.Tenant]
	names := func(r *rewrite) bool { return r.Lost && r.has(schema.ContentKey(ref)) }
	return v != nil && slices.ContainsFunc(v.replaced, names)
}

func (p *place) parseRewrite(key string, body []byte) (*rewrite, error) {
	r := &rewrite{key: key}
	if err := json.Unmarshal(body, r); err != nil || !strings.HasPrefix(key, replacedPrefix+r.Tenant+"/") {
		return nil, fmt.Errorf("%w: object %s is not a valid list of the chunks rewritten for a delete request",
			ErrTable, key)
	}
	return r, r.ready(p.levels)
}

// readers is how many small objects are read concurrently.
const readers = 16

// readNew reads and parses the objects below a prefix, by key. Objects in known were read before and never change. An
// object that is removed meanwhile is skipped, and the error of a damaged one is added to bad.
func readNew[T any](ctx context.Context, b objstore.Bucket, prefix string, known map[string]T, parse func(key string, body []byte) (T, error), bad damaged) (map[string]T, error) {
	out := map[string]T{}
	var keys []string
	err := b.List(ctx, prefix, func(o objstore.ObjectInfo) error {
		if have, ok := known[o.Key]; ok {
			out[o.Key] = have
		} else if isOwnKey(prefix, o.Key) {
			keys = append(keys, o.Key)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(readers)
	for _, key := range keys {
		group.Go(func() error {
			body, err := b.Get(groupCtx, key)
			if errors.Is(err, objstore.ErrNotFound) {
				return nil
			}
			if err != nil && !errors.Is(err, objstore.ErrCorrupt) {
				return err
			}
			var one T
			if err == nil {
				one, err = parse(key, body)
			}
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				bad[key] = err
			} else {
				out[key] = one
			}
			return nil
		})
	}
	return out, group.Wait()
}
