package shipper

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// TableInfo describes an index table in the bucket.
type TableInfo struct {
	Name string `json:"name"`
	Day  string `json:"day"` // 2006-01-02
	// Store is the index store of the table's period.
	Store string `json:"store"`
	// Files counts the objects and Bytes sums their sizes.
	Files int   `json:"files"`
	Bytes int64 `json:"bytes"`
	// Compacted is true if the table has at most one file for all tenants, or one for each tenant.
	Compacted bool `json:"compacted"`
	// Tenants are the tenants with files of their own, sorted.
	Tenants []string `json:"tenants"`
}

// EachTable calls fn for each table of a period in its bucket.
func EachTable(ctx context.Context, periods schema.Periods, period int, b objstore.Bucket, fn func(day int64, name string) error) error {
	prefix := periods[period].PathPrefix
	return b.ListDirs(ctx, prefix, func(dir string) error {
		name := strings.TrimSuffix(strings.TrimPrefix(dir, prefix), "/")
		// Several periods may have this prefix. The day in the table's name determines the period.
		if of, day, ok := periods.FindTable(name); ok && of == period {
			return fn(day, name)
		}
		return nil
	})
}

// Tables lists the buckets and returns the newest tables of the periods, newest first, at most most of them.
func Tables(ctx context.Context, periods schema.Periods, bucket func(period int) objstore.Bucket, most int) ([]TableInfo, error) {
	out := []TableInfo{}
	for i := len(periods) - 1; i >= 0 && len(out) < most; i-- {
		var found []TableInfo
		err := EachTable(ctx, periods, i, bucket(i), func(day int64, name string) error {
			found = append(found, TableInfo{Name: name, Day: dayTime(day).Format(time.DateOnly), Store: periods[i].Store})
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("cannot list index tables in %s: %w", bucket(i).Name(), err)
		}
		slices.SortFunc(found, func(a, b TableInfo) int { return strings.Compare(b.Day, a.Day) })
		for _, t := range found[:min(len(found), most-len(out))] {
			if err := measure(ctx, bucket(i), periods[i].TableKey(t.Name), &t); err != nil {
				return nil, err
			}
			out = append(out, t)
		}
	}
	return out, nil
}

// EachIndexedDay calls fn for each day that has a local file or a table in the buckets, perhaps twice. It returns the
// periods whose buckets cannot be listed, and does not wait for unresponsive ones.
func (s *Shipper) EachIndexedDay(ctx context.Context, fn func(day int64)) (unlisted map[int]bool) {
	for _, f := range s.local.filter(func(f *localFile) bool { return f.uploaded.IsZero() }) {
		fn(f.day)
	}
	ctx = objstore.WithUnavailableTimeout(ctx, objstore.ShortUnavailableTimeout)
	unlisted = map[int]bool{}
	for i := range s.periods {
		err := EachTable(ctx, s.periods, i, s.bucket(i), func(day int64, _ string) error {
			fn(day)
			return nil
		})
		unlisted[i] = err != nil
	}
	return unlisted
}

func dayTime(day int64) time.Time { return time.UnixMilli(day * schema.MillisPerDay).UTC() }

// measure adds up the objects of a table, whose keys begin with prefix.
func measure(ctx context.Context, bucket objstore.Bucket, prefix string, t *TableInfo) error {
	tenants := map[string]bool{}
	err := bucket.List(ctx, prefix, func(o objstore.ObjectInfo) error {
		t.Files++
		t.Bytes += o.Size
		if tenant, _, ok := strings.Cut(strings.TrimPrefix(o.Key, prefix), "/"); ok && !tenants[tenant] {
			tenants[tenant] = true
			t.Tenants = append(t.Tenants, tenant)
		}
		return nil
	})
	slices.Sort(t.Tenants)
	t.Compacted = t.Files <= max(1, len(t.Tenants))
	if err != nil {
		return fmt.Errorf("cannot list index table %s in %s: %w", t.Name, bucket.Name(), err)
	}
	return nil
}
