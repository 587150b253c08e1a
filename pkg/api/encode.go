package api

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strconv"
	"sync"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/internal/jsonscan"
	"logstore/pkg/logql/engine"
)

const jsonType = "application/json; charset=UTF-8"

// writeJSON writes a small value as JSON.
func writeJSON(w http.ResponseWriter, status int, v any) error {
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return err
	}
	w.Header().Set("Content-Type", jsonType)
	w.WriteHeader(status)
	_, err := w.Write(bytes.TrimSuffix(buf.Bytes(), []byte("\n")))
	return ignoreGone(err)
}

// ignoreGone drops the error of a write: the client is disconnected, and the status has been sent.
func ignoreGone(error) error { return nil }

// flushAt is the size at which an encoder flushes its buffer.
const flushAt = 64 << 10

// encoder appends JSON to a buffer and writes it out in chunks, so that a large answer is never held as a whole.
type encoder struct {
	w   http.ResponseWriter
	buf []byte
	err error
	// cpu may be nil. Whoever sets it releases it. Only a failed write ends the encoding, not the end of the context:
	// the status has been sent, so a client that still reads gets a whole answer.
	cpu *cpupool.Slot
	// reads says what is added to the categorized labels of each entry.
	reads readings
}

// encoders have buffers of flushAt and some room: most answers are much smaller.
var encoders = sync.Pool{New: func() any { return &encoder{buf: make([]byte, 0, flushAt+4096)} }}

// release returns the encoder to the pool, unless a long line made its buffer large.
func (e *encoder) release() {
	e.cpu.Release()
	e.w, e.cpu, e.buf = nil, nil, e.buf[:0]
	e.reads = readings{}
	if cap(e.buf) <= 2*flushAt {
		encoders.Put(e)
	}
}

func (e *encoder) flushIfFull() {
	if e.w != nil && len(e.buf) >= flushAt {
		encoded := len(e.buf)
		e.cpu.Without(e.write)
		e.cpu.Work(encoded)
	}
}

// flush writes the rest of an answer or of a page.
func (e *encoder) flush() {
	e.cpu.Release()
	e.write()
}

func (e *encoder) write() {
	if e.err == nil && len(e.buf) > 0 {
		_, e.err = e.w.Write(e.buf)
	}
	e.buf = e.buf[:0]
}

func (e *encoder) raw(s string) { e.buf = append(e.buf, s...) }

func (e *encoder) string(s string) { e.buf = jsonscan.AppendString(e.buf, s) }

// comma writes a comma before all but the first of a list.
func (e *encoder) comma(i int) {
	if i > 0 {
		e.buf = append(e.buf, ',')
	}
}

func (e *encoder) labels(l labels.Labels) {
	e.buf = append(e.buf, '{')
	i := 0
	l.Range(func(l labels.Label) {
		e.comma(i)
		i++
		e.string(l.Name)
		e.buf = append(e.buf, ':')
		e.string(l.Value)
	})
	e.buf = append(e.buf, '}')
}

func (e *encoder) strings(list []string) {
	e.raw(`[`)
	for i, s := range list {
		e.comma(i)
		e.string(s)
	}
	e.raw(`]`)
}

// slotOf returns the slot with which the answer to a request is encoded.
func (a *API) slotOf(r *http.Request) *cpupool.Slot {
	return cpupool.NewSlot(a.deps.Pool.Enter(r.Context()))
}

