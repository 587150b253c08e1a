package wire

import (
	"encoding/hex"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"sync"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/truncate"
	"logstore/pkg/limits"
)

// otlpRecord is a LogRecord.
type otlpRecord struct {
	time, observed  uint64
	severity        int32
	severityText    []byte
	body            otlpValue
	attrs           []otlpAttr
	dropped, flags  uint32
	traceID, spanID []byte
	eventName       []byte
}

// otlpScope is a ScopeLogs with its scope.
type otlpScope struct {
	name, version []byte
	attrs         []otlpAttr
	dropped       uint32
	records       []otlpRecord
}

// otlpResource is a ResourceLogs with its resource.
type otlpResource struct {
	attrs  []otlpAttr
	scopes []otlpScope
}

// otlpDecoder converts one resource after the other to streams.
type otlpDecoder struct {
	r     *PushRequest
	rules *limits.OTLPRules
	now   int64

	resource otlpResource
	// attrs and records are the arenas of a resource's attributes (without nested ones) and records.
	attrs   []otlpAttr
	records []otlpRecord

	// labels and meta are those of the resource, then also those of the scope, and then also those of a record.
	labels, meta []attribute
	// resourceMeta is the number of the resource's attributes in meta. They are sorted by name.
	resourceMeta int
	merger       attributeMerger
	// separated is the copy of labels or meta that is sorted for one record.
	separated []attribute
	// streamOf is the stream of each entry of the resource, byText maps label texts to streams, and streams has
	// them without their entries.
	streamOf []int32
	byText   map[string]int32
	streams  []PushStream
	// scratch receives the entries of a resource of several streams.
	counts []int
	// failed is the error if the memory budget had no room for a name.
	failed error
}

var otlpPool = sync.Pool{New: func() any { return &otlpDecoder{byText: map[string]int32{}} }}

// maxPooledRecords bounds the arenas that are returned to the pool.
const maxPooledRecords = 1 << 16

// DecodeOTLP decodes an uncompressed OTLP logs request by the rules of a tenant. Records without a timestamp get now,
// in nanoseconds. The request aliases b; with JSON b is modified.
func (r *PushRequest) DecodeOTLP(b []byte, isJSON bool, rules *limits.OTLPRules, now int64) error {
	d := otlpPool.Get().(*otlpDecoder)
	d.r, d.rules, d.now = r, rules, now
	var err error
	if isJSON {
		err = d.decodeJSON(b)
	} else {
		err = d.decodeProto(b)
	}
	d.r, d.rules, d.failed = nil, nil, nil
	d.clear()
	if cap(d.records) <= maxPooledRecords {
		otlpPool.Put(d)
	}
	return err
}

// clear removes all references to a body.
func (d *otlpDecoder) clear() {
	d.begin()
	clear(d.labels[:cap(d.labels)])
	clear(d.meta[:cap(d.meta)])
	clear(d.separated[:cap(d.separated)])
	clear(d.streams[:cap(d.streams)])
	clear(d.byText)
}

// emit converts the resource to streams and entries.
func (d *otlpDecoder) emit() error {
	d.labels, d.meta, d.streamOf, d.streams = d.labels[:0], d.meta[:0], d.streamOf[:0], d.streams[:0]
	clear(d.byText)
	first := len(d.r.entries)
	for i := range d.resource.attrs {
		a := &d.resource.attrs[i]
		d.place(d.rules.Resource(a.key), resourceAttribute, "", a)
	}
	slices.SortStableFunc(d.meta, compareNames)
	d.resourceMeta = len(d.meta)
	resourceLabels := len(d.labels)
	for i := range d.resource.scopes {
		s := &d.resource.scopes[i]
		d.meta, d.labels = d.meta[:d.resourceMeta], d.labels[:resourceLabels]
		for j := range s.attrs {
			d.place(d.rules.Scope(s.attrs[j].key), scopeAttribute, "", &s.attrs[j])
		}
		d.field(scopeField, "scope_name", str(s.name))
		d.field(scopeField, "scope_version", str(s.version))
		d.field(scopeField, "scope_dropped_attributes_count", d.number(uint64(s.dropped)))
		shared := int32(-1)
		for j := range s.records {
			if err := d.record(&s.records[j], int32(i), &shared); err != nil {
				return err
			}
		}
	}
	if len(d.streams) > 1 {
		if err := d.r.memory.Take(int64(len(d.streamOf)) * entrySize); err != nil {
			return err
		}
	}
	d.cut(first)
	return d.failed
}

// begin resets the decoder for the next resource.
func (d *otlpDecoder) begin() {
	clear(d.resource.scopes)
	clear(d.attrs)
	clear(d.records)
	d.resource.attrs, d.resource.scopes = nil, d.resource.scopes[:0]
	d.attrs, d.records = d.attrs[:0], d.records[:0]
}

