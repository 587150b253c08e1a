//go:build linux

package model

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

// dashboard has queries over the lines of the shop (shop_test.go). They are asked in memory and in the bucket.
var dashboard = []string{
	// Statistics and metadata
	"sum(count_over_time({app=~`.+`} [10m]))",
	"sum by (source) (bytes_over_time({app=~`.+`} [1m]))",
	"sum by (trace) (count_over_time({app=~`.+`} [10m]))",
	"sum by (detected_level) (count_over_time({app=~`.+`} [10m]))",
	"{app=~`.+`} | detected_level=`warn` | trace=`t1`",
	// Bloom filters and automata
	"{app=~`.+`} |= `disk full`",
	"{app=~`.+`} |= `zzz`",
	"sum(count_over_time({app=~`.+`} |= `refused` [10m]))",
	"sum(count_over_time({app=~`.+`} |~ `(card|disk) [a-z]+.*[0-3]` [10m]))",
	// Columns
	"sum by (shop) (count_over_time({source=`logfmt`} | logfmt | status >= 500 [10m]))",
	"sum by (shop) (count_over_time({source=`json`} | json | drop __error__, __error_details__ [10m]))",
	"sum by (word) (count_over_time({source=`text`} | pattern `<word> <_>` [10m]))",
	"last_over_time({source=`logfmt`} | logfmt | unwrap n [1m]) by (shop)",
	"{source=`logfmt`} | logfmt | status=`404` | shop=`s1`",
	"sum(count_over_time({source=`logfmt`} | line_format `{{.app}} {{__line__}}` |= `b level=i` [10m]))",
	// Aggregations that the scan computes, and stages without effect
	"max by (shop) (max_over_time({source=`logfmt`} |= `` | logfmt | unwrap n [10m]))",
	"avg by (shop) (avg_over_time({source=`logfmt`} | logfmt | shop=~`.*` | unwrap n [10m]))",
	// Searches, also with stages behind them
	"{app=~`.+`} | __search__=~`? level:warn status:404`",
	"sum(count_over_time({app=~`.+`} | __search__=~`? level:error refused` [10m]))",
	"sum(count_over_time({app=~`.+`} | __search__=~`? -placed` [10m]))",
	"sum by (source) (count_over_time({app=~`.+`} | __search__=~`? status:5xx` [10m]))",
	"sum by (shop) (count_over_time({source=`json`} | __search__=~`? refused` | json " +
		"| drop __error__, __error_details__ [10m]))",
	"sum by (trace) (count_over_time({source=`logfmt`} | __search__=~`? -level:info order` | logfmt | n > 250 [10m]))",
	// The queries of tables
	"max_over_time({app=~`.+`} | label_format x=`{{number \"n\"}}` | unwrap x [10m]) by (source)",
	"sum by (x, s) (count_over_time({app=~`.+`} | label_format s=`{{field \"shop\"}}` " +
		"| label_format x=`{{number \"n\" 1}}` [10m]))",
}

// plainPanels have filters behind line_format, or no grouping.
var plainPanels = []string{
	"{source=`json`} | json | line_format `{{.app}} {{.msg}}` |= `refused` | drop __error__, __error_details__",
	"sum(count_over_time({source=`logfmt`} | logfmt | line_format `{{.shop}}:{{.status}}` != `1:2` [10m]))",
	"count_over_time({source=`logfmt`} | logfmt | status >= 500 | keep shop [10m])",
	"max_over_time({source=`logfmt`} | logfmt n | unwrap n [10m])",
}

// boundsDashboard has queries that the bounds of stored columns answer, or whose blocks these columns rule out.
var boundsDashboard = []string{
	"max_over_time({source=`logfmt`} | logfmt | unwrap n [10m]) by (app)",
	"min_over_time({source=`logfmt`} | logfmt | unwrap status [10m]) by (app)",
	"sum(sum_over_time({source=`logfmt`} | logfmt | unwrap n [10m]))",
	"sum(count_over_time({source=`logfmt`} | logfmt | n < 250 [10m]))",
	"sum(count_over_time({source=`logfmt`} | logfmt | n >= 600 [10m]))",
	"{source=`logfmt`} | logfmt | n > 9000",
	"{source=~`json|logfmt`} | __search__=~`? status:404 shop:s1 n>400`",
	"{source=~`json|logfmt`} | __search__=~`? shop:order`",
	"{source=~`json|logfmt`} | __search__=~`? msg:s1 placed`",
}

