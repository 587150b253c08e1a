package componentconfig

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"logstore/internal/atomicfile"
	"logstore/pkg/format/schema"
	"logstore/pkg/store/memberdir"
)

const day = 24 * time.Hour

// schemaHistoryVersion is that of the file schema.json (FORMAT.md).
const schemaHistoryVersion = 1

// schemaHistory has the schema of all days with logs. It is saved in a file, to reject a schema_config with which these logs
// would no longer be found.
type schemaHistory struct {
	Version int `json:"version"`
	// Since is not after the first day with logs.
	Since   time.Time `json:"since"`
	Periods []layout  `json:"periods"`
	// Empty are the days from Since on that are known to have no logs, in ascending order.
	Empty []dayRange `json:"empty,omitempty"`
}

// firstDay returns the first day that may have logs.
func (k *schemaHistory) firstDay() time.Time {
	return time.Unix(max(0, k.Since.Unix()), 0).UTC().Truncate(day)
}

// layout has the settings of a period that must not change once it has logs. The address of a bucket or a directory may
// change: it can be moved.
type layout struct {
	From   time.Time `json:"from"`
	Store  string    `json:"store"`
	Kind   string    `json:"kind"` // of the object store
	Schema int       `json:"schema"`
	Prefix string    `json:"prefix"` // of the index tables
}

func (l layout) String() string {
	return fmt.Sprintf("store: %s, schema: v%d and index tables %s* in a store of kind %s", l.Store, l.Schema, l.Prefix, l.Kind)
}

func (s *Settings) schemaHistoryFile() string {
	return filepath.Join(s.cfg.Common.PathPrefix, memberdir.SchemaFile)
}

// layouts returns the layouts of the configured periods.
func (s *Settings) layouts() []layout {
	var out []layout
	for _, p := range s.Periods {
		out = append(out, layout{From: p.From, Store: p.Store, Kind: s.Buckets[p.ObjectStore].Kind, Schema: int(p.Schema), Prefix: p.PathPrefix + p.IndexPrefix})
	}
	return out
}

// at returns the layout of a day, or nil before the first period.
func at(periods []layout, t time.Time) *layout {
	for i := range slices.Backward(periods) {
		if !periods[i].From.After(t) {
			return &periods[i]
		}
	}
	return nil
}

// readSchemaHistory returns the saved history, or nil if there is none or it cannot be read. A damaged file, or one of a
// newer logstore, does not prevent the start: SaveSchemaHistory replaces it.
func (s *Settings) readSchemaHistory() *schemaHistory {
	text, err := os.ReadFile(s.schemaHistoryFile())
	if err != nil {
		return nil
	}
	k, err := parseSchemaHistory(text)
	if err != nil {
		return nil
	}
	return k
}

func parseSchemaHistory(text []byte) (*schemaHistory, error) {
	var k schemaHistory
	if err := json.Unmarshal(text, &k); err != nil {
		return nil, err
	}
	if k.Version != schemaHistoryVersion || len(k.Periods) == 0 {
		return nil, fmt.Errorf("expected format version %d and at least one period, found version %d with %d",
			schemaHistoryVersion, k.Version, len(k.Periods))
	}
	return &k, nil
}

// follows reports whether logs that were written with the layout before can be read with this one, too. A table may have
// files of both stores. But later schemas do not read rows of v9, and a TSDB does not have the keys of its chunks: they
// depend on the schema. In a cluster, the peers that have not restarted yet must also find the new chunks.
func (l *layout) follows(before *layout, clustered bool) bool {
	now, then := schema.Version(l.Schema), schema.Version(before.Schema)
	readable := now.Sharded() == then.Sharded()
	hasSameKeys := now.Layout() == then.Layout()
	if before.Store == schema.StoreTSDB {
		readable = hasSameKeys
	}
	return readable && (hasSameKeys || !clustered) && l.Kind == before.Kind && l.Prefix == before.Prefix
}

// checkSchemaHistory returns an error if the periods no longer match days with logs. A new period may begin today if it can
// read today's logs.
func (s *Settings) checkSchemaHistory(now time.Time) error {
	k := s.readSchemaHistory()
	if k == nil {
		return nil
	}
	today := now.UTC().Truncate(day)
	periods := s.layouts()
	for d := k.firstDay(); !d.After(today); d = d.Add(day) {
		then, is := at(k.Periods, d), at(periods, d)
		if then == nil || k.isEmpty(d) {
			continue
		}
		if is != nil && is.From.Equal(today) && is.follows(then, s.Clustered) {
			continue
		}
		if is == nil || then.String() != is.String() {
			return fmt.Errorf("logs from %s onwards were written with %s, and would no longer be found. Leave that "+
				"period as it was, and let the new one begin tomorrow (from: %s), or copy the logs with logstore "+
				"migrate. If the logs were moved or are not wanted, remove the file %s",
				d.Format(time.DateOnly), then, today.Add(day).Format(time.DateOnly), s.schemaHistoryFile())
		}
	}
	return nil
}

// SaveSchemaHistory saves the layouts of the periods, because the store has logs. oldest is the first day of logs in the
// bucket, zero if it is unknown.
func (s *Settings) SaveSchemaHistory(now, oldest time.Time, log *slog.Logger) error {
	var before *schemaHistory
	atomicfile.Load(s.schemaHistoryFile(), log, func(text []byte) (err error) {
		before, err = parseSchemaHistory(text)
		return err
	})
	// Clients may push entries that are a week old.
	k := schemaHistory{Version: schemaHistoryVersion, Since: now.UTC().Truncate(day).Add(-7 * day), Periods: s.layouts()}
	if before != nil {
		k.Empty = before.Empty
	}
	if before != nil && before.Since.Before(k.Since) {
		k.Since = before.Since
	}
	if !oldest.IsZero() && oldest.Before(k.Since) {
		k.Since = oldest.UTC().Truncate(day)
	}
	if before != nil && before.Since.Equal(k.Since) && slices.Equal(before.Periods, k.Periods) {
		return nil
	}
	return s.writeSchemaHistory(&k)
}

func (s *Settings) writeSchemaHistory(k *schemaHistory) error {
	text, err := json.MarshalIndent(k, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Replace(s.schemaHistoryFile(), append(text, '\n'), 0o600)
}
