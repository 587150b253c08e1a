//go:build linux

package model

import (
	"context"
	"log/slog"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/pkg/config"
	"logstore/pkg/config/bucketset"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/home"
)

// What happens to the store of an earlier period, once that store has only past days and is no home of any state.
const (
	opEmpty     = "empty"     // an operator or a lifecycle rule removes objects, key by key
	opNeighbour = "neighbour" // another cluster that names the store starts, and makes state of its own
)

// What opEmpty removes.
const (
	emptiesState = "state"
	emptiesLogs  = "logs"
	emptiesAll   = "everything"
)

// neighbourStays is the variant of opNeighbour in which the other cluster has no later period. So the old store is the
// home of its state.
const neighbourStays = "stays"

// neighbourVersion is the version of all items of the other cluster.
const neighbourVersion = 1000

// emptiedPrefixes has the beginnings of the keys that each variant of opEmpty removes.
var emptiedPrefixes = map[string][]string{
	emptiesState: {
		"rules/", "ruler-state/", "index/delete_requests/", "__logstore__/deletes/", "__logstore__/saved-queries/",
		"__logstore__/compactor/retention", "__logstore__/state/",
	},
	emptiesLogs: {"tenant", "index/index_", "logstore/"},
	emptiesAll:  {""},
}

// oldStore returns the store that the cluster has left behind. It returns false if there is none, or if a member may
// still run with other periods.
func (w *world) oldStore() (store string, ok bool) {
	periods := w.cfg.periods()
	if len(periods) != 2 || !w.isRolledOut() {
		return "", false
	}
	current := periods[1]
	return periods[0].Store, current.TakesDeletes && current.TakesRules && current.From.Before(w.cfg.Start.Add(-day))
}

// volume is a bucket or a directory as an operator sees it, without latency and faults.
type volume struct {
	objstore.Bucket
	store string
	name  string
}

// volumesOf returns the bucket of a store, or its directories of logs and of rules.
func (w *world) volumesOf(store string) []volume {
	if store == storeS3 {
		return []volume{{Bucket: w.s3[w.bucketName], store: store, name: w.bucketName}}
	}
	var volumes []volume
	for _, name := range []string{w.bucketName, w.bucketName + rulesSuffix} {
		b, err := w.openBucket(config.ObjectStore{Kind: config.KindFilesystem, Directory: filepath.Join(w.dir, name)})
		w.must(err)
		volumes = append(volumes, volume{Bucket: b, store: store, name: name})
	}
	return volumes
}

// keysAtRest returns the keys of a volume that begin with any of some prefixes, in the order of a listing.
func (w *world) keysAtRest(v volume, prefixes ...string) (keys []string) {
	w.must(v.List(context.Background(), "", func(o objstore.ObjectInfo) error {
		if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(o.Key, prefix) }) {
			keys = append(keys, o.Key)
		}
		return nil
	}))
	return keys
}

// removeKeys lists the objects with some prefixes, and then removes one after the other in the course of some time.
func (w *world) removeKeys(v volume, within time.Duration, prefixes ...string) {
	var keys []string
	w.atRest(func() { keys = w.keysAtRest(v, prefixes...) })
	for _, key := range keys {
		w.trace("an operator removes %s in %s %s", key, v.store, v.name)
		w.must(v.Delete(context.Background(), key))
		time.Sleep(within / time.Duration(len(keys)))
	}
}

// emptyOldStore is no fault: the cluster stays calm, and only the days of the old store are given up.
func (w *world) emptyOldStore(op Op) {
	store, ok := w.oldStore()
	if !ok {
		return
	}
	w.count("old stores emptied")
	if op.Fault != emptiesState {
		// A chunk that crosses midnight is in the store of its first day.
		w.cfg.keptFrom = w.cfg.LaterPeriods[0].From.Add(day)
		for _, l := range w.oracle.all {
			if l.Timestamp < w.cfg.keptFrom.UnixNano() {
				l.presence = optional
			}
		}
	}
	for _, v := range w.volumesOf(store) {
		w.removeKeys(v, op.Sleep, emptiedPrefixes[op.Fault]...)
	}
}

// isGivenUp reports whether a window reaches into days whose logs an operator has removed. They have no promise.
func (c *Config) isGivenUp(window int) bool {
	from, _ := c.window(window)
	return !from.After(c.keptFrom)
}

// concernsGivenUp reports whether a request of a client is for such a window.
func (c *Config) concernsGivenUp(op Op) bool {
	return (op.Query != nil && c.isGivenUp(op.Query.Window)) || (op.Batch != nil && c.isGivenUp(op.Batch.Window))
}

// settleState does what logstore settle-state does. A new cluster needs that for the old copy that another has left.
func (w *world) settleState(cfg *config.Config) {
	buckets, err := bucketset.New(cfg, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	w.must(err)
	buckets.Open, buckets.Scratch = w.openBucket, w.dir
	state, err := buckets.State()
	w.must(err)
	for _, h := range state.Homes() {
		_, err := h.Settle(context.Background(), home.Choice{From: []string{h.Name()}}, true)
		w.must(err)
	}
}

// startNeighbour starts a single store with a copy of the configuration, as for staging. It shares only the old store.
// Its items have the names of the cluster's items, and it deletes all lines of the days that are not in that store.
func (w *world) startNeighbour(op Op) {
	store, ok := w.oldStore()
	if !ok || w.neighbour != nil {
		return
	}
	const index = 100
	d, err := newDisk(w.dir, w.cfg.DiskMB<<20)
	w.must(err)
	m := &member{index: index, ip: addressOf(index), disk: d}
	w.neighbour = m

	cfg := *w.cfg
	cfg.Expiry, cfg.CancelPeriod = *op.Expiry, 0
	cfg.Caches = nil // It does not share Redis.
	if op.Fault == neighbourStays {
		cfg.LaterPeriods = nil
	}
	keys := cfg.keys(d.dir, filepath.Join(w.dir, neighbourBucket))
	cfg.addStore(keys, store, filepath.Join(w.dir, w.bucketName))
	keys["memberlist.cluster_label"] = neighbourBucket
	keys["ingester.lifecycler.id"] = m.String()
	keys["common.instance_addr"] = m.ip.String()
	text, err := nested(keys)
	w.must(err)
	loaded := w.load(m, text)
	w.settleState(loaded.Config)
	w.launch(m, loaded, &term{})
	w.awaitReady(m, time.Now().Add(2*time.Minute))

	params := url.Values{
		"query": {"{app=~`.+`}"},
		"start": {strconv.FormatInt(w.cfg.LaterPeriods[0].From.Add(day).Unix(), 10)},
	}
	answers := []response{w.send(m, tenants[0], http.MethodPost, deletePath, params, nil)}
	for _, item := range items {
		answers = append(answers, w.sendItem(m, item, neighbourVersion))
	}
	time.Sleep(op.Sleep)
	answers = append(answers, w.sendItem(m, items[0], absent), w.sendItem(m, items[len(items)-1], absent))
	for _, r := range answers {
		if r.status != http.StatusAccepted && r.status != http.StatusNoContent {
			w.fail(refused, "the other cluster refuses a change of its state: %s", r)
		}
	}
	w.count("other clusters started")
}
