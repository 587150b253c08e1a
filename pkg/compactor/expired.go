package compactor

import (
	"context"
	"errors"
	"fmt"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/objstore"
	"logstore/pkg/retention"
)

// Expired is what the compactor has noted in a store's buckets about the lines that it lets expire.
type Expired struct {
	// Policies are the current policies of the clusters that use the store. They are nil if none is known.
	Policies []retention.Policy
	// SizeHorizon is the end of the days in directories that size bounds have removed, in milliseconds.
	SizeHorizon int64
}

// ReadExpired reads these notes for a program that runs no compactor. home is the home of the retention.
func ReadExpired(ctx context.Context, home objstore.Bucket, index []objstore.Bucket) (Expired, error) {
	body, err := home.Get(ctx, retentionKey)
	if err != nil && !errors.Is(err, objstore.ErrNotFound) && !isDamaged(err) {
		return Expired{}, fmt.Errorf("cannot read which retention is in force: %w", err)
	}
	stored, _ := parseRetention(body) // An absent or damaged object has no policy.
	horizon, err := leader.ReadHorizon(ctx, index)
	if err != nil {
		return Expired{}, err
	}
	return Expired{Policies: stored.Current, SizeHorizon: horizon.Size}, nil
}
