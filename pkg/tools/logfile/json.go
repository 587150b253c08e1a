package logfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strconv"
	"strings"

	"logstore/internal/jsonscan"
	"logstore/pkg/format/logline"
)

// errNoObject is returned for an incomplete or missing object.
var errNoObject = errors.New("not a JSON object")

// timeKeys are the usual names for the timestamp, in order of preference; case is ignored.
var timeKeys = []string{
	"@timestamp", "timestamp", "time", "ts", "eventtime", "datetime", "event_time", "log_time", "logtime", "asctime", "date", "t", "@t",
	"__realtime_timestamp", "_source_realtime_timestamp", "instant", "timemillis", "time_ms", "timestamp_ms", "timestampms", "starttime",
	"start_time", "created_at", "createdat", "published", "receivetimestamp", "when",
}

// objectStamp reads the time of a JSON object.
func (r *Reader) objectStamp(object []byte, s *logline.Stamp) bool {
	best := len(timeKeys) + 1
	var date, timeOfDay []byte
	jsonscan.Each(object, func(key, value []byte) bool {
		var one logline.Stamp
		switch rank := r.cachedKeyRank(key); {
		case rank >= best:
		case r.valueStamp(value, &one) && (rank < len(timeKeys) || !one.Epoch || one.Unix > 1e18 && one.Unix < 2e18):
			*s, best = one, rank
		case rank < len(timeKeys) && timeKeys[rank] == "date":
			date = value
		case rank < len(timeKeys) && timeKeys[rank] == "time":
			timeOfDay = value
		}
		return best > 0
	})
	if best > len(timeKeys) && len(date) > 2 && len(timeOfDay) > 2 {
		return r.valueStamp(bytes.Join([][]byte{date[:len(date)-1], timeOfDay[1:]}, []byte{' '}), s)
	}
	return best <= len(timeKeys)
}

// hasOwnTime reports whether a line is an object with a time, and so an entry rather than a wrapper of entries.
func hasOwnTime(line []byte) (found bool) {
	if jsonscan.ValueEnd(line, 0) > 0 {
		jsonscan.Each(line, func(key, _ []byte) bool {
			found = keyRank(string(key)) < len(timeKeys)
			return !found
		})
	}
	return found
}

// keyRank returns the index of a name in timeKeys. Other names of times follow these, and all other names follow them.
func keyRank(key string) int {
	for i, k := range timeKeys {
		if len(k) == len(key) && strings.EqualFold(k, key) {
			return i
		}
	}
	if namesTime(key) {
		return len(timeKeys)
	}
	return len(timeKeys) + 1
}

// maxKeyRanks limits the names whose rank a Reader caches.
const maxKeyRanks = 10_000

func (r *Reader) cachedKeyRank(key []byte) int {
	rank, ok := r.keyRanks[string(key)]
	if !ok {
		if rank = keyRank(string(key)); len(r.keyRanks) < maxKeyRanks {
			r.keyRanks[string(key)] = rank
		}
	}
	return rank
}

// valueStamp reads a text, a number, or an object of seconds and nanoseconds.
func (r *Reader) valueStamp(value []byte, s *logline.Stamp) bool {
	if len(value) < 2 {
		return false
	}
	if value[0] == '{' {
		var parts struct {
			EpochSecond, Seconds *int64
			NanoOfSecond, Nanos  int64
			Date                 json.RawMessage `json:"$date"`
		}
		switch {
		case json.Unmarshal(value, &parts) != nil:
			return false
		case parts.EpochSecond != nil:
			*s = logline.Stamp{Epoch: true, Unix: *parts.EpochSecond*1e9 + parts.NanoOfSecond}
		case parts.Seconds != nil:
			*s = logline.Stamp{Epoch: true, Unix: *parts.Seconds*1e9 + parts.Nanos}
		default:
			return len(parts.Date) > 1 && parts.Date[0] != '{' && r.valueStamp(parts.Date, s)
		}
		return s.Unix > 1e17 // A smaller one is a duration.
	}
	if value[0] == '"' {
		value, _ = jsonText(value)
		value = bytes.TrimPrefix(value, []byte{'['})
	} else if bytes.ContainsAny(value, "eE") { // 1.7419401011e9
		number, _ := strconv.ParseFloat(string(value), 64) // Zero is no time.
		value = strconv.AppendFloat(nil, number, 'f', -1, 64)
	}
	if unix, n := logline.ScanEpoch(value); n == len(value) && n > 0 {
		*s = logline.Stamp{Epoch: true, Unix: unix}
		return true
	}
	return s.Scan(value, r.order) > 0 && s.Dated()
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

// nextObject returns the next object of arrays, or of concatenated objects, in one line. Of an object that wraps an
// array, it skips the members that are texts and numbers.
func (r *Reader) nextObject() ([]byte, error) {
	l := r.lines
	pass := func(n int) {
		l.number += bytes.Count(l.buf[l.at:l.at+n], []byte{'\n'})
		l.skip(n)
	}
	for {
		b := l.buf[l.at:l.end]
		i := 0
		for ; i < len(b) && (bytes.IndexByte([]byte(",:[]}"), b[i]) >= 0 || jsonscan.Blanks(b, i) > i); i++ {
			switch b[i] {
			case '[':
				r.arrays++
			case ']':
				r.arrays--
			case '}':
				r.inWrapper = false
			}
		}
		pass(i)
		b = b[i:]
		switch outside := r.wrapped && r.arrays == 0; {
		case len(b) == 0:
		case outside && arrayIn(b) > 0:
			pass(arrayIn(b))
			r.inWrapper = true
			continue
		case b[0] != '{' && !(outside && r.inWrapper):
			return nil, errNoObject
		case b[0] != '{':
			if end := jsonscan.ValueEnd(b, 0); end > 0 && end < len(b) {
				pass(end)
				continue
			}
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
