package deletes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"logstore/pkg/objstore"
)

// Listings are the prefixes that a Store lists in its bucket.
var Listings = []string{ownPrefix, addPrefix, cancelPrefix, replacedPrefix, copyPrefix}

// place is a bucket that holds the requests, with its contents as they were last read. Store.refreshing guards it.
type place struct {
	bucket objstore.Bucket
	cfg    *Config
	logger *slog.Logger
	now    func() time.Time
	levels levelRules

	// object is the encoded table, and stored its contents.
	object []byte
	stored *requestTable
	// events and replaced are the events and the rewrites, by key.
	events   map[string]*event
	replaced map[string]*rewrite
	// copies are the copies of the table.
	copies tableCopies
	// misplaced is set if the table has to be written under the configured key prefix, or that prefix has to be noted.
	misplaced bool
	// damaged are the events and rewrites that cannot be read.
	damaged damaged
}

func newPlace(b objstore.Bucket, cfg *Config, logger *slog.Logger, now func() time.Time) *place {
	return &place{
		bucket:   b,
		cfg:      cfg,
		logger:   logger,
		now:      now,
		levels:   storedLevels,
		stored:   newTable(),
		events:   map[string]*event{},
		replaced: map[string]*rewrite{},
	}
}

func (p *place) tableKey() string { return tableKeyUnder(p.cfg.KeyPrefix) }

func tableKeyUnder(prefix string) string { return prefix + "delete_requests/delete_requests.gz" }

// read reads the place, and reports whether its contents have changed. It reads the events before the table, because an
// event is removed only when the table has it. The rewrites come last: they are written before their requests are
// marked as processed.
func (p *place) read(ctx context.Context, first bool) (changed bool, err error) {
	bad := damaged{}
	events, err := readEvents(ctx, p.bucket, p.events, bad)
	if err != nil {
		return false, fmt.Errorf("cannot read delete requests: %w", err)
	}
	stored, object, damage := p.readTable(ctx)
	if damage != nil {
		if !isDamaged(damage) || first {
			return false, damage
		}
		// The newer contents of the table still exist as events.
		stored, object = p.stored, p.object
	}
	replaced, err := readNew(ctx, p.bucket, replacedPrefix, p.replaced, p.parseRewrite, bad)
	if err != nil {
		return false, fmt.Errorf("cannot read delete requests: %w", err)
	}

	sameObjects := maps.Equal(events, p.events) && maps.Equal(replaced, p.replaced)
	changed = stored != p.stored || !sameObjects
	p.events, p.replaced, p.damaged = events, replaced, bad
	p.stored, p.object = stored, object
	return changed, errors.Join(damage, bad.err())
}

func (p *place) readTable(ctx context.Context) (*requestTable, []byte, error) {
	object, err := p.findTable(ctx)
	if errors.Is(err, objstore.ErrNotFound) {
		if p.object == nil && len(p.stored.parts) == 0 {
			return p.stored, nil, nil
		}
		return newTable(), nil, nil
	}
	if err != nil {
		return nil, nil, fmt.Errorf("cannot read delete requests: %w", err)
	}
	if p.object != nil && bytes.Equal(object, p.object) {
		return p.stored, p.object, nil
	}
	t, err := decodeTable(p.cfg.Directory, object)
	if err != nil {
		return nil, nil, fmt.Errorf("cannot read delete requests %s: %w", p.tableKey(), err)
	}
	return t, object, nil
}

// eventsMerged returns the table with the events applied. Their keys put adds before cancels.
func (p *place) eventsMerged() *requestTable {
	t := p.stored.clone()
	for _, key := range slices.Sorted(maps.Keys(p.events)) {
		t.apply(p.events[key])
	}
	return t
}

// has reports whether Loki would find exactly this table in the place.
func (p *place) has(t *requestTable) bool {
	same := maps.Equal(t.parts, p.stored.parts) && maps.Equal(t.generations, p.stored.generations)
	return same && !p.copies.outdated() && !p.misplaced && !p.stored.hasBareSearch
}