const (
	// shopWindow is the window of the lines that the dashboards read.
	shopWindow = 1
	// pastWindow is old enough for its names to be cached.
	pastWindow = 4
)

// drawShortcuts draws a history with enough regular lines for all shortcuts, and with few faults. Six seeds in a row
// have each of its three kinds on each schema.
func drawShortcuts(seed uint64) *History {
	r := rand.New(rand.NewPCG(seed, 8))
	h := &History{Seed: seed, Config: drawConfig(r, seed)}
	c := &h.Config
	c.takeOldShape(r)
	if seed%2 == 0 {
		c.Schema, c.Index = "", "tsdb"
	}
	for _, k := range cacheKeys {
		c.Caches[k.name] = "redis"
	}
	c.Members, c.Expiry, c.SkipIndexes, c.DiskMB = 3, Expiry{}, true, 256
	c.Start = c.Start.Truncate(day).Add(12 * time.Hour)
	c.BlockSize, c.ChunkSize, c.IdlePeriod, c.ChunkRetain = 4<<10, 4<<10, 30*time.Minute, 0
	c.ColumnsDisk, c.ShardBytes = "0B", "600MB"

	d := newDrawer(r, h)
	d.add(Op{Kind: opSettle})
	inTurn(seed, d.storedColumns, d.columnsOnDemand, d.largeBlocks)()
	d.tiedBlocks()
	h.Ops = d.ops
	return h
}

// tiedBlocks pushes batches that each fill a small block, and begin with the last timestamp of the one before.
func (d *drawer) tiedBlocks() {
	const count = "sum(count_over_time({source=`words`} [10m]))"
	d.add(Op{Kind: opSettle}, Op{Kind: opFlush, Members: d.all()})
	var b *Batch
	for minute := 1; minute <= 4; minute++ {
		b = d.batch(tenants[1], shopWindow)
		b.Content, b.Lines, b.Minute = contentWords, 10, minute
		b.Tied, b.Shuffled, b.Edges = true, false, false
		d.add(Op{Kind: opPush, Members: d.one(), Batch: b})
	}
	d.add(Op{Kind: opPush, Members: d.one(), Batch: b})
	d.askShop(d.one(), b.Tenant, count)
	d.add(Op{Kind: opFlush, Members: d.all()})
	d.askShop(d.one(), b.Tenant, count)
}

// storedColumns asks the dashboards of a store whose skip indexes have columns.
func (d *drawer) storedColumns() {
	d.fillShop()
	d.twins()
	d.add(Op{Kind: opFlush, Members: d.all()})
	d.askEach(d.one(), tenants[0], dashboard)
	// Bounds answer chunks that lie between two steps, and else such blocks.
	member := d.one()
	for _, step := range []time.Duration{time.Minute, 2 * time.Minute, 150 * time.Second, 10 * time.Minute} {
		for _, text := range boundsDashboard {
			q := &Query{Kind: kindRange, Tenant: tenants[0], Window: shopWindow, Text: text, Step: step}
			if strings.HasPrefix(text, "{") {
				q.Kind, q.Limit, q.Skip = kindLogs, allLines, step/10
			}
			d.add(Op{Kind: opAsk, Members: member, Query: q, N: 1, Fault: untilCached})
		}
	}
	// Once logfmt has given each line a shop, the columns of the second parser are unused.
	twoParsers := "sum by (shop) (count_over_time({source=`logfmt`} | logfmt | regexp `(?P<shop>o\\w+)` [20m]))"
	q := &Query{Kind: kindInstant, Tenant: tenants[0], Window: shopWindow, Text: twoParsers}
	d.add(Op{Kind: opAsk, Members: member, Query: q, N: 4})
	// No stored column has the verbs, so the lines are parsed. But the skip index shows which blocks have no error.
	withoutErrors := "sum by (shop, verb) (count_over_time({source=`json`} | json | __error__=`` " +
		"| regexp `(?P<verb>\\w+ed)` [20m]))"
	q = &Query{Kind: kindInstant, Tenant: tenants[0], Window: shopWindow, Text: withoutErrors}
	d.add(Op{Kind: opAsk, Members: member, Query: q, N: 2})
	d.askTimestamps(member)
	d.askOtherRoutes()
	d.askInPages(tenants[0], shopPages...)
	d.deleteFromShop()
	d.askTimestamps(member)
	d.askInPages(tenants[0], shopPages...)
	d.resentAfterUpgrade()
	d.askEach(member, tenants[0], plainPanels)
	// Rounded timestamps answer these bounds in the blocks that have no entry near them.
	shifted := "sum by (source) (count_over_time({app=~`.+`} [30s] offset 1ns))"
	q = &Query{Kind: kindRange, Tenant: tenants[0], Window: shopWindow, Text: shifted, Step: 30 * time.Second}
	d.add(Op{Kind: opAsk, Members: member, Query: q, N: 1})
	sliding := "quantile_over_time(0.9, {source=`logfmt`} | logfmt | unwrap n [5m]) by (source)"
	q = &Query{Kind: kindRange, Tenant: tenants[0], Window: shopWindow, Text: sliding, Step: time.Minute}
	d.add(Op{Kind: opAsk, Members: member, Query: q, N: 2})
}

