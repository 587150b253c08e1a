package syslog

import (
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

// defaultService is the service_name of messages that name no program.
const defaultService = "syslog"

// streamKey has the values of the labels of a message.
type streamKey struct {
	host    string
	service string
}

func (k streamKey) labels() string {
	set := []labels.Label{{Name: "host", Value: k.host}, {Name: "service_name", Value: k.service}}
	return string(wire.AppendLabels(nil, set))
}

// converter turns frames into the streams of a push. It is not safe for concurrent use.
type converter struct {
	// oldest is Config.Oldest.
	oldest  time.Time
	metrics *metrics
	names   *nameGuard
	ties    *tieBreaker
}

func newConverter(oldest time.Time, m *metrics) *converter {
	return &converter{oldest: oldest, metrics: m, names: newNameGuard(), ties: newTieBreaker()}
}

// streams converts a batch. The lines point into the frames.
func (c *converter) streams(batch []frame, lim *limits.Limits) []wire.PushStream {
	var streams []wire.PushStream
	index := map[streamKey]int{}
	for i := range batch {
		key, entry := c.convert(&batch[i], lim)
		n, ok := index[key]
		if !ok {
			n, index[key] = len(streams), len(streams)
			streams = append(streams, wire.PushStream{Labels: key.labels()})
		}
		streams[n].Entries = append(streams[n].Entries, entry)
	}
	return streams
}

func (c *converter) convert(f *frame, lim *limits.Limits) (streamKey, wire.PushEntry) {
	m := parse(f.data)
	sender := f.sender.String()
	key, admitted := c.streamOf(f, &m, sender)
	at, plausible := plausibleTime(&m.stamp, f.arrival, c.window(f.arrival, lim))
	if plausible {
		m.time = nil
	} else if at = f.arrival; m.time != nil {
		c.metrics.replacedTimes.Inc()
	}
	entry := wire.PushEntry{
		Timestamp: c.ties.unique(key.host, at.UnixNano()),
		Line:      m.text,
		Metadata:  metadata(f, &m, sender),
	}
	if m.unparsed || !admitted || !metadataFits(&entry, lim) {
		c.metrics.unparsed.Inc()
		entry.Line, entry.Metadata = f.data, metadata(f, &message{priority: m.priority, unparsed: true}, sender)
		if !metadataFits(&entry, lim) {
			entry.Metadata = nil
		}
	}
	return key, entry
}

// streamOf returns the labels of a message, and whether the guard has admitted all names of its header.
func (c *converter) streamOf(f *frame, m *message, sender string) (key streamKey, admitted bool) {
	key = streamKey{host: sender, service: defaultService}
	if host := string(m.host); host != "" {
		if !c.names.admitHost(f, host, m.evidence) {
			return key, false
		}
		key.host = host
	}
	if app := string(m.app); app != "" {
		if !c.names.admitTag(f, key.host, app, m.evidence) {
			return key, false
		}
		key.service = app
	}
	return key, true
}

// window returns the times that are plausible, and at which the tenant's lines are accepted, kept and found.
func (c *converter) window(arrival time.Time, lim *limits.Limits) window {
	delay := maxDelay
	bound := func(maxAge time.Duration) {
		if maxAge > 0 {
			delay = min(delay, maxAge-maxAge/10) // The margin is for the time until the push.
		}
	}
	if lim.RejectOldSamples {
		bound(lim.RejectOldSamplesMaxAge)
	}
	bound(lim.RetentionPeriod)
	bound(lim.MaxQueryLookback)
	return window{
		oldest: later(c.oldest, arrival.Add(-delay)),
		newest: arrival.Add(min(maxAhead, lim.CreationGracePeriod)),
	}
}

// metadata returns all that is known of a message besides its labels and its text. The names are ascending unless there
// is structured data, which spares the distributor the sorting.
func metadata(f *frame, m *message, sender string) []model.Pair {
	pairs := make([]model.Pair, 0, 5+len(m.structured))
	add := func(name, value string) {
		if value != "" {
			pairs = append(pairs, model.Pair{Name: name, Value: value})
		}
	}
	if m.priority != noPriority {
		add("detected_level", logline.LevelOfSeverity(m.priority%8).String())
	}
	pairs = append(pairs, m.structured...)
	add("syslog_device", string(m.device))
	if m.priority != noPriority {
		add("syslog_facility", facilities[m.priority/8])
	}
	add("syslog_msgid", string(m.msgID))
	add("syslog_procid", string(m.procID))
	add("syslog_sender", sender)
	add("syslog_sequence", string(m.sequence))
	add("syslog_timestamp", string(m.time))
	if f.truncated {
		add("syslog_truncated", "true")
	}
	if m.unparsed {
		add("syslog_unparsed", "true")
	}
	return pairs
}

// metadataFits reports whether the limits allow the metadata of an entry. The sender did not choose to send its header
// as metadata, so these limits must not cost the message.
func metadataFits(e *wire.PushEntry, lim *limits.Limits) bool {
	within := func(n, limit int) bool { return limit <= 0 || n <= limit }
	return lim.AllowStructuredMetadata &&
		within(len(e.Metadata), lim.MaxStructuredMetadataEntriesCount) &&
		within(e.Size()-len(e.Line), lim.MaxStructuredMetadataSize)
}
