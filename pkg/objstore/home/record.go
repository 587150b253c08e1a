package home

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/cespare/xxhash/v2"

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
)

// record says what the items in its store are. The zero record stands for a store that has none.
type record struct {
	Version int    `json:"version"`
	ID      string `json:"id"`
	Epoch   int64  `json:"epoch"`
	State   string `json:"state"`
	// To names the store to which the state has left.
	To string `json:"to,omitempty"`
	// Cluster and Member are the cluster label and the name of the writer.
	Cluster string `json:"cluster,omitempty"`
	Member  string `json:"member,omitempty"`
	// Migrated has the hashes of the items that each source of a migration had last, by the name of the source.
	Migrated map[string]map[string]string `json:"migrated,omitempty"`
}

// note is what a member remembers between two runs.
type note struct {
	Version int    `json:"version"`
	ID      string `json:"id"`
	Epoch   int64  `json:"epoch"`
	// Origin is the ID that the member had before its configuration pointed it to other state, perhaps by mistake.
	Origin string `json:"origin,omitempty"`
	// Store names the store in which the state lives, and Stores all stores of the configuration.
	Store  string   `json:"store"`
	Stores []string `json:"stores"`
	// Private is set if the state lives in a private directory.
	Private bool `json:"private,omitempty"`
	// Seen is the last time at which the member ran.
	Seen time.Time `json:"seen"`
	// Copied is set if the disk has a whole copy of the state.
	Copied bool `json:"copied,omitempty"`
	// Awaited names the stores that may have state of this installation, and have not been read yet.
	Awaited []string `json:"awaited,omitempty"`
}

// succeeds reports whether a record belongs to the same state as the note, and is newer.
func (r *record) succeeds(n *note) bool { return r.ID == n.ID && r.Epoch > n.Epoch }

func (h *Home) recordKey() string { return Prefix + h.cfg.Name + ".home" }
func (h *Home) noteKey() string   { return h.cfg.Name + ".json" }

// readRecord returns the record of a store. A damaged record counts as absent.
func (h *Home) readRecord(ctx context.Context, b objstore.Bucket) (record, error) {
	var r record
	if err := h.readJSON(ctx, b, h.recordKey(), &r); err != nil || r.Version != version {
		return record{}, err
	}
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
		return r, objstore.Sync(ctx, b)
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
		h.logger.Warn("record of state damaged, ignoring", "bucket", b.Name(), "key", key)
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
	return objstore.Sync(ctx, b)
}

// forkedID is the ID under which a store's items live on after their owner has left. All members derive the same one.
func forkedID(id string, b objstore.Bucket) string { return hash([]byte(id + b.Name())) }

func hash(body []byte) string { return strconv.FormatUint(xxhash.Sum64(body), 16) }
