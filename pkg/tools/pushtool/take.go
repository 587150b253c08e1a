package pushtool

import (
	"fmt"
	"time"

	"logstore/pkg/tools/logfile"
)

// shippedLog is what a shipper knows about a log.
type shippedLog struct {
	*logConverter
	// shared is set if other logs may have the same stream.
	shared bool
	// accepted is set once the store has judged a parcel of the log.
	accepted bool
	// namesZones is set if no zone was assumed for the times.
	namesZones bool
	// redated is set once the user was told that the store refuses times of the log.
	redated bool
}

func (s *shipper) logOf(name string) *shippedLog {
	if log := s.logs[name]; log != nil {
		return log
	}

	log := &shippedLog{namesZones: name == logfile.JournalLog}
	labels := map[string]string{serviceLabel: name} // Each entry of the journal brings its own labels.
	if name != logfile.JournalLog {
		labels = s.labelsOf(name)
		log.shared = s.flags.sharesStream(s.paths, name)
	}
	log.logConverter = s.converter(name, labels)
	log.followed = true
	s.logs[name] = log
	return log
}

// maxWaiting is the size of the outbox up to which a log with several streams is read past a deferred stream.
const maxWaiting = 16 << 20

// take adds an entry to the batch, unless the batch is full or the entry must wait in its log.
func (s *shipper) take(e logfile.FollowedEntry) logfile.Verdict {
	log := s.logOf(e.Log)
	journal := e.Log == logfile.JournalLog
	if journal {
		log.labels, e.Metadata = s.journalLabels.split(e.Metadata)
	}
	e.Time = s.timeOf(log, &e)
	item, err := log.convert(e.Entry)
	if err != nil {
		s.tellProblem(fmt.Errorf("skipped %w", err))
		return logfile.Taken
	}

	batch := &s.outbox.batch
	_, waits := s.outbox.deferred[item.labels]
	if journal || log.exported {
		waits = waits && s.outbox.bytes >= maxWaiting
	} else if len(s.outbox.deferred) > 0 && !log.accepted {
		// The store may refuse each new stream. One entry finds that out, so that many such logs take little memory.
		waits = waits || batch.last[item.labels] != nil
	}
	switch {
	case waits:
		return logfile.Later
	case !s.flags.hasRoom(batch.lines, batch.bytes, item.entry.Size()):
		return logfile.Full
	}

	at := item.entry.Timestamp
	if s.leeway != anyTime && s.leeway.needsRedating(int64(time.Until(time.Unix(0, at))), e.Live) {
		s.tellRedating(log, at)
		item.entry.Timestamp = s.times.now()
	}
	items := []pushItem{item}
	if item.isTooLong {
		items = s.inParts(item)
	}
	for i := range items {
		s.outbox.add(&items[i], e.Log, e.Live)
	}
	return logfile.Taken
}

// sameMoment is how far the time of the line before may be from the time of reading, and still stand for it. That time
// keeps the order of the lines, and is the same at each reading.
const sameMoment = 3 * time.Second

// timeOf returns the timestamp for an entry, or 0 for the time of reading.
func (s *shipper) timeOf(log *shippedLog, e *logfile.FollowedEntry) int64 {
	switch {
	case e.Time == 0:
		return 0
	case e.Detached && time.Since(time.Unix(0, e.Time)).Abs() > sameMoment:
		log.tellOnce("new lines without a time get the current time")
		return 0
	case log.shared:
		return s.lanes.place(e)
	}
	return e.Time + e.Tie
}
