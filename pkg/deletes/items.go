package deletes

import (
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/home"
)

// Items implements home.Items. An item is a request under the key tenant:id, or a rewrite under the key of its object.
// All items are fixed: a request that is processed in one store may still have its lines in another.
type Items struct {
	// Config needs only KeyPrefix and Directory.
	Config Config
	Logger *slog.Logger
}

// carriedPart is a Part with the fields that its JSON leaves out.
type carriedPart struct {
	Part
	Tenant  string `json:"tenant"`
	Created int64  `json:"created"`
	State   string `json:"state"`
}

func (i Items) open(ctx context.Context, b objstore.Bucket) (*place, error) {
	p := newPlace(b, &i.Config, i.Logger, time.Now)
	_, err := p.read(ctx, true)
	return p, err
}

// Read implements home.Items.
func (i Items) Read(ctx context.Context, b objstore.Bucket) (map[string]home.Item, error) {
	p, err := i.open(ctx, b)
	if err != nil {
		return nil, err
	}
	items, table := map[string]home.Item{}, p.eventsMerged()
	add := func(key string, value any, changed time.Time) {
		body, err := json.Marshal(value)
		if err != nil {
			panic("BUG: a delete request has no JSON: " + err.Error())
		}
		items[key] = home.Item{Body: body, Changed: changed, Fixed: true}
	}
	for _, r := range table.requests("") {
		var parts []carriedPart
		for _, part := range r.Parts {
			parts = append(parts, carriedPart{part, part.Tenant, part.Created, part.State})
		}
		add(r.Tenant+":"+r.ID, parts, time.Unix(0, table.generations[r.Tenant]))
	}
	for key, r := range p.replaced {
		add(key, r, time.UnixMilli(r.Created))
	}
	return items, nil
}

// Write implements home.Items. It leaves a table without events, which Loki can read.
func (i Items) Write(ctx context.Context, b objstore.Bucket, put map[string]home.Item, remove []string) error {
	p, err := i.open(ctx, b)
	if err != nil {
		return err
	}
	next := p.eventsMerged()
	for _, key := range slices.AppendSeq(slices.Clone(remove), maps.Keys(put)) {
		item, stays := put[key]
		switch {
		case !isRewrite(key):
			err = next.replace(key, item.Body, p.now())
		case stays:
			err = b.Put(ctx, key, item.Body)
		default:
			err = b.Delete(ctx, key)
		}
		if err != nil {
			return err
		}
	}
	object, err := next.encode(i.Config.Directory)
	if err != nil {
		return err
	}
	if err := p.writeTable(ctx, object, func() error { return nil }); err != nil {
		return err
	}
	if err := pointTable.Hit(); err != nil {
		return err
	}
	return p.removeEvents(ctx)
}

// Add implements home.Items. It writes events, because only the leader may write the table of a home. An event cannot
// say that a request is processed, so such a request is left out: its lines are gone, or hidden by its rewrite.
func (Items) Add(ctx context.Context, b objstore.Bucket, items map[string]home.Item) error {
	for key, item := range items {
		var err error
		if isRewrite(key) {
			err = b.Put(ctx, key, item.Body)
		} else {
			err = addIfPending(ctx, b, item)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func addIfPending(ctx context.Context, b objstore.Bucket, request home.Item) error {
	var parts []carriedPart
	if err := json.Unmarshal(request.Body, &parts); err != nil {
		return err
	}
	if !slices.ContainsFunc(parts, func(p carriedPart) bool { return p.State != Processed }) {
		return nil
	}
	first := parts[0]
	e := &event{
		Tenant:     first.Tenant,
		ID:         first.ID,
		Created:    first.Created,
		Query:      first.Query,
		Generation: time.Now().UnixNano(),
	}
	for _, p := range parts {
		e.Parts = append(e.Parts, timeRange{Start: p.Start, End: p.End})
	}
	return e.put(ctx, b)
}

// replace replaces a request by the body of an item, or removes the request if the body is nil.
func (t *requestTable) replace(id string, body []byte, now time.Time) error {
	var parts []carriedPart
	if body != nil {
		if err := json.Unmarshal(body, &parts); err != nil {
			return err
		}
	}
	t.drop(id, func(Part) bool { return true })
	for _, c := range parts {
		c.Part.Tenant, c.Part.Created, c.Part.State = c.Tenant, c.Created, c.State
		t.put(c.Part)
	}
	tenant := id[:strings.LastIndexByte(id, ':')]
	t.touch(tenant, t.after(tenant, now))
	return nil
}

func isRewrite(key string) bool { return strings.HasPrefix(key, replacedPrefix) }

// OnlyRequests removes the rewrites from items, and returns the number of requests that are not processed.
func OnlyRequests(items map[string]home.Item) (pending int) {
	maps.DeleteFunc(items, func(key string, _ home.Item) bool { return isRewrite(key) })
	for _, item := range items {
		var parts []carriedPart
		_ = json.Unmarshal(item.Body, &parts) // Read has encoded the item.
		if slices.ContainsFunc(parts, func(p carriedPart) bool { return p.State != Processed }) {
			pending++
		}
	}
	return pending
}

// JournalKey implements home.Items. Release 0.7.0 writes the note on the key prefix with the first table.
func (Items) JournalKey() string { return prefixNoteKey }
