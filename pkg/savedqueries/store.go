package savedqueries

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"logstore/internal/iolock"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/home"
)

var (
	// ErrInvalid is returned for a query that lacks a part, or whose name is not allowed.
	ErrInvalid = errors.New("invalid saved query")
	// ErrLimit is returned for a query that is too large, or that is one too many.
	ErrLimit = errors.New("limit of saved queries exceeded")
	// ErrNotFound is returned if the tenant has no query of a name.
	ErrNotFound = errors.New("there is no saved query with this name")
)

// concurrentReads is the number of objects that one listing reads at a time.
const concurrentReads = 16

// Config holds the limits of each tenant.
type Config struct {
	// MaxPerTenant limits the number of queries.
	MaxPerTenant int
	// MaxSize limits the bytes of a query, with its name, times, columns and view.
	MaxSize int
}

// Store reads and writes saved queries. It is safe for concurrent use. Its callers validate the IDs of tenants.
type Store struct {
	cfg    Config
	bucket objstore.Bucket

	saving iolock.Mutex
}

// New returns a Store over the home of saved queries.
func New(cfg Config, bucket objstore.Bucket) *Store { return &Store{cfg: cfg, bucket: bucket} }

// MaxSize returns the limit on the size of a query.
func (s *Store) MaxSize() int { return s.cfg.MaxSize }

// List returns the queries of a tenant in the order of their names, and a warning for each object that is left out
// because it cannot be decoded.
func (s *Store) List(ctx context.Context, tenant string) (queries []Query, warnings []string, err error) {
	ctx = objstore.WithUnavailableTimeout(ctx, objstore.UnavailableTimeout)
	keys, err := s.keys(ctx, tenant)
	if err != nil {
		return nil, nil, err
	}
	bodies, errs := make([][]byte, len(keys)), make([]error, len(keys))
	var reads errgroup.Group
	reads.SetLimit(concurrentReads)
	for i, key := range keys {
		reads.Go(func() error {
			bodies[i], errs[i] = s.bucket.Get(ctx, key)
			if errors.Is(errs[i], objstore.ErrNotFound) {
				return nil // The query was deleted after the listing.
			}
			return errs[i]
		})
	}
	if err := reads.Wait(); err != nil {
		return nil, nil, fmt.Errorf("cannot read saved queries: %w", err)
	}
	queries = make([]Query, 0, len(keys))
	for i, key := range keys {
		if errs[i] != nil {
			continue
		}
		q, err := decode(bodies[i])
		if err != nil {
			warnings = append(warnings, fmt.Sprintf("the saved query %s was skipped: %v", key, err))
			continue
		}
		queries = append(queries, q)
	}
	slices.SortFunc(queries, func(a, b Query) int { return strings.Compare(a.Name, b.Name) })
	return queries, warnings, nil
}

// Save stores a query, in the place of the query that has its name.
func (s *Store) Save(ctx context.Context, tenant string, q *Query) error {
	ctx = objstore.WithUnavailableTimeout(ctx, objstore.UnavailableTimeout)
	if err := q.validate(); err != nil {
		return err
	}
	if size := q.size(); size > s.cfg.MaxSize {
		return fmt.Errorf("%w: the query has %d bytes, and logstore.saved_queries.max_size is %d",
			ErrLimit, size, s.cfg.MaxSize)
	}
	body, err := encode(q)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	s.saving.Lock()
	defer s.saving.Unlock()
	keys, err := s.keys(ctx, tenant)
	if err != nil {
		return err
	}
	key := keyOf(tenant, q.Name)
	if !slices.Contains(keys, key) && len(keys) >= s.cfg.MaxPerTenant {
		return fmt.Errorf("%w: the tenant has %d; delete one, or raise logstore.saved_queries.max_per_tenant",
			ErrLimit, len(keys))
	}
	if err := s.bucket.Put(ctx, key, body); err != nil {
		return fmt.Errorf("cannot save the query: %w", err)
	}
	return nil
}

// Delete removes a query, or returns ErrNotFound.
func (s *Store) Delete(ctx context.Context, tenant, name string) error {
	ctx = objstore.WithUnavailableTimeout(ctx, objstore.UnavailableTimeout)
	key := keyOf(tenant, name)
	if err := home.CheckRemovable(ctx, s.bucket, key); err != nil {
		return fmt.Errorf("cannot delete the saved query: %w", err)
	}
	_, err := s.bucket.Stat(ctx, key)
	absent := errors.Is(err, objstore.ErrNotFound)
	if err == nil {
		err = s.bucket.Delete(ctx, key)
	}
	if err == nil || absent {
		err = home.CheckGone(ctx, s.bucket, key)
	}
	if err != nil {
		return fmt.Errorf("cannot delete the saved query: %w", err)
	}
	if absent {
		return ErrNotFound
	}
	return nil
}

// keys returns the keys of a tenant in ascending order.
func (s *Store) keys(ctx context.Context, tenant string) (keys []string, err error) {
	err = s.bucket.List(ctx, tenantPrefix(tenant), func(info objstore.ObjectInfo) error {
		keys = append(keys, info.Key)
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("cannot list saved queries: %w", err)
	}
	return keys, nil
}
