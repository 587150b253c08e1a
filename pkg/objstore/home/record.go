package home

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/cespare/xxhash/v2"

	"logstore/internal/redact"
	"logstore/pkg/objstore"
)

const (
	// Prefix is the beginning of the keys of records.
	Prefix  = "__logstore__/state/"
	version = 1
)

// The values of record.State.
const (
	stateHome     = "home"
	stateArriving = "arriving"
	stateLeft     = "left"
	// stateElsewhere only points to the home. Unlike stateLeft, it says nothing about the items in its own store.
	stateElsewhere = "elsewhere"
)

// record says what the items in its store are. The zero record stands for a store that has none.
type record struct {
	Version int    `json:"version"`
	ID      string `json:"id"`
	Epoch   int64  `json:"epoch"`
	State   string `json:"state"`
	// To names the home, in a store that is not the home.
	To string `json:"to,omitempty"`
	// Cluster and Member are the cluster label and the name of the writer.
	Cluster string `json:"cluster,omitempty"`
	Member  string `json:"member,omitempty"`
	// Former are the labels that a home had before Cluster, oldest first (labels.go).
	Former []string `json:"former,omitempty"`
	// Origin is set in a home to which a cluster has moved its state from a directory.
	Origin origin `json:"origin,omitzero"`
	// Migrated has the hashes of the items that each source of a migration had last, by the name of the source.
	Migrated map[string]map[string]string `json:"migrated,omitempty"`
	// Copying has the hashes of the items that a member has begun to copy from its own directory, by the name of the
	// home. A directory may have a record with this field and no State.
	Copying map[string]map[string]string `json:"copying,omitempty"`
}

// same reports whether two records describe the same stay of the same state.
func (r *record) same(other *record) bool {
	return r.State == other.State && r.ID == other.ID && r.Epoch == other.Epoch
}

// hasMigrated reports whether logstore migrate has copied the state of a store to the home with this record.
func (r *record) hasMigrated(store string) bool {
	_, ok := r.Migrated[store]
	return ok
}

func (h *Home) recordKey() string { return Prefix + h.cfg.Name + ".home" }

// readRecord returns the record of a store. A damaged record counts as absent.
func (h *Home) readRecord(ctx context.Context, b objstore.Bucket) (record, error) {
	var r record
	switch err := h.readJSON(ctx, b, h.recordKey(), &r); {
	case r.Version > version:
		return record{}, fmt.Errorf("%s in %s was written by a later release of logstore, "+
			"in a format that this release cannot read", h.recordKey(), b.Name())
	case err != nil || r.Version != version:
		return record{}, err
	}
	redact.AddBucket(r.To) // Errors name that store, although the configuration may lack it.
	return r, nil
}

func (h *Home) writeRecord(ctx context.Context, b objstore.Bucket, r record) error {
	return writeJSON(ctx, b, h.recordKey(), h.signed(r))
}

// createRecord writes the first record of a store, and returns the record that counts: members may start together.
func (h *Home) createRecord(ctx context.Context, b objstore.Bucket, r record) (record, error) {
	body, err := json.Marshal(h.signed(r))
	if err != nil {
		return r, err
	}
	if b.Create(ctx, h.recordKey(), body) == nil {
		return r, nil
	}
	if first, err := h.readRecord(ctx, b); err != nil || first.State != "" {
		return first, err
	}
	// The record is damaged, or the store has no conditional puts.
	return r, h.writeRecord(ctx, b, r)
}

func (h *Home) signed(r record) record {
	r.Version, r.Cluster, r.Member = version, h.cfg.Cluster, h.cfg.Member
	return r
}

// readJSON leaves the value as it is if the object is absent or damaged.
func (h *Home) readJSON(ctx context.Context, b objstore.Bucket, key string, value any) error {
	body, err := b.Get(ctx, key)
	switch {
	case errors.Is(err, objstore.ErrNotFound):
	case err != nil && !errors.Is(err, objstore.ErrCorrupt):
		return fmt.Errorf("cannot read %s: %w", b.Name(), err)
	case err != nil || json.Unmarshal(body, value) != nil:
		h.logger.Warn("the file that records which bucket holds the "+h.noun()+" is damaged, ignoring it",
			"bucket", b.Name(), "key", key)
	}
	return nil
}

func writeJSON(ctx context.Context, b objstore.Bucket, key string, value any) error {
	body, err := json.Marshal(value)
	if err == nil {
		err = b.Put(ctx, key, append(body, '\n'))
	}
	if err != nil {
		return fmt.Errorf("cannot write to %s: %w", b.Name(), err)
	}
	return nil
}

func hash(body []byte) string { return strconv.FormatUint(xxhash.Sum64(body), 16) }
