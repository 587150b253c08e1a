package pushtool

import (
	"math"
	"slices"
	"time"

	"logstore/pkg/push/wire"
	"logstore/pkg/tools/client"
)

// The store alone knows which times it takes. So an entry keeps its time until the store has refused that time. Then
// it gets the time of reading and is sent again, and so does each later entry that is as far from the present.

// anyTime is the span of a store that has refused no time.
var anyTime = timeSpan{first: math.MinInt64, last: math.MaxInt64}

func (s *timeSpan) has(at int64) bool { return s.first <= at && at <= s.last }

// needsRedating reports whether an entry outside the span is to get the time of reading. No line comes from the
// future, but an old line that was not written live is just old.
func (s *timeSpan) needsRedating(at int64, live bool) bool {
	return at > s.last || live && at < s.first
}

// acceptedTimes returns the span outside which the store has refused the times of a request.
func acceptedTimes(request []wire.PushStream, refused *client.StatusError) timeSpan {
	span := anyTime
	if oldest, ok := refused.OldestAccepted(); ok {
		span.first = oldest.Add(time.Second).UnixNano()
	}

	lines, example := refused.TooNew()
	if lines == 0 {
		return span
	}
	var times []int64
	for _, stream := range request {
		for i := range stream.Entries {
			times = append(times, stream.Entries[i].Timestamp)
		}
	}
	slices.Sort(times)
	span.last = min(times[max(0, len(times)-lines)], example.Add(time.Second).UnixNano()) - 1
	return span
}

// redate gives the time of reading to the entries that need it, and reports whether there were any.
func (s *shipper) redate(parcels []*parcel, accepted timeSpan) (changed bool) {
	now := time.Now().UnixNano()
	if accepted.first != anyTime.first {
		s.leeway.first = accepted.first - now
	}
	if accepted.last != anyTime.last {
		s.leeway.last = accepted.last - now
	}

	for _, p := range parcels {
		// The last line of a file says most about its zone.
		last, found := int64(0), false
		for i := range p.Entries {
			if e := &p.Entries[i]; accepted.needsRedating(e.Timestamp, p.live) {
				last, found = e.Timestamp, true
				e.Timestamp = s.times.now()
			}
		}
		if found {
			s.tellRedating(s.logOf(p.log), last)
			s.outbox.renumber(p)
			changed = true
		}
	}
	return changed
}

// tellRedating says once for each log that its lines get the time of reading, because of a line with a time.
func (s *shipper) tellRedating(log *shippedLog, at int64) {
	if log.redated {
		return
	}
	log.redated = true

	written := time.Unix(0, at).In(s.flags.location)
	advice := "check the clock and time zone of the program that wrote them"
	if zone := likelyZone(written); zone != "" && !log.namesZones {
		advice = "their zone is probably " + zone + " (use -timezone)"
	} else if written.Before(time.Now()) {
		advice += ", or reject_old_samples in the store"
	}
	s.io.Notef("%s: the store refuses times such as %s, so these lines get the current time; %s",
		log.name, written.Format(time.RFC3339), advice)
}

// likelyZone returns the zone in which the clock shows now what it shows in a time, or "" if there is no such zone.
func likelyZone(written time.Time) string {
	_, assumed := written.Zone()
	ahead := time.Until(written)
	offset := (ahead + time.Duration(assumed)*time.Second).Round(15 * time.Minute)
	if ahead.Abs() < 25*time.Minute || offset < -12*time.Hour || offset > 14*time.Hour {
		return ""
	}
	return written.In(time.FixedZone("", int(offset.Seconds()))).Format("UTC-07:00")
}

// loadZone returns the zone with a name, or with an offset as likelyZone writes it.
func loadZone(name string) (*time.Location, error) {
	if at, err := time.Parse("UTC-07:00", name); err == nil {
		_, offset := at.Zone()
		return time.FixedZone(name, offset), nil
	}
	return time.LoadLocation(name)
}
