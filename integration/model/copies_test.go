//go:build linux

package model

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/copies"
	"logstore/pkg/format/schema"
	"logstore/pkg/logql/logqltest/refeval"
	pkgmodel "logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/store/skipstore"
)

// contentJobs has a line or two for each of many streams, so that each member flushes enough tiny chunks to copy them.
const contentJobs = "jobs"

func jobEntry(r *rand.Rand) (e refeval.Entry) {
	e.Stream = sourceStream("b", r.IntN(maxBatch), "jobs")
	e.Line = fmt.Sprintf("msg=%s seconds=%d", oneOf(r, "started", "started", "finished", "OOM"), r.IntN(30))
	if r.IntN(4) == 0 {
		e.Metadata = []pkgmodel.Pair{{Name: "trace", Value: oneOf(r, "t1", "t2")}}
	}
	return e
}

// cronJobs asks about tiny chunks before and after a delete request.
func (d *drawer) cronJobs() {
	tenant, member := tenants[1], d.one()
	d.pushContent(tenant, contentJobs, 5, "")
	d.add(Op{Kind: opFlush, Members: d.all()}, Op{Kind: opSleep, Sleep: 2 * compactionInterval})
	queries := []string{
		"{source=`jobs`}",
		"{source=`jobs`} |= `OOM`",
		"sum(count_over_time({source=`jobs`} |= `=1` [10m]))",
		"max_over_time({source=`jobs`} |= `finished` | logfmt | unwrap seconds [10m]) by (trace)",
	}
	d.askEach(member, tenant, queries)
	for _, word := range strings.Fields("timeout refused killed panic denied evicted missing started finished") {
		d.askShop(member, tenant, "{source=`jobs`} |= `"+word+"`")
	}
	d.add(Op{Kind: opDelete, Members: member, Query: &Query{Tenant: tenant, Window: shopWindow, Text: queries[1]}})
	d.askEach(member, tenant, queries)
}

// findDeletedCopy decodes all entries in a bundle of copies, whether their chunks exist or not.
func (w *world) findDeletedCopy(in objstore.Bucket, b *skipstore.ListedBundle) (message string) {
	data, directory, err := b.ReadCopies(context.Background(), in)
	if directory == nil {
		return fmt.Sprintf("bundle %s cannot be read: %v", b.ID(), err)
	}
	w.must(directory.ReadAll(data, func(row int, copied copies.Copy) {
		ref := directory.Rows[row].ChunkRef
		if len(copied) == 0 || ref.Tenant == busyTenant {
			return
		}
		c, err := copied.Open(ref)
		w.must(err)
		w.count("copies examined")
		for it := chunk.Iterate(c); it.Next(); {
			if !w.oracle.allows(ref, it.Timestamp(), string(it.Line())) {
				message = fmt.Sprintf("the copy of %s in %s has %q", schema.ContentKey(ref), b.ID(), it.Line())
			}
		}
	}))
	return message
}

// allows reports whether the stream of a chunk has a line that is not forbidden.
func (o *oracle) allows(ref pkgmodel.ChunkRef, timestamp int64, text string) bool {
	for _, l := range o.byTime[timestamp] {
		sameStream := l.tenant == ref.Tenant && schema.Fingerprint(l.Stream) == ref.Fingerprint
		if sameStream && l.Line == text && l.presence != forbidden {
			return true
		}
	}
	return false
}
