package bundler

import (
	"maps"
	"slices"
	"sync"

	"logstore/pkg/compactor"
)

// leftCounts has the chunks that wait for a skip index, by table. It is safe for concurrent use.
type leftCounts struct {
	mu     sync.Mutex
	tables map[string]leftInTable
}

type leftInTable struct {
	chunks int
	// countedAt is the key of the note that the table had when it was counted, which depends on its index files and
	// bundles. It is empty if the table has to be counted again.
	countedAt string
}

// Left returns how many chunks of past days wait for a skip index, as far as passes have read their tables. It may be
// called concurrently with all methods.
func (s *Bundler) Left() compactor.SkipIndexesLeft {
	s.left.mu.Lock()
	defer s.left.mu.Unlock()
	left := compactor.SkipIndexesLeft{}
	for _, t := range s.left.tables {
		left.Missing += t.chunks
	}
	return left
}

func (l *leftCounts) of(table string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.tables[table].chunks
}

// waits reports whether a table has not changed since chunks were found in it that need a skip index.
func (l *leftCounts) waits(t *pastTable) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.tables[t.Name].countedAt == t.noteKey(t.hash)
}

// set replaces the count of a table.
func (l *leftCounts) set(t *pastTable, found int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if found == 0 {
		delete(l.tables, t.Name)
		return
	}
	if l.tables == nil {
		l.tables = map[string]leftInTable{}
	}
	l.tables[t.Name] = leftInTable{chunks: found, countedAt: t.noteKey(t.hash)}
}

// recount makes the next pass read a table again, even if no bundle is added to it.
func (l *leftCounts) recount(table string) {
	l.update(table, func(t *leftInTable) { t.countedAt = "" })
}

func (l *leftCounts) subtract(table string, chunks int) {
	l.update(table, func(t *leftInTable) { t.chunks = max(0, t.chunks-chunks) })
}

func (l *leftCounts) update(table string, change func(*leftInTable)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if t, ok := l.tables[table]; ok {
		change(&t)
		l.tables[table] = t
	}
}

// keepOnly forgets all other tables.
func (l *leftCounts) keepOnly(tables ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.tables, func(name string, _ leftInTable) bool { return !slices.Contains(tables, name) })
}
