package admin

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"maps"
	"slices"

	"logstore/internal/bytesize"
	"logstore/pkg/format/schema"
	"logstore/pkg/store/fsck"
	"logstore/pkg/tools/cli"
)

// bucketView is the output of inspect bucket.
type bucketView struct {
	Days []dayView `json:"days"`
	fsck.OtherObjects
}

type dayView struct {
	Day        string       `json:"day"`
	Store      string       `json:"store"`
	Schema     string       `json:"schema"`
	Table      string       `json:"table"`
	IndexFiles int          `json:"index_files"`
	IndexBytes int64        `json:"index_bytes"`
	Compacted  bool         `json:"compacted"`
	Tenants    []tenantView `json:"tenants"`
}

type tenantView struct {
	Tenant string `json:"tenant"`
	Chunks int64  `json:"chunks"`
	Bytes  int64  `json:"bytes"`
}

func inspectBucket() *cli.Command {
	var t target
	return &cli.Command{
		Name: "bucket", Summary: "show tables and chunks of each day and tenant",
		Help: `
Lists the bucket without opening objects. A chunk is counted on the day on which it begins.

  logstore inspect bucket -config.file=loki.yaml -from 2026-01-10`,
		Flags: func(set *flag.FlagSet) {
			t.flags(set)
			t.dayFlags(set)
		},
		Run: func(ctx context.Context, o *cli.IO, _ []string) error {
			b, err := t.open(o)
			if err != nil {
				return err
			}
			defer b.Close()
			p := o.Progress("listing", 0)
			v, err := viewBucket(ctx, b, p.Add)
			p.End()
			if err != nil {
				return err
			}
			return o.Result(t.json, v, v.write)
		},
	}
}

func viewBucket(ctx context.Context, b *opened, progress func(int64)) (*bucketView, error) {
	tables, err := b.Tables(ctx, b.days)
	if err != nil {
		return nil, err
	}
	listing, err := b.List(ctx, b.days, progress)
	if err != nil {
		return nil, err
	}
	byDay := map[int64]*dayView{}
	day := func(n int64) *dayView {
		v := byDay[n]
		if v == nil {
			p := &b.Periods[b.Periods.At(n*schema.MillisPerDay)]
			v = &dayView{Day: fsck.Date(n), Store: p.Store, Schema: p.Schema.String(), Table: p.Table(n), Tenants: []tenantView{}}
			byDay[n] = v
		}
		return v
	}
	for i := range tables {
		v := day(tables[i].Day)
		common := 0
		for _, f := range tables[i].Files {
			v.IndexFiles++
			v.IndexBytes += f.Size
			if f.Tenant == "" {
				common++
			}
		}
		v.Compacted = v.IndexFiles > 0 && (common == 0 || v.IndexFiles == 1 && len(tables[i].Files[0].Name) > 9 && tables[i].Files[0].Name[:9] == "compactor")
	}
	counts := map[fsck.TenantDay]*tenantView{}
	for i := range listing.Objects {
		o := &listing.Objects[i]
		k := fsck.TenantDay{Tenant: o.Tenant, Day: schema.Day(o.From)}
		if counts[k] == nil {
			counts[k] = &tenantView{Tenant: o.Tenant}
		}
		counts[k].Chunks++
		counts[k].Bytes += o.Size
	}
	for k, n := range counts {
		v := day(k.Day)
		v.Tenants = append(v.Tenants, *n)
	}
	out := &bucketView{Days: []dayView{}, OtherObjects: listing.OtherObjects}
	for _, n := range slices.Sorted(maps.Keys(byDay)) {
		slices.SortFunc(byDay[n].Tenants, func(a, b tenantView) int { return cmp.Compare(a.Tenant, b.Tenant) })
		out.Days = append(out.Days, *byDay[n])
	}
	return out, nil
}

func (v *bucketView) write(o *cli.IO) error {
	rows := [][]string{{"day", "table", "store", "schema", "files", "index", "tenant", "chunks", "size"}}
	chunks, bytes := int64(0), int64(0)
	for _, d := range v.Days {
		files := fmt.Sprint(d.IndexFiles)
		if d.Compacted {
			files += " compacted"
		}
		head := []string{d.Day, d.Table, d.Store, d.Schema, files, bytesize.FormatIEC(d.IndexBytes)}
		if len(d.Tenants) == 0 {
			rows = append(rows, append(head, "-", "0", "0 B"))
		}
		for _, t := range d.Tenants {
			rows = append(rows, append(slices.Clone(head), t.Tenant, fmt.Sprint(t.Chunks), bytesize.FormatIEC(t.Bytes)))
			chunks, bytes = chunks+t.Chunks, bytes+t.Bytes
		}
	}
	if err := o.Table(rows...); err != nil {
		return err
	}
	var out text
	fmt.Fprintf(&out, "%s, %s (%s)\n", plural(int64(len(v.Days)), "day"), plural(chunks, "chunk"), bytesize.FormatIEC(bytes))
	out.count(int64(v.SkipIndexes), "sidecar", "("+bytesize.FormatIEC(v.SkipIndexBytes)+")")
	out.count(int64(v.Bundles), "bundle", "of skip indexes ("+bytesize.FormatIEC(v.BundleBytes)+")")
	out.count(int64(v.Own), "object", "of logstore's own")
	out.count(int64(v.Others), "other object", "such as "+v.Example)
	return out.write(o)
}
