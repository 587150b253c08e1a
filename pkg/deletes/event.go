package deletes

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"logstore/pkg/objstore"
)

const (
	addPrefix    = "__logstore__/deletes/add/"
	cancelPrefix = "__logstore__/deletes/cancel/"
)

// event records that a request was created or cancelled.
type event struct {
	Tenant  string      `json:"tenant"`
	ID      string      `json:"id"`
	Created int64       `json:"created,omitempty"`
	Query   string      `json:"query,omitempty"`
	Parts   []timeRange `json:"parts,omitempty"`
	// Generation is the time of the event in nanoseconds, or one more than that of the tenant's previous event if a
	// clock was wrong.
	Generation int64 `json:"generation"`

	cancel bool
}

func (e *event) key() string {
	prefix := addPrefix
	if e.cancel {
		prefix = cancelPrefix
	}
	return prefix + e.Tenant + "/" + e.ID + ".json"
}

func (e *event) put(ctx context.Context, b objstore.Bucket) error {
	body, err := json.Marshal(e)
	if err != nil {
		return fmt.Errorf("cannot write delete request %s: %w", e.ID, err)
	}
	if err := b.Put(ctx, e.key(), body); err != nil {
		return fmt.Errorf("cannot write delete request %s: %w", e.ID, err)
	}
	return nil
}

// readEvents returns all events by key. An event that is removed meanwhile is in the table, which is read after this.
func readEvents(ctx context.Context, b objstore.Bucket, known map[string]*event, bad damaged) (map[string]*event, error) {
	events, err := readNew(ctx, b, addPrefix, known, parseEvent, bad)
	if err != nil {
		return nil, err
	}
	cancels, err := readNew(ctx, b, cancelPrefix, known, parseEvent, bad)
	maps.Copy(events, cancels)
	return events, err
}

func parseEvent(key string, body []byte) (*event, error) {
	e := &event{cancel: strings.HasPrefix(key, cancelPrefix)}
	if err := json.Unmarshal(body, e); err != nil || e.key() != key {
		return nil, fmt.Errorf("%w: object %s is not a valid record of a change to a delete request", ErrTable, key)
	}
	return e, nil
}

// apply applies an event to the table.
func (t *requestTable) apply(e *event) {
	if e.cancel {
		t.cancel(e)
		return
	}
	if known := t.named(e.Tenant, e.ID); len(known) == 0 {
		for i, s := range e.Parts {
			p := Part{Tenant: e.Tenant, ID: e.ID, Number: i, Created: e.Created, Start: s.Start, End: s.End, Query: e.Query, State: Received}
			t.put(p)
		}
	}
	t.touch(e.Tenant, e.Generation)
}

// cancel removes the parts that are not processed, or all parts if all are processed.
func (t *requestTable) cancel(e *event) {
	names := t.named(e.Tenant, e.ID)
	waiting := 0
	for _, name := range names {
		if t.parts[name].State != Processed {
			waiting++
		}
	}
	t.drop(e.Tenant+":"+e.ID, func(p Part) bool { return waiting == 0 || p.State != Processed })
	t.touch(e.Tenant, e.Generation)
}
