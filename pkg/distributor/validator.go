package distributor

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"logstore/internal/truncate"
	"logstore/pkg/format/logline"
	"logstore/pkg/ingestrules"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/push/discards"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

// validator validates and completes the entries of one request. It is pooled with its arenas.
type validator struct {
	tenant  string
	client  wire.Client
	limits  *limits.Limits
	fields  *logline.Detector
	metrics *metrics
	// generic are the fields to discover, sorted by name.
	generic []string
	now     time.Time
	// split is nil if no stream is sharded.
	split *streamSharder
	// clockSkew is Deps.ClockSkew.
	clockSkew func() (time.Duration, bool)
	// rules are the ingest rules for the whole request, and streamRules those of the current stream.
	rules       *ingestrules.Set
	streamRules ingestrules.Stream
	completer   completer
	// labelled divides the valid entries of the current stream, and labelledAs has an index into it for each of them.
	labelled   []labelledStream
	labelledAs []int
	cache      *streamCache
	// oldest and newest bound the timestamps; before schema there is no period of the schema to store an entry in.
	oldest, newest, schema int64
	// beforeV13 is Config.BeforeV13.
	beforeV13 model.Intervals

	rejections rejections
	// lines and bytes count what was received and not dropped by a rule, keptLines and keptBytes what is valid.
	lines, bytes, keptLines, keptBytes int
	metadataBytes                      int

	infos   []*streamInfo
	streams []writeapi.Stream
	// kept has the valid entries of each of the streams, and refused the invalid ones of the current stream.
	kept    []part
	refused []refusedPart
	// meta is the arena for metadata that had to be completed.
	meta    []model.Pair
	cleaner wire.MetadataCleaner
	// records is the scratch space of separateScope.
	records []timedRecord
	// shortened counts the OTLP records that were made to fit the limits. cuts is nil until there is one.
	shortened []shortenedPart
	cuts      cutCache
}

const noOldest = -1 << 63

func (c *validator) reset(tenantID string, lim *limits.Limits, m *metrics, schema int64, now time.Time) {
	c.tenant, c.limits, c.metrics = tenantID, lim, m
	c.schema, c.now = schema, now
	c.generic = nil
	if len(lim.DiscoverGenericFields) > 0 && lim.AllowStructuredMetadata {
		c.generic = genericFields(lim.DiscoverGenericFields)
	}
	c.oldest, c.newest = schema, now.Add(lim.CreationGracePeriod).UnixNano()
	if lim.RejectOldSamples {
		c.oldest = max(c.oldest, now.Add(-lim.RejectOldSamplesMaxAge).UnixNano())
	}
	c.rejections = nil
	c.lines, c.bytes, c.keptLines, c.keptBytes, c.metadataBytes = 0, 0, 0, 0, 0
	clear(c.infos)
	clear(c.streams)
	clear(c.meta)
	clear(c.kept)
	c.kept = c.kept[:0]
	c.infos, c.streams, c.meta = c.infos[:0], c.streams[:0], c.meta[:0]
	c.cleaner.Reset()
}

// unread adds the parts of the request that could not be decoded to the rejections.
func (c *validator) unread(req *wire.PushRequest) {
	for i := range req.Refused {
		r := &req.Refused[i]
		c.lines, c.bytes = c.lines+r.Lines, c.bytes+r.Bytes
		p := c.rejections.add(r.Reason, statusBadRequest, r.Lines)
		p.text, p.count = r.Text, r.Count
		if c.rules.Masks(c.tenant) {
			p.text = withoutExcerpts(p.text)
		}
	}
}

// stream validates one stream and keeps its valid entries.
func (c *validator) stream(info *streamInfo, entries []wire.PushEntry) {
	if len(entries) == 0 && info.reason != wire.RefusedLabels { // invalid labels are reported even without entries
		return
	}
	if info.reason != "" {
		size := 0
		for i := range entries {
			size += entries[i].Size()
		}
		c.lines, c.bytes = c.lines+len(entries), c.bytes+size
		if p := c.rejections.add(info.reason, statusBadRequest, len(entries)); p.text == "" {
			p.text = info.refusal
		}
		c.discard(info.reason, statusBadRequest, part{stream: info.text, lines: len(entries), bytes: size})
		return
	}
	if c.now.Before(info.blocked) {
		c.blocked(info, entries)
		return
	}
	before := c.keptBytes
	var kept []wire.PushEntry
	if entries[0].Record != nil {
		kept = c.otlpEntries(info, entries)
	} else {
		kept = c.entries(info, entries)
	}
	if len(c.labelled) > 0 {
		c.keepLabelled(info, kept)
	} else if len(kept) > 0 {
		c.keep(info, kept, c.keptBytes-before)
	}
}

