package shipper

import (
	"strconv"
	"strings"
	"sync"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
)

// The version of a day changes with every upload and every compaction, although neither adds a line that queries have
// not found before. The lineage of a day outlasts these two changes. It ends when a listing shows any other new file,
// such as a file that was restored from a backup or written by logstore rebuild-index. No write counter knows the lines
// of such a file.

// lineages counts the lineages that have ended, by day.
type lineages struct {
	// first is random, so that no two processes have the same lineage.
	first uint64

	mu    sync.Mutex
	ended map[int64]uint64
}

func (l *lineages) end(day int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended[day]++
}

func (l *lineages) of(day int64) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.first + l.ended[day]
}

// Lineage identifies the lineage of a day in this process. While it stays the same, the day's index has gained only
// lines that were pushed to running members. Lineage lists nothing, so call Versions for the day first.
func (s *Shipper) Lineage(day int64) uint64 {
	return s.remote.lineages.of(day)
}

// continuesLineageLocked reports whether a file that the table's last listing lacked is an upload of a running member,
// or a compaction of files that this process has seen.
func (t *remoteTable) continuesLineageLocked(f schema.IndexFile) bool {
	// The compactor keeps its input for two resync intervals. After that, its output may have rows of unseen files.
	sawInput := t.c.now().Sub(t.listed) < 2*t.c.cfg.ResyncInterval
	justCompacted := sawInput && compactedAt(f).After(t.listed)
	return justCompacted || t.c.recent.wasAnnounced(t.key, f)
}

// compactedAt returns the time in the name of a file of the compactor. It returns 1970 for any other file.
func compactedAt(f schema.IndexFile) time.Time {
	if nanos, ok := tsdb.ParseCompactedName(f.Name); ok {
		return time.Unix(0, nanos)
	}
	var nanos int64
	if rest, ok := strings.CutPrefix(f.Name, "compactor-"); ok {
		digits, _, _ := strings.Cut(rest, ".")
		nanos, _ = strconv.ParseInt(digits, 10, 64) // It is 0 if another program has made the name.
	}
	return time.Unix(0, nanos)
}
