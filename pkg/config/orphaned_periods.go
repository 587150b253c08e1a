package config

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// orphanedPeriods returns a warning if the default directory has logs of days for which schema_config selects another store.
// It returns "" if there are none.
func (c *Config) orphanedPeriods() string {
	dir := c.Storage.Filesystem.Directory
	tables, err := os.ReadDir(filepath.Join(dir, "index"))
	if err != nil {
		return ""
	}
	var left []time.Time
	for _, t := range tables {
		number, ok := strings.CutPrefix(t.Name(), indexPrefix)
		n, err := strconv.Atoi(number)
		if !ok || err != nil {
			continue
		}
		if d := time.Unix(0, 0).UTC().Add(time.Duration(n) * day); !c.leadsTo(dir, d) {
			left = append(left, d)
		}
	}
	if len(left) == 0 {
		return ""
	}
	first, last := slices.MinFunc(left, time.Time.Compare), slices.MaxFunc(left, time.Time.Compare)

	// Only the other store knows whether it has a copy, and loading a configuration opens no store.
	warning := fmt.Sprintf("the directory %s has logs from %s to %s, but schema_config looks for those days "+
		"elsewhere. Copy them with logstore migrate if you have not yet done so, or add a period with object_store: "+
		"filesystem for these days", dir, first.Format(time.DateOnly), last.Format(time.DateOnly))
	if !c.storesIn(dir) {
		// The running store may still keep its delete requests there. A start with this configuration copies them.
		warning += ". Retention and deletion no longer apply to that directory. After a verified copy, restart all " +
			"members with this configuration, check that logstore delete list is complete, and only then move " +
			"the directory away"
	}
	return warning
}

// storesIn reports whether the configuration keeps logs, delete requests or rules in a directory or below it.
func (c *Config) storesIn(dir string) bool {
	inside := func(o ObjectStore) bool {
		rel, err := filepath.Rel(dir, o.Directory)
		return o.Directory != "" && (err != nil || filepath.IsLocal(rel))
	}
	names := append(c.Schema.stores(),
		c.Storage.BoltDBShipper.SharedStore, c.Storage.TSDBShipper.SharedStore, c.Compactor.DeleteRequestStore)
	for _, name := range names {
		if o, err := c.ObjectStore(name); err == nil && inside(o) {
			return true
		}
	}
	rules, _, err := c.RulerStore()
	return err == nil && inside(rules)
}

// leadsTo reports whether the period of a day uses a directory.
func (c *Config) leadsTo(dir string, d time.Time) bool {
	p := c.Schema.At(d)
	if p == nil {
		return false
	}
	o, err := c.ObjectStore(p.ObjectStore)
	return err == nil && o.Directory != "" && filepath.Clean(o.Directory) == filepath.Clean(dir)
}
