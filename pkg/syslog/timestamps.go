package syslog

import (
	"hash/maphash"
	"time"

	"logstore/pkg/format/logline"
)

const (
	// maxAhead is how far the clock of a sender may be ahead. Queries end at the present, and would miss the message.
	maxAhead = time.Minute
	// maxDelay is how long a message may have waited in the queue of its sender. An older time is a wrong clock.
	maxDelay = 7 * 24 * time.Hour
	// maxLocalDelay is maxDelay for a time without a zone. It is less than the half hour between neighbouring zones,
	// because a delay cannot be told from another zone.
	maxLocalDelay = 25 * time.Minute
	// tiesPerGeneration is the number of timestamps that tieBreaker remembers at least.
	tiesPerGeneration = 1 << 16
)

// window is the range of times that a message may claim.
type window struct {
	oldest time.Time
	newest time.Time
}

// plausibleTime returns the time of a stamp if it lies in the window. A stamp without a zone is read in the zone of the
// arrival. A stamp without a year gets the year that puts it into the window, so that New Year's Eve is no exception.
func plausibleTime(stamp *logline.Stamp, arrival time.Time, w window) (time.Time, bool) {
	if stamp.Month == 0 {
		return time.Time{}, false
	}
	zone, offset := time.UTC, time.Duration(stamp.Offset)*time.Second
	if !stamp.Zoned {
		zone, offset = arrival.Location(), 0
		w.oldest = later(w.oldest, arrival.Add(-maxLocalDelay))
	}
	years := []int{stamp.Year}
	if stamp.Year == 0 {
		years = []int{arrival.Year(), arrival.Year() - 1, arrival.Year() + 1}
	}
	month := time.Month(stamp.Month)
	for _, year := range years {
		t := time.Date(year, month, stamp.Day, stamp.Hour, stamp.Minute, stamp.Second, stamp.Nanos, zone)
		if t = t.Add(-offset); !t.Before(w.oldest) && !t.After(w.newest) {
			return t, true
		}
	}
	return time.Time{}, false
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// tieBreaker makes the timestamps of a host unique. Most senders write whole seconds. The store would keep only one of
// the identical messages of a second, and would not know the order of the others.
type tieBreaker struct {
	seed maphash.Seed
	// recent and older are two generations of counts. When recent is full, it becomes older.
	recent map[tie]int64
	older  map[tie]int64
}

type tie struct {
	host  uint64
	nanos int64
}

func newTieBreaker() *tieBreaker {
	return &tieBreaker{seed: maphash.MakeSeed(), recent: map[tie]int64{}, older: map[tie]int64{}}
}

// unique adds a nanosecond to a timestamp for each earlier message of the host with the same timestamp.
func (b *tieBreaker) unique(host string, nanos int64) int64 {
	key := tie{host: maphash.String(b.seed, host), nanos: nanos}
	earlier := max(b.recent[key], b.older[key])
	if len(b.recent) >= tiesPerGeneration {
		clear(b.older)
		b.recent, b.older = b.older, b.recent
	}
	b.recent[key] = earlier + 1
	return nanos + earlier
}
