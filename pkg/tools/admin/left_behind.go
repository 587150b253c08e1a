package admin

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"syscall"
	"time"

	"github.com/prometheus/prometheus/tsdb/fileutil"

	"logstore/pkg/ingester"
	"logstore/pkg/model"
	"logstore/pkg/store/fsck"
)

// leftBehind has the chunks of a store that a migration or a backup lacks, because the store's index lacks them.
type leftBehind []fsck.LeftBehind

// count returns the number of chunks, and how many of them are too new to judge.
func (l leftBehind) count() (chunks, tooNew int) {
	for _, day := range l {
		chunks += day.Chunks
		tooNew += day.TooNew
	}
	return chunks, tooNew
}

// String says how many chunks there are, and of which days.
func (l leftBehind) String() string {
	if len(l) == 0 {
		return "no chunk that the store's index lacks"
	}
	chunks, _ := l.count()
	days := l[0].Day
	if last := l[len(l)-1].Day; last != days {
		days += " to " + last
	}
	return fmt.Sprintf("%s of %s that the store's index lacks", plural(int64(chunks), "chunk"), days)
}

// leftBehind adds a line for each day of a migration's source, and what to do.
func (t *text) leftBehind(l leftBehind, isTrial bool) {
	for _, day := range l {
		fmt.Fprintf(t, "not copied: %s of %s: %s missing from the old index, such as %s\n",
			day.Day, day.Tenant, plural(int64(day.Chunks), "chunk"), day.Example)
	}
	chunks, tooNew := l.count()
	t.count(int64(tooNew), "chunk", "too new to judge if the old store is running, because it uploads its index later")
	if isTrial {
		t.WriteString("A store is running in the old store's directory. If it is the old one, this is a trial: " +
			"stop it, and run this command again before you remove it.\n")
	}
	if chunks == 0 || (isTrial && chunks == tooNew) {
		return
	}
	fmt.Fprintf(t, "Keep the old store. Do what applies, and then run this command again with -write:\n"+
		"  - If the old store is running, stop it. For a trial, pass an earlier day with -to.\n"+
		"  - If it has crashed, start it and stop it cleanly, so that it uploads its index.\n"+
		"  - If -config.file has other periods or prefixes than the store had, correct it.\n"+
		"  - If Loki has just deleted lines, let it run until it has removed their chunks.\n"+
		"  - If another store writes to this bucket, the chunks may be its own: keep them, and rebuild nothing.\n"+
		"  - Otherwise run logstore rebuild-index -from=%s -to=%s -write with the old configuration.\n",
		l[0].Day, l[len(l)-1].Day)
}

// runsSince returns when a store on this machine took the lock of the configuration's write-ahead log, or zero if none
// holds it. The lock is the file "lock", or a file in the directory of that name.
func (b *opened) runsSince() (since time.Time) {
	lock := filepath.Join(b.cfg.Ingester.WAL.Dir, "lock")
	_ = filepath.WalkDir(lock, func(path string, entry fs.DirEntry, err error) error { // In doubt, no store runs.
		if err != nil || entry.IsDir() {
			return err
		}
		held, _, err := fileutil.Flock(path)
		if err == nil {
			return held.Release()
		}
		if info, statErr := entry.Info(); statErr == nil && errors.Is(err, syscall.EWOULDBLOCK) {
			since = info.ModTime()
		}
		return err
	})
	return since
}

// unflushedWAL describes the write-ahead log at the configured path, if it has lines of the days that the bucket may
// lack. Otherwise it returns an empty string.
func (b *opened) unflushedWAL(ctx context.Context) string {
	dir := b.cfg.Ingester.WAL.Dir
	found, err := ingester.HasUnflushed(ctx, dir, func(from, through int64) bool {
		return b.days.Touch(model.ChunkRef{From: from, Through: through})
	})
	if found {
		return fmt.Sprintf("the write-ahead log in %s has unflushed lines: keep it, or let the store flush them "+
			"(POST /flush?wait=true) and run this command again", dir)
	}
	if loki := fsck.FindLokiWAL(dir); err == nil && loki != nil {
		err = loki.Check(ctx, *b.Bucket)
	}
	if err != nil {
		return err.Error()
	}
	return ""
}
