package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"logstore/internal/blocks"
)

// Index stores of a period.
const (
	StoreBoltDBShipper = "boltdb-shipper"
	StoreTSDB          = "tsdb"
)

const (
	indexPrefix = "index_"
	day         = 24 * time.Hour
)

// Schema is the block `schema_config`: the schema of each period.
type Schema struct {
	Configs []Period `loki:"configs"`
}

// Period is the schema from one UTC day until that of the next period.
type Period struct {
	From        time.Time    `loki:"from,date"`
	Store       string       `loki:"store"` // boltdb-shipper, tsdb
	ObjectStore string       `loki:"object_store"`
	Schema      string       `loki:"schema" allow:"v9|v10|v11|v12|v13"`
	RowShards   int          `loki:"row_shards" default:"16"`
	Index       PeriodTables `loki:"index" default:"path_prefix=index/"`
	// Chunks is an old key without effect: a shipper has no chunk tables.
	Chunks PeriodTables `loki:"chunks"`
}

// PeriodTables are the tables of a period.
type PeriodTables struct {
	PathPrefix string            `loki:"path_prefix"`
	Prefix     string            `loki:"prefix"`
	Period     time.Duration     `loki:"period"`
	Tags       map[string]string `loki:"tags"`
}

// At returns the period of a timestamp, or nil before the first period.
func (s Schema) At(t time.Time) *Period {
	for i := len(s.Configs) - 1; i >= 0; i-- {
		if !s.Configs[i].From.After(t) {
			return &s.Configs[i]
		}
	}
	return nil
}

// validate reports invalid periods, with which logs would not be found.
func (s Schema) validate(c *Config, add addError) {
	if len(s.Configs) == 0 {
		add("schema_config.configs", "at least one period is needed, such as {from: 2024-01-01, store: boltdb-shipper, "+
			"object_store: filesystem, schema: v13, index: {prefix: index_, period: 24h}}")
	}
	for i, p := range s.Configs {
		path := fmt.Sprintf("schema_config.configs[%d]", i)
		p.validate(path, c, add)
		if i == 0 || p.From.IsZero() {
			continue
		}
		if prev := s.Configs[i-1]; !p.From.After(prev.From) {
			add(path+".from",
				"%s is not after %s, the start of the previous period; list periods in chronological order",
				p.From.Format(time.DateOnly), prev.From.Format(time.DateOnly))
		}
	}
}

func (p Period) validate(path string, c *Config, add addError) {
	for _, missing := range []struct {
		key string
		is  bool
	}{{".from", p.From.IsZero()}, {".store", p.Store == ""}, {".object_store", p.ObjectStore == ""}, {".schema", p.Schema == ""}} {
		if missing.is {
			add(path+missing.key, "this key is required")
		}
	}
	if p.Store == "boltdb" {
		add(path+".store", "Loki 1's boltdb index is not supported. Use store: boltdb-shipper with "+
			"index: {prefix: %s, period: 24h}, and a directory without Loki 1 data. To keep the old logs, "+
			"run Loki 2 with a new boltdb-shipper period until you no longer need them",
			cmp.Or(p.Index.Prefix, indexPrefix))
		return
	}
	if p.Store != "" && p.Store != StoreBoltDBShipper && p.Store != StoreTSDB {
		objects := ""
		if kind := meantKind(p.Store); kind != "" && kindOf(p.ObjectStore) != kind {
			objects = ", and object_store: " + kind
		}
		add(path+".store", "the index store %q is not supported, only %s and %s: write store: %s%s for days that "+
			"have no logs yet. Existing logs must be copied with a Loki version that supports the old store",
			p.Store, StoreBoltDBShipper, StoreTSDB, StoreTSDB, objects)
	}
	if p.Index.Period != day && (p.Store == StoreBoltDBShipper || p.Store == StoreTSDB) {
		add(path+".index.period", "%s requires 24h, not %s", p.Store, blocks.FormatDuration(p.Index.Period))
	}
	if p.ObjectStore != "" {
		if _, err := c.ObjectStore(p.ObjectStore); err != nil {
			add(path+".object_store", "%s", err)
		}
	}
	if p.RowShards < 0 || p.RowShards == 0 && p.Schema != "v9" && p.Schema != "" {
		add(path+".row_shards", "%d is not allowed, %s needs at least 1", p.RowShards, p.Schema)
	}
	if strings.Contains(p.Index.Prefix, "/") {
		add(path+".index.prefix", "%q contains a slash; use path_prefix for directories", p.Index.Prefix)
	}
}

// stores returns the names of the object stores that periods use, without duplicates.
func (s Schema) stores() []string {
	var names []string
	for _, p := range s.Configs {
		if !slices.Contains(names, p.ObjectStore) {
			names = append(names, p.ObjectStore)
		}
	}
	return names
}

// missingSchema reports an object store that is configured but used by no period, because schema_config is missing: the logs
// would be written to a directory.
func (c *Config) missingSchema(add addError) {
	if _, set := c.positions.set["schema_config"]; set || len(c.Schema.Configs) != 1 || c.Schema.Configs[0].ObjectStore != "filesystem" {
		return
	}
	st, name := &c.Storage, c.unusedBucket()
	if name == "" {
		return
	}
	today := time.Now().UTC().Truncate(day)
	period := func(from time.Time, store string) string {
		return fmt.Sprintf("{from: %s, store: %s, object_store: %s, schema: v13, index: {prefix: %s, period: 24h}}", from.Format(time.DateOnly), StoreBoltDBShipper, store, indexPrefix)
	}
	add("schema_config", "the block is missing, so logs would go to the directory %s instead of the object store. "+
		"Write schema_config: {configs: [%s]}; or, if the directory already contains logs, "+
		"schema_config: {configs: [%s, %s]}, which keeps them readable",
		st.Filesystem.Directory, period(today.AddDate(0, 0, -7), name),
		period(c.Schema.Configs[0].From, "filesystem"), period(today.AddDate(0, 0, 1), name))
}
