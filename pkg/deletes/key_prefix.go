package deletes

import (
	"context"
	"encoding/json"
	"errors"

	"logstore/pkg/objstore"
)

// The key of the table depends on delete_request_store_key_prefix, and the keys of all other objects do not. A note
// names the prefix under which the table was written last, so that the table is found after the setting has changed.

const (
	prefixNoteKey = ownPrefix + "prefix.json"
	noteVersion   = 1
)

// prefixNote is the content of that note.
type prefixNote struct {
	Version int    `json:"version"`
	Prefix  string `json:"prefix"`
}

// readNote decodes a note. A damaged note counts as absent, and the next write replaces it.
func (p *place) readNote(ctx context.Context, key string, note any) (found bool, err error) {
	body, err := p.bucket.Get(ctx, key)
	switch {
	case errors.Is(err, objstore.ErrNotFound):
		return false, nil
	case err != nil && !errors.Is(err, objstore.ErrCorrupt):
		return false, err
	case err != nil || json.Unmarshal(body, note) != nil:
		p.logger.Warn("a metadata file of the delete request store (not a request itself) is damaged, ignoring it",
			"bucket", p.bucket.Name(), "key", key)
		return false, nil
	}
	return true, nil
}

func (p *place) writeNote(ctx context.Context, key string, note any) error {
	body, err := json.Marshal(note)
	if err != nil {
		return err
	}
	return p.bucket.Put(ctx, key, body)
}

// findTable returns the object of the table that counts, under whichever prefix it is. The error wraps
// objstore.ErrNotFound if there is none.
func (p *place) findTable(ctx context.Context) ([]byte, error) {
	var note prefixNote
	noted, err := p.readNote(ctx, prefixNoteKey, &note)
	if err != nil {
		return nil, err
	}
	noted = noted && note.Version == noteVersion
	inPlace := noted && note.Prefix == p.cfg.KeyPrefix

	object, err := p.currentTable(ctx, p.tableKey())
	absent := errors.Is(err, objstore.ErrNotFound)
	// Earlier releases write tables and their copies, but leave the note as it is.
	writtenLast := err == nil && p.copies.landed >= 0 && !p.copies.outdated()
	switch {
	case inPlace, writtenLast, err != nil && !absent:
	case noted:
		former, formerErr := p.currentTable(ctx, tableKeyUnder(note.Prefix))
		if !errors.Is(formerErr, objstore.ErrNotFound) {
			object, err = former, formerErr
		}
		// The copy of the former table has to stay: it shows members with the former prefix that their table is old.
		p.copies.landed = -1
	case absent:
		object, err = p.newestCopy(ctx)
	}
	if err == nil || errors.Is(err, objstore.ErrNotFound) {
		p.misplaced = err == nil && !inPlace
	}
	return object, err
}

// notePrefix records that the table was written under the configured prefix.
func (p *place) notePrefix(ctx context.Context) error {
	if !p.misplaced && p.object != nil {
		return nil
	}
	err := p.writeNote(ctx, prefixNoteKey, prefixNote{Version: noteVersion, Prefix: p.cfg.KeyPrefix})
	p.misplaced = err != nil
	return err
}
