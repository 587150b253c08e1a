package pushtool

import (
	"slices"
	"time"

	"logstore/pkg/push/wire"
)

// parcel is a run of entries of one log and one stream, which the store has not acknowledged.
type parcel struct {
	wire.PushStream
	// serial names the parcel in the positions file. A parcel that changes after it was saved gets a new serial.
	serial int64
	log    string
	// live is logfile.FollowedEntry.Live of all entries.
	live bool
	// bytes is the size of the entries.
	bytes int
	// settled is set when the parcel leaves the outbox.
	settled bool
}

// outbox has the entries that were taken from their logs, until the store has judged them.
type outbox struct {
	parcels []*parcel
	serial  int64
	// bytes is the size of all parcels.
	bytes int
	// batch has the entries since the last call of seal.
	batch openBatch
	// deferred has the streams that the store refuses for now, by their labels.
	deferred map[string]deferral
}

type openBatch struct {
	// last has the last parcel of each stream.
	last  map[string]*parcel
	lines int
	bytes int
	begin time.Time
}

type deferral struct {
	tries int
	retry time.Time
}

// add adds an entry to the batch.
func (o *outbox) add(item *pushItem, log string, live bool) {
	if o.batch.lines == 0 {
		o.batch = openBatch{last: map[string]*parcel{}, begin: time.Now()}
	}
	p := o.batch.last[item.labels]
	if p == nil || p.log != log || p.live != live {
		p = o.addParcel(wire.PushStream{Labels: item.labels}, log, live)
		o.batch.last[item.labels] = p
	}

	bytes := item.entry.Size()
	p.Entries = append(p.Entries, item.entry)
	p.bytes += bytes
	o.bytes += bytes
	o.batch.bytes += bytes
	o.batch.lines++
}

func (o *outbox) addParcel(stream wire.PushStream, log string, live bool) *parcel {
	p := &parcel{PushStream: stream, log: log, live: live}
	_, p.bytes = size([]wire.PushStream{stream})
	o.renumber(p)
	o.parcels = append(o.parcels, p)
	o.bytes += p.bytes
	return p
}

func (o *outbox) renumber(p *parcel) {
	o.serial++
	p.serial = o.serial
}

// seal ends the batch, so that its parcels get no further entries.
func (o *outbox) seal() { o.batch = openBatch{} }

func (o *outbox) remove(parcels []*parcel) {
	for _, p := range parcels {
		p.settled = true
		o.bytes -= p.bytes
	}
	o.parcels = slices.DeleteFunc(o.parcels, func(p *parcel) bool { return p.settled })
}

// has reports whether the outbox has entries of a log.
func (o *outbox) has(log string) bool {
	return slices.ContainsFunc(o.parcels, func(p *parcel) bool { return p.log == log })
}

// halve returns two halves of parcels with more than one entry. A single parcel is replaced by two.
func (o *outbox) halve(parcels []*parcel) (a, b []*parcel) {
	if len(parcels) == 1 {
		p := parcels[0]
		first, second := halves([]wire.PushStream{p.PushStream})
		o.remove(parcels)
		parcels = []*parcel{o.addParcel(first[0], p.log, p.live), o.addParcel(second[0], p.log, p.live)}
	}
	return parcels[:len(parcels)/2], parcels[len(parcels)/2:]
}

// due returns the parcels for the next request, within its limits: those of the deferred streams whose pause had ended
// at a time, or else those of the other streams. The two kinds do not mix, since a refusal costs further requests.
func (o *outbox) due(at time.Time, maxLines, maxBytes int) (parcels []*parcel) {
	retries := false
	for _, p := range o.parcels {
		d, deferred := o.deferred[p.Labels]
		if d.retry.After(at) || len(parcels) > 0 && deferred != retries {
			continue
		}
		maxLines -= len(p.Entries)
		maxBytes -= p.bytes
		if len(parcels) > 0 && (maxLines < 0 || maxBytes < 0) {
			break
		}
		retries = deferred
		parcels = append(parcels, p)
	}
	return parcels
}

// requestOf returns a request that has each stream of the parcels once.
func requestOf(parcels []*parcel) (streams []wire.PushStream) {
	index := map[string]int{}
	for _, p := range parcels {
		if i, ok := index[p.Labels]; ok {
			streams[i].Entries = append(streams[i].Entries, p.Entries...)
			continue
		}
		index[p.Labels] = len(streams)
		streams = append(streams, wire.PushStream{Labels: p.Labels, Entries: slices.Clip(p.Entries)})
	}
	return streams
}

// partition separates the parcels of some streams from the other parcels.
func partition(parcels []*parcel, streams []wire.PushStream) (inside, outside []*parcel) {
	chosen := map[string]bool{}
	for _, s := range streams {
		chosen[s.Labels] = true
	}
	for _, p := range parcels {
		if chosen[p.Labels] {
			inside = append(inside, p)
		} else {
			outside = append(outside, p)
		}
	}
	return inside, outside
}
