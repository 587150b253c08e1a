package compactor

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"logstore/pkg/objstore"
)

// The writer of marks that were not withdrawn may be frozen, so its chunks may arrive after their sweep. These marks
// are therefore kept for frozenDoubt, and swept again after pauses that grow with their age.
//
// Another pass has mostly published the same chunks meanwhile. Kept marks concern only the objects that were written
// since their last sweep. Otherwise they would remove published chunks if an index file were lost.

const (
	// newChunksSuffix follows the table in the key of the marks of new chunks.
	newChunksSuffix = "-new"
	// allMarksPrefix covers marksPrefix and keptPrefix, so that one listing finds both.
	allMarksPrefix = "__logstore__/compactor/marks"
	keptPrefix     = allMarksPrefix + "-kept/"
)

var (
	newMarksKey    = regexp.MustCompile(newChunksSuffix + `-[0-9]+\.gz$`)
	orphanMarksKey = regexp.MustCompile(`-` + orphansTable + `-[0-9]+\.gz$`)
	keptMarksKey   = regexp.MustCompile(`^` + keptPrefix + `([0-7][0-9a-f]{15}-){3}[0-9]+\.gz$`)
)

// marksName is what the key of an object of marks says. Times are in milliseconds.
type marksName struct {
	due int64
	// ofNewChunks is set if the marks were written before their chunks, and kept if they were swept before.
	ofNewChunks bool
	kept        bool
	// expired is set if retention has removed the chunks, so that they may come back (undo.go).
	expired bool
	// ofOrphans is set if the chunks were replaced or deleted while no table named them.
	ofOrphans bool
	// firstDue is when the marks were first due. They do not concern objects that were written before since.
	firstDue int64
	since    int64
}

// parseMarksKey parses the key of marks of any kind. ok is false for a foreign file.
func parseMarksKey(key string) (name marksName, ok bool) {
	if !keptMarksKey.MatchString(key) {
		due, ok := marksDue(key)
		return marksName{
			due:         due,
			firstDue:    due,
			ofNewChunks: ok && newMarksKey.MatchString(key),
			expired:     ok && expiredMarksKey.MatchString(key),
			ofOrphans:   ok && orphanMarksKey.MatchString(key),
		}, ok
	}
	name.ofNewChunks, name.kept = true, true
	fields := strings.Split(strings.TrimPrefix(key, keptPrefix), "-")
	for i, field := range []*int64{&name.due, &name.firstDue, &name.since} {
		*field, _ = strconv.ParseInt(fields[i], 16, 64) // The pattern admits only valid numbers.
	}
	return name, true
}

// keep stores swept marks of new chunks again for their next sweep, unless no late write is expected any more.
func (s *garbageCollector) keep(ctx context.Context, b objstore.Bucket, key string, marks []mark) error {
	name, _ := parseMarksKey(key)
	age, delay := s.began.Sub(time.UnixMilli(name.firstDue)), s.c.cfg.chunkDelay()
	if !name.ofNewChunks || age >= frozenDoubt {
		return nil
	}
	due, since := s.began.Add(max(age/4, delay)), s.began.Add(-delay)
	w := &marksWriter{
		bucket: b,
		prefix: fmt.Sprintf("%s%016x-%016x-%016x", keptPrefix, due.UnixMilli(), name.firstDue, since.UnixMilli()),
	}
	for _, m := range marks {
		if err := w.add(m.series, []byte(m.name.Key())); err != nil {
			return err
		}
	}
	return w.finish(ctx)
}
