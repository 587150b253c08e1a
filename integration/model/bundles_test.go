//go:build linux

package model

import (
	"context"
	"fmt"
	"time"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/filesystem"
	"logstore/pkg/store/skipstore"
)

// opLoseBundles removes the bundles of skip indexes that the first tenant has for itself, which the manual allows.
const opLoseBundles = "lose-bundles"

// crowdSize is the number of further tenants, enough for their bundles to share an object.
const crowdSize = 12

// crowd lets many tenants push lines of yesterday, and makes the compactor fall behind with their bundles: it first has
// to build lost skip indexes. So other members merge bundles for it, and one of the writers may freeze or die at that.
func (d *drawer) crowd() {
	const yesterday = 2
	count := func(tenant string) {
		text := "sum by (app) (count_over_time({app=~`.+`} != `" + fmt.Sprint("x", len(d.ops)) + "` [1m]))"
		d.add(Op{Kind: opAsk, Members: d.one(), N: 1, Query: &Query{
			Kind:   kindRange,
			Tenant: tenant,
			Window: yesterday,
			Step:   time.Minute,
			Text:   text,
		}})
	}
	d.add(Op{Kind: opPush, Members: d.one(), Batch: d.batch(tenants[0], yesterday)})
	d.add(Op{Kind: opFlush, Members: d.all()})
	var last string
	for i := range crowdSize + len(tenants) {
		last = fmt.Sprint("tenant", i+1)
		b := d.batch(last, yesterday)
		b.Lines = 10
		d.add(Op{Kind: opPush, Members: d.one(), Batch: b})
	}
	d.add(Op{Kind: opFlush, Members: d.all()}, Op{Kind: opLoseBundles})
	count(last)
	if d.IntN(2) == 0 {
		fault := oneOf(d.Rand, opKill, opFreeze)
		d.add(Op{Kind: opTrap, Fault: fault, Object: "bundle", N: d.IntN(crowdSize + 3)}, Op{Kind: opAwait})
		d.sleep(20*time.Second, 4*time.Minute)
		d.add(Op{Kind: opSettle})
	}
	d.add(Op{Kind: opSleep, Sleep: 3 * compactionInterval})
	count(tenants[0])
	count(fmt.Sprint("tenant", crowdSize))
}

// mergeBacklog leaves small chunks of past days to a compactor whose bucket is slow. So other members merge them for
// it, and one of the writers may freeze or die at that.
func (d *drawer) mergeBacklog() {
	d.add(Op{Kind: opSettle}, Op{Kind: opBucket, Members: d.all(), Fault: bucketSlow})
	for range 2 {
		for _, window := range []int{4, 5} {
			b := d.batch(tenants[0], window)
			b.Lines = 10
			d.add(Op{Kind: opPush, Members: d.one(), Batch: b})
		}
		d.add(Op{Kind: opFlush, Members: d.all()}, Op{Kind: opSleep, Sleep: flushTime})
	}
	if d.IntN(2) == 0 {
		fault := oneOf(d.Rand, opKill, opFreeze)
		d.add(Op{Kind: opTrap, Fault: fault, Object: "chunk", After: d.IntN(2) == 0, N: d.IntN(3)}, Op{Kind: opAwait})
		if d.deletes {
			d.delete(tenants[0], 4)
		}
		d.sleep(20*time.Second, 4*time.Minute)
	}
	d.add(Op{Kind: opSleep, Sleep: 2 * compactionInterval}, Op{Kind: opSettle}, Op{Kind: opCheck})
}

// loseBundles does opLoseBundles, and counts the shared objects.
func (w *world) loseBundles() {
	var bucket objstore.Bucket = w.s3[w.bucketName]
	if w.cfg.Bucket != "s3" {
		var err error
		bucket, err = filesystem.New(filesystem.Config{Directory: w.bucketDir(w.members[0])})
		w.must(err)
	}
	ctx := context.Background()
	w.atRest(func() {
		w.must(bucket.List(ctx, skipstore.BundlePrefix, func(o objstore.ObjectInfo) error {
			switch name, _ := skipstore.ParseBundleKey(o.Key); name.Tenant {
			case skipstore.SharedTenant:
				w.count("shared objects")
			case tenants[0]:
				return bucket.Delete(ctx, o.Key)
			}
			return nil
		}))
	})
}
