package deletes

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"logstore/internal/atomicfile"
)

// snapshot is the local copy of the requests that were read last. A member that starts while the bucket is unavailable
// applies them to queries.
type snapshot[T any] struct {
	Table []byte `json:"table"`
	// Objects are the events and rewrites, by key.
	Objects map[string]T `json:"objects"`
}

func (p *place) snapshotPath() string { return filepath.Join(p.cfg.Directory, "known.json") }

// saveSnapshot writes the snapshot. Without one, a member that starts while the bucket is unavailable has no requests.
func (s *Store) saveSnapshot() error {
	k := snapshot[any]{Table: s.object, Objects: map[string]any{}}
	for key, e := range s.events {
		k.Objects[key] = e
	}
	for key, r := range s.replaced {
		k.Objects[key] = r
	}
	text, err := json.Marshal(k)
	if err != nil {
		return err
	}
	return atomicfile.Replace(s.snapshotPath(), text, 0o600)
}

// loadSnapshot takes the snapshot for the contents of a place that cannot be read.
func (p *place) loadSnapshot() { atomicfile.Load(p.snapshotPath(), p.logger, p.take) }

// take restores the state from a snapshot.
func (p *place) take(text []byte) (err error) {
	var k snapshot[json.RawMessage]
	if err := json.Unmarshal(text, &k); err != nil {
		return err
	}
	stored := newTable()
	if len(k.Table) > 0 {
		if stored, err = decodeTable(p.cfg.Directory, k.Table); err != nil {
			return err
		}
	}
	events, replaced := map[string]*event{}, map[string]*rewrite{}
	for _, key := range slices.Sorted(maps.Keys(k.Objects)) {
		if strings.HasPrefix(key, replacedPrefix) {
			if replaced[key], err = p.parseRewrite(key, k.Objects[key]); err != nil {
				return err
			}
			continue
		}
		if events[key], err = parseEvent(key, k.Objects[key]); err != nil {
			return err
		}
	}
	p.stored, p.object, p.events, p.replaced = stored, k.Table, events, replaced
	return nil
}
