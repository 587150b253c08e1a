package shipper

import (
	"bytes"
	"context"

	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
	"logstore/pkg/objstore"
)

// Tenants returns the tenants that have rows in the tables of spans, sorted, each once.
func (s *Shipper) Tenants(ctx context.Context, spans []schema.DayRange) ([]string, error) {
	return scope{s, false}.Tenants(ctx, spans)
}

// Tenants implements Shipper.Tenants and Own.Tenants. The listing names the tenant of a compacted file, so only the
// files that have the rows of all tenants are opened.
func (s scope) Tenants(ctx context.Context, spans []schema.DayRange) ([]string, error) {
	ctx = objstore.WithUnavailableTimeout(ctx, objstore.UnavailableTimeout)
	found, err := forTables(ctx, s, "", spans, func(_ context.Context, v *tableView) (map[string]struct{}, error) {
		ids := map[string]struct{}{}
		if !s.own {
			s.remote.use(v.key).filesOf(func(f schema.IndexFile) bool {
				ids[f.Tenant] = struct{}{}
				return false
			})
		}
		err := v.addTenants(ids)
		delete(ids, "")
		return ids, err
	})
	return sortedKeys(found...), err
}

// addTenants adds the tenants of the open files to a set.
func (v *tableView) addTenants(ids map[string]struct{}) error {
	for _, f := range v.files {
		if f.short != nil {
			for id := range f.short.Tenants() {
				ids[id] = struct{}{}
			}
		} else if err := addTenantsOfFile(ids, f.file, &v.periods[v.key.period]); err != nil {
			return err
		}
	}
	for i := range v.tsdbFiles {
		_, err := v.tsdbFiles[i].Matching(tsdb.TenantLabel, func(id string) bool {
			ids[id] = struct{}{}
			return false
		})
		if err != nil {
			return v.tsdbError(i, err)
		}
	}
	return nil
}

func addTenantsOfFile(ids map[string]struct{}, f *boltindex.File, p *schema.PeriodConfig) error {
	return f.ViewBuckets(func(_ string, c *boltindex.Cursor) error {
		addTenantsOfRows(ids, p, c)
		return nil
	})
}

// addTenantsOfRows reads one row of each run of keys that begin with the same tenant, and seeks to the next run.
func addTenantsOfRows(ids map[string]struct{}, p *schema.PeriodConfig, c *boltindex.Cursor) {
	for key, value := c.First(); key != nil; {
		row, err := p.ParseRow(key, value)
		if err != nil || len(row.Tenant) == 0 {
			key, value = c.Next()
			continue
		}
		id := string(row.Tenant)
		ids[id] = struct{}{}
		end := bytes.Index(key, []byte(id+":d")) + len(id)
		key, value = c.Seek(append(key[:end:end], ':'+1))
	}
}