// askTimestamps asks for the first and the last time of the shop's lines, which the bounds of blocks and chunks yield.
func (d *drawer) askTimestamps(member []int) {
	for _, text := range []string{
		"time() - max_over_time({app=~`.+`} | unwrap __timestamp__ [20m]) by (source)",
		"min by (app) (min_over_time({app=~`.+`} | unwrap __timestamp__ [20m]))",
	} {
		for _, kind := range []string{kindInstant, kindRange} {
			q := &Query{Kind: kind, Tenant: tenants[0], Window: shopWindow, Text: text, Step: 150 * time.Second}
			d.add(Op{Kind: opAsk, Members: member, Query: q, N: 2})
		}
	}
}

// columnsOnDemand asks the dashboard of a store that builds all columns on demand, and shards its queries.
func (d *drawer) columnsOnDemand() {
	d.cfg.ColumnsDisk, d.cfg.ShardBytes = "1GB", "4KB"
	d.fillShop()
	d.askEach(d.one(), tenants[0], dashboard)
	d.add(Op{Kind: opFlush, Members: d.all()})
	d.askEach(d.one(), tenants[0], dashboard)
	d.askOtherRoutes()
	d.divergedTwins()
	d.cronJobs()
}

// largeBlocks has enough bytes that members share queries, and for vocabularies and an ID table. In a directory a
// smaller bundle than in S3 is searched by that table.
func (d *drawer) largeBlocks() {
	const tenant = "tenant3" // Checks do not list its long lines.
	d.cfg.BlockSize, d.cfg.ChunkSize, d.cfg.Bucket, d.cfg.Caches["chunks"] = 64<<10, 128<<10, "shared", "local"
	d.addStoppedReader()
	for minute := 1; minute <= 2; minute++ {
		d.pushContent(tenant, contentWords, minute, "")
		d.pushContent(tenant, contentTraced, minute, "")
		d.pushContent(tenant, contentPods, minute, asOTLP)
		d.pushContent(tenant, contentIDs, minute, "")
	}
	ask := func() {
		for _, m := range d.all() {
			d.askEach([]int{m}, tenant, []string{
				"{source=`ids`} |= `" + knownID + "`",
				fmt.Sprintf("sum(count_over_time({source=`ids`} |= `%016x` [10m]))", d.Uint64()),
				"sum(count_over_time({source=`words`} |= `refused` [10m]))",
				"sum(count_over_time({source=`words`} |= `placed` |= `shipped` [10m]))",
				"sum(count_over_time({source=`words`} | __search__=~`? REFUSED OR shipped` [10m]))",
				"sum(count_over_time({source=`words`} | __search__=~`? -customer:*` [10m]))",
				"sum(bytes_over_time({source=`words`} [1m]))",
				"sum(count_over_time({source=`traced`} | trace=~`t1.*` [10m]))",
				"{source=`pods`} | pod=`absent`",
				"{source=`pods`} | pod=`pod-of-the-web-shop-3`",
			})
			// No results cache answers such an instant query.
			byPod := "sum by (pod) (count_over_time({source=`pods`} [20m]))"
			q := &Query{Kind: kindInstant, Tenant: tenant, Window: shopWindow, Text: byPod}
			d.add(Op{Kind: opAsk, Members: []int{m}, Query: q, N: 3})
			// Each line has another ID, and so is a series of its own.
			byID := "count(count_over_time({source=`ids`} | regexp `^.{20}(?P<id>.{16})` | logfmt [20m]))"
			q = &Query{Kind: kindInstant, Tenant: tenant, Window: shopWindow, Text: byID}
			d.add(Op{Kind: opAsk, Members: []int{m}, Query: q, N: 1})
		}
	}
	ask()
	d.askInPages(tenant, "{source=`words`}", "{source=~`words|pods`} != `zzz`")
	d.add(Op{Kind: opFlush, Members: d.all()}, Op{Kind: opSleep, Sleep: 2 * compactionInterval})
	ask()
	d.askMoved(tenant)
	d.divergedReplicas(tenant) // The reader, which holds no replica, does not run yet.
	d.askInShares(tenant)
}

