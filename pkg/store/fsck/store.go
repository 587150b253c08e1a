package fsck

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"logstore/pkg/deletes"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/home"
	"logstore/pkg/retention"
)

// The kinds of state.
const (
	DeletesKind      = "deletes"
	RetentionKind    = "retention"
	SavedQueriesKind = "saved-queries"
	RulesKind        = "rules"
	AlertsKind       = "alerts"
)

// Store is a Bucket with the state of its store.
type Store struct {
	*Bucket
	// Homes has a home for each kind of state, with the delete requests first. That of rules may be absent.
	Homes []*home.Home
	// Requests compiles the delete requests as the store does. Its user calls Refresh.
	Requests *deletes.Store
	// DeletesEnabled is set if the store carries out delete requests.
	DeletesEnabled bool
	// Retention returns the store's policies, at least one, and the end of the days in directories that size bounds
	// have removed, in milliseconds.
	Retention func(context.Context) (policies []retention.Policy, sizeHorizon int64, err error)
}

// Home returns the home of a kind of state, or nil.
func (s *Store) Home(kind string) *home.Home {
	if i := slices.IndexFunc(s.Homes, func(h *home.Home) bool { return h.Kind() == kind }); i >= 0 {
		return s.Homes[i]
	}
	return nil
}

// ID returns the ID of the store's state. It is empty for a bucket on which only Loki has run.
func (s *Store) ID(ctx context.Context) (string, error) {
	h := s.Home(RetentionKind)
	if _, err := h.Items(ctx); err != nil { // It reads the record with the ID.
		return "", fmt.Errorf("cannot read the store's ID and retention state from the bucket: %w", err)
	}
	return h.View().ID, nil
}

// NewestIndex returns the bucket of the newest period's index.
func (b *Bucket) NewestIndex() objstore.Bucket { return b.Index[len(b.Index)-1] }

// ReadRecord reads a small JSON object with a version. It returns nil if there is none.
func ReadRecord[T any](ctx context.Context, b objstore.Bucket, key string) (*T, error) {
	body, err := b.Get(ctx, key)
	if errors.Is(err, objstore.ErrNotFound) {
		return nil, nil
	}
	var value T
	var head struct{ Version int }
	if err == nil {
		err = json.Unmarshal(body, &head)
	}
	if err == nil && head.Version > snapshot.Version {
		err = snapshot.ErrVersion
	}
	if err == nil {
		err = json.Unmarshal(body, &value)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read %s in %s: %w", key, b.Name(), err)
	}
	return &value, nil
}

// FindRecord is ReadRecord for the buckets of the index, the newest period first. A period with another bucket may have
// been added since the record was written.
func FindRecord[T any](ctx context.Context, b *Bucket, key string) (*T, error) {
	for i, index := range slices.Backward(b.Index) {
		if slices.Contains(b.Index[i+1:], index) {
			continue
		}
		if record, err := ReadRecord[T](ctx, index, key); record != nil || err != nil {
			return record, err
		}
	}
	return nil, nil
}

// WriteRecord stores a value as JSON.
func WriteRecord(ctx context.Context, b objstore.Bucket, key string, value any) error {
	body, err := json.Marshal(value)
	if err != nil {
		return err
	}
	if err := b.Put(ctx, key, append(body, '\n')); err != nil {
		return fmt.Errorf("cannot write to %s: %w", b.Name(), err)
	}
	return nil
}