// keep adds a stream with its valid entries, which had a size when they were pushed.
func (c *validator) keep(info *streamInfo, kept []wire.PushEntry, size int) {
	if kept[0].Record != nil && !c.limits.UnorderedWrites {
		slices.SortStableFunc(kept, compareTimestamps) // separateInOrder has moved some records.
	}
	c.streams = append(c.streams, writeapi.Stream{Labels: info.labels, Text: info.text, Hash: info.hash, Entries: kept})
	c.kept = append(c.kept, part{stream: info.text, lines: len(kept), bytes: size})
	if c.split != nil {
		c.split.name(&c.streams[len(c.streams)-1], info, c.tenant, c.limits, size, c.now)
	}
}

// blocked refuses the entries of a stream whose policy is blocked, without an error if the limits configure that.
func (c *validator) blocked(info *streamInfo, entries []wire.PushEntry) {
	size := 0
	for i := range entries {
		size += entries[i].Size()
	}
	c.lines, c.bytes = c.lines+len(entries), c.bytes+size
	status := c.limits.BlockIngestionStatusCode
	c.discard(reasonBlockedPolicy, status, part{stream: info.text, lines: len(entries), bytes: size})
	if status == 200 {
		return
	}
	if p := c.rejections.add(reasonBlockedPolicy, status, len(entries)); p.text == "" {
		p.text = fmt.Sprintf("ingestion blocked for user '%s' (policy: '%s') until '%s' with status code '%d'",
			c.tenant, info.policy, info.blocked.Format(time.RFC3339), status)
	}
}

// entries applies the ingest rules to the entries of a stream, validates the rest, and returns the valid ones, at the
// front of the same slice.
func (c *validator) entries(info *streamInfo, entries []wire.PushEntry) []wire.PushEntry {
	lim, kept := c.limits, 0
	c.lines += len(entries)
	before := c.keptBytes
	c.completer = completer{validator: c, info: info}
	hasRules, setsLabels := c.streamRules.HasRules(), c.streamRules.SetsLabels()
	dropped, droppedBytes := 0, 0
	for i := range entries {
		e := &entries[i]
		// completed is the metadata to store, if a rule has needed it already.
		var completed []model.Pair
		if hasRules {
			var ok bool
			if completed, ok = c.streamRules.Apply(entries, i); !ok {
				dropped, droppedBytes = dropped+1, droppedBytes+e.Size()
				continue
			}
		}
		size := len(e.Line)
		if e.Timestamp < c.oldest || e.Timestamp > c.newest {
			c.badTime(info, e)
			continue
		}
		if size > lim.MaxLineSize && lim.MaxLineSize > 0 {
			if !c.truncated(e) {
				c.tooLong(info, e)
				continue
			}
			size, completed = len(e.Line), nil
		}
		if len(e.Metadata) > 0 {
			size = e.Size()
			if e.Record != nil && c.shorten(info, e, size) {
				size, completed = e.Size(), nil
				c.metadataBytes += size - len(e.Line)
			} else if !c.metadata(info, e, size-len(e.Line)) {
				continue
			}
		}
		switch {
		case len(e.Metadata) == 0 && c.beforeV13.Contains(e.Timestamp):
			if len(c.generic) > 0 {
				c.addGenericFields(info, e)
			}
		case completed != nil:
			e.Metadata = completed
		default:
			c.discover(info, e)
		}
		c.keptBytes += size
		if setsLabels {
			c.noteLabels(size)
		}
		if kept != i {
			entries[kept] = *e
		}
		kept++
	}
	if dropped > 0 {
		c.lines -= dropped
		c.remember(discards.IngestRule, discards.Dropped, part{stream: info.text, lines: dropped, bytes: droppedBytes})
	}
	c.discardRefused(info)
	c.keptLines += kept
	c.bytes += c.keptBytes - before
	if lim.IncrementDuplicateTimestamp {
		moveDuplicates(entries[:kept])
	}
	return entries[:kept:kept]
}

// discover adds the generic fields and the level to the clean metadata of an entry.
func (c *validator) discover(info *streamInfo, e *wire.PushEntry) {
	if len(c.generic) > 0 {
		c.addGenericFields(info, e)
	}
	if c.limits.DiscoverLogLevels {
		c.addLevel(info, e)
	}
}

// refuse counts a refused entry. text is called for the first one of each reason only.
func (c *validator) refuse(e *wire.PushEntry, reason string, text func() string) {
	size := e.Size()
	c.bytes += size
	if p := c.rejections.add(reason, statusBadRequest, 1); p.text == "" {
		p.text = text()
	}
	c.noteRefused(reason, size)
}