// place adds an attribute to the labels or the metadata, as configured by its action. A map is flattened to one pair
// for each leaf. path has the keys of the maps around the attribute.
func (d *otlpDecoder) place(action limits.OTLPAction, rank rank, path string, a *otlpAttr) {
	if action == limits.OTLPDrop || d.failed != nil {
		return
	}
	key := a.key
	if path != "" {
		// The path is repeated in the key and the name of all nested attributes, so a long one needs much memory.
		if d.failed = d.r.reserve(2 * int64(len(path)+len(key))); d.failed != nil {
			return
		}
		from := len(d.r.text)
		d.r.text = append(append(append(d.r.text, path...), PathSeparator...), key...)
		key = str(d.r.text[from:])
	}
	if a.value.kind == otlpMap {
		for i := range a.value.attrs() {
			d.place(action, rank, key, &a.value.children.attrs[i])
		}
		return
	}
	value := str(d.r.valueText(&a.value))
	if value == "" || key == "" {
		return
	}
	list := &d.meta
	if action == limits.OTLPIndexLabel {
		list = &d.labels
	}
	var ref nameRef
	if ref, d.failed = d.r.addSentName(key, 0); d.failed != nil {
		return
	}
	if *list, d.failed = more(d.r.memory, *list); d.failed == nil {
		*list = append(*list, attribute{name: cleanName(&d.r.text, key), value: value, key: key, rank: rank, ref: ref})
	}
}

// field adds a field of a scope or a record to the metadata, unless it is empty.
func (d *otlpDecoder) field(rank rank, name, value string) {
	if value != "" {
		d.meta = append(d.meta, attribute{name: name, value: value, rank: rank})
	}
}

// number returns the text of a number, and "" for 0, which means that it is absent.
func (d *otlpDecoder) number(n uint64) string {
	if n == 0 {
		return ""
	}
	from := len(d.r.text)
	d.r.text = strconv.AppendUint(d.r.text, n, 10)
	return str(d.r.text[from:])
}

// hex returns the text of an ID, and "" if it is absent or all zeros, which means the same.
func (d *otlpDecoder) hex(id []byte) string {
	if !slices.ContainsFunc(id, func(c byte) bool { return c != 0 }) {
		return ""
	}
	from := len(d.r.text)
	d.r.text = hex.AppendEncode(d.r.text, id)
	return str(d.r.text[from:])
}

// separate returns a sorted copy of attributes with unique names, which is valid until the next call. It charges the
// new names to the memory budget.
func (d *otlpDecoder) separate(attrs []attribute) ([]attribute, error) {
	var renamed int
	d.separated, renamed = separate(append(d.separated[:0], attrs...))
	if renamed == 0 {
		return d.separated, nil
	}
	return d.separated, d.r.memory.Take(int64(renamed))
}

// record converts a record to an entry. shared is the stream of the scope's records that have no labels of their own,
// -1 if there is none yet.
func (d *otlpDecoder) record(rec *otlpRecord, scope int32, shared *int32) error {
	r := d.r
	scopeMeta, scopeLabels := len(d.meta), len(d.labels)
	defer func() { d.meta, d.labels = d.meta[:scopeMeta], d.labels[:scopeLabels] }()
	for i := range rec.attrs {
		a := &rec.attrs[i]
		d.place(d.rules.Log(a.key), recordAttribute, "", a)
	}
	e := PushEntry{Timestamp: clampTime(rec.time), Line: r.valueText(&rec.body)}
	switch {
	case rec.time == 0 && rec.observed != 0:
		e.Timestamp = clampTime(rec.observed)
	case rec.time == 0:
		e.Timestamp = d.now
	case rec.observed != 0:
		d.field(recordField, "observed_timestamp", d.number(rec.observed))
	}
	d.field(recordField, "severity_number", d.number(uint64(max(rec.severity, 0))))
	d.field(recordField, "severity_text", str(rec.severityText))
	if d.rules.SeverityTextAsLabel && len(rec.severityText) > 0 {
		d.labels = append(d.labels, d.meta[len(d.meta)-1])
	}
	d.field(recordField, "dropped_attributes_count", d.number(uint64(rec.dropped)))
	d.field(recordField, "flags", d.number(uint64(rec.flags)))
	d.field(recordField, "trace_id", d.hex(rec.traceID))
	d.field(recordField, "span_id", d.hex(rec.spanID))
	d.field(recordField, "event_name", str(rec.eventName))
	if d.failed != nil {
		return d.failed
	}
	from := len(r.meta)
	if n := len(d.meta); cap(r.meta)-from < n {
		// Each record has all of the resource's attributes.
		if err := r.reserve(int64(from+n) * pairSize); err != nil {
			return err
		}
		r.meta = slices.Grow(r.meta, from+n)
	}
	names, err := r.newSentNames(len(d.meta))
	if err != nil {
		return err
	}
	if out := r.meta[from : from+len(d.meta)]; d.merger.merge(out, names.refs, d.meta[:d.resourceMeta], d.meta[d.resourceMeta:]) {
		r.meta = r.meta[:from+len(out)]
	} else {
		meta, err := d.separate(d.meta)
		if err != nil {
			return err
		}
		if err := names.setSeparated(meta, d.meta); err != nil {
			return err
		}
		r.meta = appendPairs(r.meta, meta)
	}
	structured := rec.body.kind == otlpMap || rec.body.kind == otlpArray
	if err := add(r, &r.records, Record{Names: names, Scope: scope, StructuredBody: structured}); err != nil {
		return err
	}
	e.Metadata, e.Record = r.cutMeta(from), &r.records[len(r.records)-1]
	if err := add(r, &r.entries, e); err != nil {
		return err
	}
	return d.assign(shared, len(d.labels) > scopeLabels)
}

