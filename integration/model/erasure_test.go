//go:build linux

package model

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
)

const retentionLabel = "retention"

// labelRules are the ingest rules of Config.Labelling, in their order. Terms on levels are never undecided, so these
// rules select what their queries do.
var labelRules = []struct{ match, retention string }{
	{"{app=~`.+`} | __search__=~`? level>=error`", "long"},
	{"{app=~`.+`} | __search__=~`? level<=debug OR 7`", "short"},
}

// labelledPeriods are the retention periods by the value of the label.
var labelledPeriods = map[string]time.Duration{"long": 365 * day, "short": 2 * day}

func (w *world) writeLabelRules() {
	var rules []any
	for _, r := range labelRules {
		set := map[string]string{retentionLabel: r.retention}
		rules = append(rules, map[string]any{"name": r.retention, "match": r.match, "action": "label", "labels": set})
	}
	text, err := nested(map[string]any{"rules": rules})
	w.must(err)
	w.cfg.labelRulesPath = filepath.Join(w.dir, "ingest-rules.yaml")
	w.must(os.WriteFile(w.cfg.labelRulesPath, text, 0o600))
}

// sentStream returns the labels with which a client pushes a line.
func (l *line) sentStream() labels.Labels {
	return labels.NewBuilder(l.Stream).Del(retentionLabel).Labels()
}

// asStored returns an entry with the label that the ingest rules give to it.
func (o *oracle) asStored(e refeval.Entry) refeval.Entry {
	if !o.cfg.Labelling {
		return e
	}
	e.Stream = (&line{Entry: e}).sentStream() // A twin is a copy of a stored entry.
	for _, r := range labelRules {
		query, _ := syntax.ParseLog(r.match)
		_, kept := refeval.Run(query.Stages, &e)
		if kept && len(refeval.Select([]refeval.Entry{e}, query.Matchers)) > 0 {
			e.Stream = labels.NewBuilder(e.Stream).Set(retentionLabel, r.retention).Labels()
			break
		}
	}
	return e
}

// erasingSearches are for the words and fields of the generator's lines and of the shop's.
var erasingSearches = []string{
	"level:error", "level<=debug", "-level>=error trace:t1", "status:5xx OR refused", "shop:s1 OR t1", "n>3 -env:prod",
}

// drawErasure draws a history of faults in which ingest rules give lines their retention by level, and delete requests
// have searches.
func drawErasure(seed uint64) *History {
	r := rand.New(rand.NewPCG(seed, 11))
	h := &History{Seed: seed, Config: drawConfig(r, seed)}
	c := &h.Config
	c.Members, c.Labelling = min(c.Members, 3), true
	c.Expiry = Expiry{Retention: 4 * day}

	d := newDrawer(r, h)
	d.deletes, d.windows = true, []int{1, 2, 4, 5}
	for _, window := range d.windows {
		b := d.batch(tenants[0], window)
		b.Lines = maxBatch
		d.add(Op{Kind: opPush, Members: d.one(), Batch: b})
	}
	for range 2 {
		d.work(4)
		d.deleteCached()
		oneOf(r, d.faults...)()
	}
	d.add(Op{Kind: opSettle}, Op{Kind: opFlush, Members: d.all()})
	d.add(Op{Kind: opSleep, Sleep: 5 * time.Minute}, Op{Kind: opCheck})

	// A line that is pushed again with another level would rightly get another label.
	h.Ops = slices.Clone(d.ops)
	for i := range h.Ops {
		if h.Ops[i].Fault == asRelease070 {
			h.Ops[i].Fault = ""
		}
	}
	addTargets(h)
	return h
}

// asSearch makes a delete request one of a search, in all streams or in those of a selector.
func (d *drawer) asSearch(q *Query) {
	terms, selector := oneOf(d.Rand, erasingSearches...), oneOf(d.Rand, "", "", "{app=`a`}")
	q.Search = selector + " " + terms
	if selector == "" {
		selector = "{" + syntax.AllStreams().String() + "}"
	}
	q.Text = selector + " | __search__=~`? " + terms + "`"
}