// writeResult streams the answer of a query.
func writeResult(
	cpu *cpupool.Slot, w http.ResponseWriter, res engine.Result, flags []string, categorize bool, explained any,
) error {
	w.Header().Set("Content-Type", jsonType)
	e := encoders.Get().(*encoder)
	e.w, e.cpu, e.err = w, cpu, nil
	defer e.release()
	e.raw(`{"status":"success",`)
	if len(res.Warnings) > 0 {
		e.raw(`"warnings":`)
		e.strings(res.Warnings)
		e.raw(`,`)
	}
	e.raw(`"data":{"resultType":"` + res.Value.Type() + `",`)
	if _, ok := res.Value.(engine.Streams); ok && len(flags) > 0 {
		e.raw(`"encodingFlags":`)
		e.strings(flags)
		e.raw(`,`)
	}
	e.raw(`"result":`)
	e.reads = readingsOf(flags)
	e.value(res.Value, categorize)
	e.raw(`,"stats":`)
	e.stats(res.Stats)
	if explained != nil {
		text, err := json.Marshal(explained)
		if err != nil {
			panic("BUG: cannot encode the explanation: " + err.Error())
		}
		e.raw(`,"explain":` + string(text))
	}
	e.raw(`}}`)
	e.flush()
	return ignoreGone(e.err)
}

// value stops once a write has failed, because the client has gone.
func (e *encoder) value(v engine.Value, categorize bool) {
	switch v := v.(type) {
	case engine.Streams:
		e.streams(v, categorize)
	case engine.Matrix:
		e.raw("[")
		for i := 0; i < len(v) && e.err == nil; i++ {
			e.comma(i)
			e.series(&v[i])
		}
		e.raw("]")
	case engine.Vector:
		e.raw("[")
		for i := 0; i < len(v) && e.err == nil; i++ {
			e.comma(i)
			e.raw(`{"metric":`)
			e.labels(v[i].Labels)
			e.raw(`,"value":`)
			e.point(v[i].Points[0])
			e.raw("}")
			e.flushIfFull()
		}
		e.raw("]")
	case engine.Scalar:
		e.point(engine.Point(v))
	}
}

func (e *encoder) series(s *engine.Series) {
	e.raw(`{"metric":`)
	e.labels(s.Labels)
	e.raw(`,"values":[`)
	for i, p := range s.Points {
		e.comma(i)
		e.point(p)
		e.flushIfFull()
	}
	e.raw("]}")
}

// point writes [seconds, "value"]: seconds with up to three decimals.
func (e *encoder) point(p engine.Point) {
	e.buf = append(e.buf, '[')
	e.buf = appendSeconds(e.buf, p.T)
	e.buf = append(e.buf, ',', '"')
	e.buf = strconv.AppendFloat(e.buf, p.V, 'f', -1, 64)
	e.buf = append(e.buf, '"', ']')
}

func appendSeconds(b []byte, ms int64) []byte {
	if ms%1000 == 0 {
		return strconv.AppendInt(b, ms/1000, 10)
	}
	return strconv.AppendFloat(b, float64(ms)/1000, 'f', -1, 64)
}

func (e *encoder) streams(streams engine.Streams, categorize bool) {
	e.raw("[")
	for i := 0; i < len(streams) && e.err == nil; i++ {
		e.comma(i)
		e.raw(`{"stream":`)
		e.labels(streams[i].Labels)
		e.raw(`,"values":[`)
		for j := 0; j < len(streams[i].Entries) && e.err == nil; j++ {
			e.comma(j)
			e.entry(streams[i].Labels, &streams[i].Entries[j], categorize)
			e.flushIfFull()
		}
		e.raw("]}")
	}
	e.raw("]")
}

func (e *encoder) entry(stream labels.Labels, en *engine.LogEntry, categorize bool) {
	e.buf = append(e.buf, '[', '"')
	e.buf = strconv.AppendInt(e.buf, en.Timestamp, 10)
	e.buf = append(e.buf, '"', ',')
	e.string(en.Line)
	if categorize {
		e.raw(",{")
		e.categories(stream, en)
		e.raw("}")
	}
	e.buf = append(e.buf, ']')
}

// categories writes the members of an entry's categorized labels, which may be none.
func (e *encoder) categories(stream labels.Labels, en *engine.LogEntry) {
	if !en.Metadata.IsEmpty() {
		e.raw(`"structuredMetadata":`)
		e.labels(en.Metadata)
	}
	if !en.Parsed.IsEmpty() {
		if !en.Metadata.IsEmpty() {
			e.raw(",")
		}
		e.raw(`"parsed":`)
		e.labels(en.Parsed)
	}
	e.reading(stream, en)
}
