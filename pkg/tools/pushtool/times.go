package pushtool

import (
	"cmp"
	"time"
)

// pushTimes gives the entries of a push different timestamps, since the store keeps only one of equal lines with equal
// timestamps in a stream. The n-th entry with a timestamp is moved by n-1 nanoseconds, which also keeps their order.
// Repeated pushes of the same files get the same timestamps. The zero value is ready.
type pushTimes struct {
	// last is the newest time of reading that was assigned.
	last    int64
	streams map[string]*streamTimes
	// remembered counts the timestamps of all streams.
	remembered int
}

// maxRemembered bounds the memory of pushTimes to about 40 MB.
const maxRemembered = 1 << 20

// streamTimes are the timestamps of a stream. Those that were forgotten to bound the memory lie in the range forgotten,
// and were moved by less than floor. A timestamp in that range starts at floor, so that it cannot meet one of them.
type streamTimes struct {
	// next has the offset of the next entry with each timestamp.
	next      map[int64]int64
	forgotten timeSpan
	floor     int64
	// used covers all timestamps of the stream, the forgotten ones too.
	used usedTimes
}

// usedTimes says that the timestamps from First to Last were moved by less than Floor.
type usedTimes struct {
	First int64 `json:"first"`
	Last  int64 `json:"last"`
	Floor int64 `json:"floor"`
}

// now returns the time of reading, which increases with each call.
func (t *pushTimes) now() int64 {
	t.last = max(t.last+1, time.Now().UnixNano())
	return t.last
}

// unique returns the timestamp for an entry of a stream that has the time at.
func (t *pushTimes) unique(labels string, at int64) int64 {
	if t.remembered >= maxRemembered {
		t.forget()
	}
	s := t.streams[labels]
	if s == nil {
		if t.streams == nil {
			t.streams = map[string]*streamTimes{}
		}
		s = &streamTimes{next: map[int64]int64{}}
		t.streams[labels] = s
	}
	offset, known := s.next[at]
	if !known {
		t.remembered++
		if at >= s.forgotten.first && at <= s.forgotten.last {
			offset = s.floor
		}
	}
	s.next[at] = offset + 1
	s.used.First, s.used.Last = min(cmp.Or(s.used.First, at), at), max(s.used.Last, at)
	s.used.Floor = max(s.used.Floor, offset+1)
	return at + offset
}

func (t *pushTimes) forget() {
	for labels, s := range t.streams {
		t.streams[labels] = s.used.forgotten()
	}
	t.remembered = 0
}

func (u usedTimes) forgotten() *streamTimes {
	return &streamTimes{next: map[int64]int64{}, forgotten: timeSpan{u.First, u.Last}, floor: u.Floor, used: u}
}
