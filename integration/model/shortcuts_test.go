//go:build linux

package model

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"

	"logstore/internal/shortcut"
	"logstore/pkg/config/componentconfig"
	"logstore/pkg/querier"
)

// shortcutCounts has how often each shortcut has answered in one history. No list of shortcuts is kept here. They come
// from three places, each of which also names those that were never taken:
//
//   - package shortcut, which has all accesses and reasons of the planner, and what other packages declare;
//   - the kinds of blocks in the explanation of a query;
//   - the caches that a member builds.
type shortcutCounts struct {
	mu     sync.Mutex
	counts map[string]int
}

func (c *shortcutCounts) add(name string, n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counts == nil {
		c.counts = map[string]int{}
	}
	c.counts[name] += n
}

// countBlocks counts each field of the explanation's blocks under its name in the API.
func (w *world) countBlocks(blocks querier.ExplainedBlock) {
	text, err := json.Marshal(blocks)
	w.must(err)
	var byKind map[string]int
	w.must(json.Unmarshal(text, &byKind))
	for kind, n := range byKind {
		w.shortcuts.add("explained as "+kind, n)
	}
}

// countHits counts the values that a cache has returned.
func (w *world) countHits(cache string, n int) {
	// This cache answers no query, and a cluster with replicas only writes to it.
	if cache != componentconfig.CacheWritten {
		w.shortcuts.add("cache: "+cache, n)
	}
}

// reportShortcuts puts the counts into the result, unless the history had lines in both schemas.
func (w *world) reportShortcuts() {
	periods := w.cfg.periods()
	if first, last := periods[0].schema(), periods[len(periods)-1].schema(); first == last {
		w.shortcuts.mu.Lock()
		defer w.shortcuts.mu.Unlock()
		w.result.Schema, w.result.Shortcuts = first, shortcut.Counts()
		maps.Copy(w.result.Shortcuts, w.shortcuts.counts)
	}
}

// shortcutTable adds up the shortcuts of histories by their schemas. It is safe for concurrent use.
type shortcutTable struct {
	mu        sync.Mutex
	histories int
	rows      map[string]map[string]int
}

func (s *shortcutTable) add(result Result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.histories++
	for name, n := range result.Shortcuts {
		if s.rows[name] == nil {
			s.rows[name] = map[string]int{}
		}
		s.rows[name][result.Schema] += n
	}
}

// untaken returns the shortcuts that were never taken on some schema.
func (s *shortcutTable) untaken() (names []string) {
	for _, name := range slices.Sorted(maps.Keys(s.rows)) {
		for _, schema := range []string{schemaV11, schemaV13} {
			if s.rows[name][schema] == 0 {
				names = append(names, name+" on "+schema)
			}
		}
	}
	return names
}

// check prints the table. If at least so many histories have run, they must have taken each shortcut on each schema.
func (s *shortcutTable) check(t *testing.T, histories int) {
	var table strings.Builder
	fmt.Fprintf(&table, "%8s %8s shortcut, in %d histories", schemaV11, schemaV13, s.histories)
	for _, name := range slices.Sorted(maps.Keys(s.rows)) {
		fmt.Fprintf(&table, "\n%8d %8d %s", s.rows[name][schemaV11], s.rows[name][schemaV13], name)
	}
	t.Log("\n" + table.String())
	if s.histories >= histories {
		assert.Empty(t, s.untaken(), "no history takes these shortcuts: add a query to draw_shortcuts_test.go")
	}
}

func TestShortcutMustBeTakenOnBothSchemas(t *testing.T) {
	table := &shortcutTable{rows: map[string]map[string]int{}}
	table.add(Result{Schema: schemaV11, Shortcuts: map[string]int{"both": 1, "old": 2, "never": 0}})
	table.add(Result{Schema: schemaV13, Shortcuts: map[string]int{"both": 3, "never": 0}})
	assert.Equal(t, []string{"never on v11", "never on v13", "old on v13"}, table.untaken())
}