// pushContent pushes a full batch into a minute of the shop's window.
func (d *drawer) pushContent(tenant, content string, minute int, variant string) *Batch {
	b := d.batch(tenant, shopWindow)
	*b = Batch{ID: b.ID, Tenant: tenant, Window: shopWindow, Lines: maxBatch, Minute: minute, Content: content}
	d.add(Op{Kind: opPush, Members: d.one(), Batch: b, Fault: variant})
	return b
}

// fillShop pushes a batch for each of some minutes. The first is from before an upgrade, and the last is repeated.
func (d *drawer) fillShop() {
	last := d.pushContent(tenants[0], contentShop, 1, asRelease070)
	for minute := 2; minute <= 7; minute++ {
		last = d.pushContent(tenants[0], contentShop, minute, "")
	}
	d.add(Op{Kind: opPush, Members: d.one(), Batch: last})
	d.pushContent(tenants[1], contentWide, 3, "")
	d.add(Op{Kind: opPush, Members: d.one(), Batch: d.batch(tenants[0], pastWindow)})
}

// askShop asks a log query or a metric query over the shop's window.
func (d *drawer) askShop(member []int, tenant, text string) {
	q := &Query{Kind: kindLogs, Tenant: tenant, Window: shopWindow, Text: text, Limit: allLines}
	if !strings.HasPrefix(text, "{") {
		q.Kind, q.Step = oneOf(d.Rand, kindRange, kindInstant), oneOf(d.Rand, 150*time.Second, 10*time.Minute)
	}
	if strings.Contains(text, "[1m]") {
		q.Kind, q.Step = kindRange, time.Minute
	}
	d.add(Op{Kind: opAsk, Members: member, Query: q, N: 1, Fault: untilCached})
}

func (d *drawer) askEach(member []int, tenant string, texts []string) {
	for _, text := range texts {
		d.askShop(member, tenant, text)
	}
}

// askOtherRoutes asks what the dashboard does not: rules, names, long windows, and too many columns at once.
func (d *drawer) askOtherRoutes() {
	member := d.one()
	d.add(Op{Kind: opAlert, Members: member})
	ask := func(q Query) { d.add(Op{Kind: opAsk, Members: member, Query: &q, N: 4}) }

	for _, kind := range []string{kindLabels, kindSeries, kindVolume, kindStats} {
		ask(Query{Kind: kind, Tenant: tenants[0], Window: pastWindow, Text: "{app=~`.+`}"})
	}
	for _, tenant := range tenants {
		const selector = "{source=~`logfmt|wide`}"
		ask(Query{Kind: kindCatalogue, Tenant: tenant, Window: shopWindow, Text: selector, Until: 10 * time.Minute})
		ask(Query{Kind: kindCatalogue, Tenant: tenant, Window: shopWindow, Text: selector, Until: 125 * time.Second})
	}
	ask(Query{Kind: kindInstant, Tenant: tenants[0], Window: shopWindow, Text: "sum(count_over_time({app=`b`} [4h]))"})

	var fields []string
	for i := range wideFields {
		fields = append(fields, fmt.Sprint("f", i))
	}
	text := "count(sum by (" + strings.Join(fields, ", ") + ") (count_over_time({source=`wide`} | logfmt [20m])))"
	for range 2 {
		ask(Query{Kind: kindInstant, Tenant: tenants[1], Window: shopWindow, Text: text})
	}
}

// deleteFromShop asks some queries while a delete request hides some blocks, and a part of others.
func (d *drawer) deleteFromShop() {
	member := d.one()
	q := &Query{Tenant: tenants[0], Window: shopWindow, Text: "{app=~`.+`}", Skip: time.Minute, Until: 4 * time.Minute}
	d.add(Op{Kind: opDelete, Members: member, Query: q})
	for _, text := range []string{dashboard[0], dashboard[1], oneOf(d.Rand, dashboard...)} {
		d.askShop(member, tenants[0], text)
	}
}
