package logfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strings"

	"logstore/internal/jsonscan"
)

// errNoObject is returned for an incomplete or missing object.
var errNoObject = errors.New("no JSON object")

// timeKeys are the usual names for the timestamp, in order of preference; case is ignored.
var timeKeys = []string{
	"@timestamp", "timestamp", "time", "ts", "eventtime", "datetime", "event_time", "log_time", "logtime", "asctime", "date", "t", "@t",
	"__realtime_timestamp", "_source_realtime_timestamp", "instant", "timemillis", "time_ms", "timestamp_ms", "timestampms", "starttime",
	"start_time", "created_at", "createdat", "published", "receivetimestamp", "when",
}

// objectTime returns the time of a JSON object.
func (r *Reader) objectTime(object []byte) (int64, bool) {
	var at int64
	best := len(timeKeys)
	jsonscan.Each(object, func(key, value []byte) bool {
		rank := keyRank(string(key))
		if rank < best {
			if t, ok := r.valueTime(string(key), value); ok {
				at, best = t, rank
			}
		}
		return best > 0
	})
	return at, best < len(timeKeys)
}

func keyRank(key string) int {
	for i, k := range timeKeys {
		if len(k) == len(key) && strings.EqualFold(k, key) {
			return i
		}
	}
	return len(timeKeys)
}

// valueTime reads a text, a number, or an object of seconds and nanoseconds.
func (r *Reader) valueTime(key string, value []byte) (int64, bool) {
	if len(value) < 2 {
		return 0, false
	}
	if value[0] == '{' {
		var parts struct {
			EpochSecond, Seconds *int64
			NanoOfSecond, Nanos  int64
			Date                 json.RawMessage `json:"$date"`
		}
		if json.Unmarshal(value, &parts) != nil {
			return 0, false
		}
		switch {
		case parts.EpochSecond != nil:
			return *parts.EpochSecond*1e9 + parts.NanoOfSecond, true
		case parts.Seconds != nil:
			return *parts.Seconds*1e9 + parts.Nanos, true
		case len(parts.Date) > 1 && parts.Date[0] != '{':
			return r.valueTime(key, parts.Date)
		}
		return 0, false
	}
	if value[0] == '"' {
		value = value[1 : len(value)-1]
	}
	if t, n := epoch(value, countDigits(value)); n == len(value) && n > 0 {
		return t, true
	}
	s, n := scanStamp(value, r.layout.order)
	if n == 0 || s.month == 0 && !s.epoch {
		return 0, false
	}
	return r.clock.timestamp(&s), true
}

// jsonText returns the characters of a JSON string, or of an array of bytes, which is how journald encodes invalid UTF-8.
func jsonText(value []byte) ([]byte, bool) {
	if len(value) > 1 && value[0] == '"' && bytes.IndexByte(value, '\\') < 0 {
		return value[1 : len(value)-1], true
	}
	var s string
	if json.Unmarshal(value, &s) == nil {
		return []byte(s), true
	}
	var codes []int
	if json.Unmarshal(value, &codes) != nil {
		return nil, false
	}
	out := make([]byte, len(codes))
	for i, c := range codes {
		out[i] = byte(c)
	}
	return out, true
}

// nextObject returns the next object of an array, or of concatenated objects, in one line.
func (r *Reader) nextObject() ([]byte, error) {
	l := r.lines
	pass := func(n int) {
		l.number += bytes.Count(l.buf[l.at:l.at+n], []byte{'\n'})
		l.skip(n)
	}
	for {
		b := l.buf[l.at:l.end]
		i := 0
		for i < len(b) && (b[i] == ',' || b[i] == '[' || jsonscan.Blanks(b, i) > i) {
			i++
		}
		pass(i)
		switch b = b[i:]; {
		case len(b) == 0:
		case b[0] == ']' || b[0] == '}': // ignore what follows an array of objects
			return nil, io.EOF
		case b[0] != '{':
			return nil, errNoObject
		default:
			if end := jsonscan.ValueEnd(b, 0); end > 0 {
				pass(end)
				var line bytes.Buffer
				err := json.Compact(&line, b[:end])
				return line.Bytes(), err
			}
		}
		size := len(b)
		for l.fill() && l.end-l.at < 2*size { // so that a large object is not scanned again for each read
		}
		switch {
		case l.end-l.at > size || errors.Is(l.err, errQuiet):
		case size > 0 && errors.Is(l.err, io.EOF):
			return nil, errNoObject
		default:
			return nil, l.err
		}
	}
}
