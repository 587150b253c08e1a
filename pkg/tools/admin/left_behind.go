package admin

import (
	"fmt"
	"sort"
	"time"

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

// splitAt returns the chunks before a day, and the others.
func (l leftBehind) splitAt(day string) (before, others leftBehind) {
	n := sort.Search(len(l), func(i int) bool { return l[i].Day >= day })
	return l[:n], l[n:]
}

// firstKeptDay returns the oldest day whose index Loki's table manager keeps, or an empty string if it keeps all.
func (b *opened) firstKeptDay() string {
	if period := b.cfg.TableManagerRetention(); period > 0 {
		return time.Now().Add(-period).UTC().Format(time.DateOnly)
	}
	return ""
}

// leftBehind adds a line for each day of a migration's source, and what to do.
func (t *text) leftBehind(l leftBehind, isTrial bool, firstKeptDay string) {
	var own leftBehind
	for _, day := range l {
		where := "in " + day.Store + ", which no period uses"
		if day.Store == "" {
			where, own = "missing from the old index", append(own, day)
		}
		fmt.Fprintf(t, "not copied: %s of %s: %s %s, such as %s\n",
			day.Day, day.Tenant, plural(int64(day.Chunks), "chunk"), where, day.Example)
	}
	chunks, tooNew := l.count()
	t.count(int64(tooNew), "chunk", "too new to judge if the old store is running, because it uploads its index later")
	if isTrial {
		t.WriteString("The old store is running, so this is a trial: " +
			"stop it, and run this command again before you remove it.\n")
	}
	if chunks == 0 || (isTrial && chunks == tooNew) {
		return
	}
	t.WriteString("Keep the old store. Do what applies, and then run this command again with -write:\n")
	if l[0].Day < firstKeptDay {
		// logstore ignores that setting, so it excuses nothing by itself.
		fmt.Fprintf(t, "  - If Loki wrote the days before %[1]s, they have expired by table_manager.retention_period, "+
			"which removes only the index. To leave them behind, pass -from=%[1]s.\n", firstKeptDay)
	}
	if len(own) < len(l) {
		t.WriteString("  - If -config.file lacks the period of an object store, add it. If the chunks there are " +
			"another store's, " + withoutStore + ".\n")
	}
	if len(own) == 0 {
		return
	}
	if _, kept := own.splitAt(firstKeptDay); len(kept) > 0 {
		own = kept
	}
	fmt.Fprintf(t, "  - If the old store is running, stop it. For a trial, pass an earlier day with -to.\n"+
		"  - If it has crashed, start it and stop it cleanly, so that it uploads its index.\n"+
		"  - If -config.file has other periods or prefixes than the store had, correct it.\n"+
		"  - If Loki has just deleted lines, let it run until it has removed their chunks.\n"+
		"  - If another store writes to this bucket, the chunks may be its own: keep them, and rebuild nothing.\n"+
		"  - Otherwise run logstore rebuild-index -from=%s -to=%s -write with the old configuration.\n",
		own[0].Day, own[len(own)-1].Day)
}