// clampTime clamps a time that exceeds int64 to the far future, where it will be refused.
func clampTime(v uint64) int64 { return int64(min(v, math.MaxInt64)) }

// assign finds the stream of the entry just added.
func (d *otlpDecoder) assign(shared *int32, hasOwnLabels bool) error {
	if !hasOwnLabels && *shared >= 0 {
		d.streamOf = append(d.streamOf, *shared)
		return nil
	}
	attrs, err := d.separate(d.labels)
	if err != nil {
		return err
	}
	set := make([]labels.Label, len(attrs))
	for i := range attrs {
		set[i] = labels.Label{Name: attrs[i].name, Value: attrs[i].value}
	}
	text, err := d.r.labelText(set)
	if err != nil {
		return err
	}
	stream, ok := d.byText[text]
	if !ok {
		stream = int32(len(d.streams))
		d.byText[text] = stream
		attributes, err := d.r.labelAttributes(set, attrs, d.labels)
		if err != nil {
			return err
		}
		d.streams = append(d.streams, PushStream{Labels: text, Attributes: attributes})
	}
	if !hasOwnLabels {
		*shared = stream
	}
	d.streamOf = append(d.streamOf, stream)
	return nil
}

// cut groups the entries from first on into streams.
func (d *otlpDecoder) cut(first int) {
	r := d.r
	if len(d.streams) < 2 {
		for _, s := range d.streams {
			s.Entries = r.cutEntries(first)
			r.Streams = append(r.Streams, s)
		}
		return
	}
	d.counts = append(d.counts[:0], make([]int, len(d.streams)+1)...)
	for _, s := range d.streamOf {
		d.counts[s+1]++
	}
	for i := 1; i < len(d.counts); i++ {
		d.counts[i] += d.counts[i-1]
	}
	grouped := make([]PushEntry, len(d.streamOf))
	for i, s := range d.streams {
		from, to := d.counts[i], d.counts[i+1]
		s.Entries = grouped[from:to:to]
		r.Streams = append(r.Streams, s)
	}
	for i, s := range d.streamOf {
		grouped[d.counts[s]] = r.entries[first+i]
		d.counts[s]++
	}
}

// ReadOTLP reads and decodes an OTLP logs request. The caller releases the request, which is nil if there is an error.
// A *SizeError means 413; any other error is the client's, 400. Errors are sent to the client by AppendStatus.
func ReadOTLP(body io.Reader, h Header, o Options, rules *limits.OTLPRules, now int64) (*PushRequest, error) {
	isJSON := OTLPIsJSON(h.ContentType)
	if !isJSON && mediaType(h.ContentType) != typeProtobuf {
		return nil, fmt.Errorf("content type: %s is not supported: the header Content-Type must be %s or %s", truncate.Short(h.ContentType), typeProtobuf, typeJSON)
	}
	coding := codingName(h.ContentEncoding)
	switch coding {
	case "", "identity", "gzip", "zstd", "lz4":
	default:
		return nil, fmt.Errorf("unsupported content encoding %s: only gzip, lz4 and zstd are supported", truncate.Short(h.ContentEncoding))
	}
	r := GetPushRequest()
	b, err := []byte(nil), r.read(body, h, o)
	if err == nil {
		if b, err = r.inflate(coding, o); err != nil {
			err = DecompressError{err}
		}
	}
	if err == nil {
		r.BodyBytes = len(b)
		err = r.DecodeOTLP(b, isJSON, rules, now)
	}
	if err != nil {
		r.Release()
		return nil, err
	}
	return r, nil
}