func (c *validator) badTime(info *streamInfo, e *wire.PushEntry) {
	if e.Timestamp < c.schema {
		c.refuse(e, writeapi.NoSchema.Reason(), func() string {
			return fmt.Sprintf("no schema config found for time %s of an entry for stream '%s': the %s%s%s",
				rfc3339(e.Timestamp), truncate.Short(info.text), writeapi.FirstPeriodMark,
				rfc3339(c.schema), timeUnitHint(e.Timestamp))
		})
		return
	}
	if e.Timestamp < c.oldest {
		c.refuse(e, reasonTooOld, func() string {
			return fmt.Sprintf("entry for stream '%s' has timestamp too old: %s, oldest acceptable timestamp is: %s%s", truncate.Short(info.text), rfc3339(e.Timestamp), rfc3339(c.oldest),
				cmp.Or(timeUnitHint(e.Timestamp), c.clockSkewHint(false)))
		})
		return
	}
	c.refuse(e, reasonTooNew, func() string {
		return fmt.Sprintf("entry for stream '%s' has timestamp too new: %s%s", truncate.Short(info.text), rfc3339(e.Timestamp),
			cmp.Or(timeUnitHint(e.Timestamp), c.clockSkewHint(true)))
	})
}

func rfc3339(ts int64) string { return time.Unix(0, ts).UTC().Format(time.RFC3339) }

func (c *validator) tooLong(info *streamInfo, e *wire.PushEntry) {
	c.refuse(e, reasonLineTooLong, func() string {
		return fmt.Sprintf("max entry size '%d' bytes exceeded for stream '%s' while adding an entry with length '%d' bytes", c.limits.MaxLineSize, truncate.Short(info.text), len(e.Line))
	})
}

// truncated truncates a line that is too long, if the limits configure that, and reports whether it did. It does so in
// place, since the line belongs to the request.
func (c *validator) truncated(e *wire.PushEntry) bool {
	lim := c.limits
	if !lim.MaxLineSizeTruncate {
		return false
	}
	mark := lim.MaxLineSizeTruncateIdentifier
	if len(mark) > lim.MaxLineSize {
		mark = ""
	}
	whole := len(e.Line)
	e.Line = append(truncate.Prefix(e.Line, lim.MaxLineSize-len(mark)), mark...)
	cut := whole - len(e.Line)
	c.metrics.mutated.WithLabelValues(reasonLineTooLong, c.tenant).Inc()
	c.metrics.mutatedBytes.WithLabelValues(reasonLineTooLong, c.tenant).Add(float64(cut))
	return true
}

// addLevel adds the entry's level to its metadata, unless it has one.
func (c *validator) addLevel(info *streamInfo, e *wire.PushEntry) {
	if len(e.Metadata) == 0 {
		if e.Metadata = info.level; e.Metadata == nil {
			e.Metadata = levelMetadata[c.fields.OfLine(e.Line)]
		}
		return
	}
	at := len(e.Metadata)
	for i := range e.Metadata {
		if name := e.Metadata[i].Name; name >= detectedLevel {
			if name == detectedLevel {
				return
			}
			at = i
			break
		}
	}
	found := ""
	if info.level != nil {
		found = info.level[0].Value
	} else if found = c.fields.OfMetadata(e.Metadata); found == "" {
		found = c.fields.OfLine(e.Line).String()
	}
	from := len(c.meta)
	c.meta = append(c.meta, e.Metadata[:at]...)
	c.meta = append(c.meta, model.Pair{Name: detectedLevel, Value: found})
	c.meta = append(c.meta, e.Metadata[at:]...)
	e.Metadata = c.meta[from:len(c.meta):len(c.meta)]
}

// moveDuplicates implements increment_duplicate_timestamp: an entry with the timestamp of the one before it, but
// another line, gets the next nanosecond, so that the order is kept; so does one whose timestamp was reached by moving
// others. A true duplicate is not changed.
func moveDuplicates(entries []wire.PushEntry) {
	if len(entries) == 0 {
		return
	}
	// first is the time that a run of moved entries began with, pushed and moved the times of the entry before.
	first := entries[0].Timestamp
	pushed, moved := first, first
	for i := 1; i < len(entries); i++ {
		e := &entries[i]
		ts := e.Timestamp
		switch {
		case ts < first || ts > moved:
			first, moved = ts, ts
		case ts != pushed || !bytes.Equal(e.Line, entries[i-1].Line):
			moved++
		}
		pushed, e.Timestamp = ts, moved
	}
}
