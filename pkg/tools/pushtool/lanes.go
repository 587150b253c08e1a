package pushtool

import (
	"github.com/cespare/xxhash/v2"

	"logstore/pkg/tools/logfile"
)

// lanes keeps equal lines of different logs in one stream apart, whatever the order in which the logs are read.
//
// Each log has a lane: its times are moved by an amount that depends on its path alone, and that is less than half of
// their precision. Two lanes seldom meet. For that case the recent entries are remembered, and an entry that equals
// another one takes the next free nanosecond. The resulting set of entries does not depend on their order either.
type lanes struct {
	// recent and older map the hash of a placed entry to the hash of its log and its first choice of a timestamp.
	recent map[uint64]uint64
	older  map[uint64]uint64
}

// lanesRemembered bounds the memory of lanes to about 5 MB.
const lanesRemembered = 1 << 16

// sharesStream reports whether other logs may have the stream of a file, given the absolute paths of the command.
func (p *pushFlags) sharesStream(paths []string, file string) bool {
	return len(p.labels) > 0 && (len(paths) != 1 || paths[0] != file)
}

// place returns the timestamp for an entry with a time.
func (l *lanes) place(e *logfile.FollowedEntry) int64 {
	log := xxhash.Sum64String(e.Log)
	at := e.Time + e.Tie
	switch {
	case e.First%1e6 == 0:
		at += int64(log % 500_000)
	case e.First%1e3 == 0:
		at += int64(log % 500)
	}

	if l.recent == nil || len(l.recent) >= lanesRemembered {
		l.older = l.recent
		l.recent = make(map[uint64]uint64, len(l.older))
	}
	line := xxhash.Sum64(e.Text)
	for self := log + uint64(at); ; at++ {
		key := line + uint64(at)
		owner, taken := l.recent[key]
		if !taken {
			owner, taken = l.older[key]
		}
		if !taken || owner == self {
			l.recent[key] = self
			return at
		}
	}
}
