//go:build linux

package model

import (
	"encoding/json"
	"maps"
	"time"
)

// recall adds a restart between two equal queries to the histories of clusters that cache results and remove no lines.
func (d *drawer) recall() {
	removes := d.deletes || d.cfg.Retention+d.cfg.RetentionOfA > 0 || d.cfg.MaxBytes != ""
	if d.cfg.Members == 1 || d.cfg.Caches["results"] == "" || removes {
		return
	}
	q := &Query{Kind: kindRange, Tenant: tenants[0], Window: d.windows[len(d.windows)-1], Step: time.Minute}
	q.Text = "sum by (app) (count_over_time({app=~`.+`} != `recalled` [1m]))"
	d.add(Op{Kind: opRecall, Members: d.all()[:2], Query: q, Fault: oneOf(d.Rand, opKill, opStop)})
}

// recall asks a member the same query before and after the restart of another one. If all lines were in the bucket, and
// no index file was written meanwhile, the second answer must come from the cache.
func (w *world) recall(op Op) {
	w.settle()
	m, q := w.members[op.Members[0]], op.Query
	hits := func() int {
		_, path, values := w.params(q)
		r, _ := w.read(m, q.Tenant, path, values)
		var body struct {
			Data struct {
				Stats struct {
					Cache struct{ Result struct{ EntriesFound int } }
				}
			}
		}
		w.must(json.Unmarshal(r.body, &body))
		return body.Data.Stats.Cache.Result.EntriesFound
	}
	w.flush(w.indexes()[:w.cfg.Members])
	time.Sleep(2 * compactionInterval)
	files := w.bucket.indexWrites()
	time.Sleep(2 * resyncInterval)
	hits()
	time.Sleep(time.Second)
	before := hits()
	w.atRest(func() { w.injectAtRest(Op{Kind: op.Fault, Members: op.Members[1:]}) })
	w.settle()
	after := hits()
	w.ask(m, q, 1)
	if before == 0 || len(w.oracle.deletes) > 0 || !w.flushed || !maps.Equal(files, w.bucket.indexWrites()) {
		return
	}
	if after < before {
		w.fail(forgotten, "%s had %d splits of %s in its cache, and has %d", m, before, q.Text, after)
	}
	w.count("results recalled")
}

// indexWrites returns when each index file was written.
func (s *bucketServer) indexWrites() map[objectID]time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	files := maps.Clone(s.written)
	maps.DeleteFunc(files, func(o objectID, _ time.Time) bool { return objectClass(o.key) != "index" })
	return files
}
