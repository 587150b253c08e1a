package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"
)

// Direction of a log query.
const (
	Forward  = "forward"
	Backward = "backward"
)

// Range is a query over a time range, from Start (inclusive) to End (exclusive).
type Range struct {
	Query      string
	Start, End time.Time
	// Limit is the maximum number of entries of a log query.
	Limit     int
	Direction string
	// Step is the interval between the points of a metric query; 0: the store's default. Interval returns one entry
	// of a log query per interval.
	Step, Interval time.Duration
	// Categorize separates metadata from labels, and leaves out labels that the query added.
	Categorize bool
	// Explain requests an explanation of the execution.
	Explain bool
}

// The client always asks for categorized labels, and merges them itself. Otherwise the store splits a stream by its
// metadata and parsed labels, such as the level, which loses the order of lines with the same timestamp.
const (
	encodingFlags    = "X-Loki-Response-Encoding-Flags"
	categorizeLabels = "categorize-labels"
)

// Kinds of results.
const (
	Streams = "streams"
	Matrix  = "matrix"
	Vector  = "vector"
	Scalar  = "scalar"
)

// Stream holds entries of one stream. A store that cannot categorize labels returns one for each set of labels.
type Stream struct {
	Labels map[string]string `json:"stream"`
	Values []Entry           `json:"values"` // without Labels
}

// Entry is one line with its labels, which several entries may share.
type Entry struct {
	Timestamp int64 // nanoseconds since 1970
	Labels    map[string]string
	Line      string
	// Metadata is separate from Labels only with Range.Categorize.
	Metadata map[string]string
	// Parsed are the labels that the query added, with Range.Categorize.
	Parsed map[string]string
	// Stream has the labels of the stream alone, if Uncategorized has added others to Labels.
	Stream map[string]string
}

// Uncategorized returns the entry with its metadata and its parsed labels among its labels.
func (e *Entry) Uncategorized() Entry {
	all, stream := e.Labels, e.Stream
	if more := len(e.Metadata) + len(e.Parsed); more > 0 {
		all = make(map[string]string, len(e.Labels)+more)
		maps.Copy(all, e.Metadata)
		maps.Copy(all, e.Parsed)
		maps.Copy(all, e.Labels)
		stream = e.Labels
	}
	return Entry{Timestamp: e.Timestamp, Labels: all, Line: e.Line, Stream: stream}
}

// UnmarshalJSON reads an array of a time, a line and optional categorized labels.
func (e *Entry) UnmarshalJSON(text []byte) error {
	var at string
	var third struct {
		Metadata map[string]string `json:"structuredMetadata"`
		Parsed   map[string]string `json:"parsed"`
	}
	if err := json.Unmarshal(text, &[]any{&at, &e.Line, &third}); err != nil {
		return err
	}
	var err error
	if e.Timestamp, err = strconv.ParseInt(at, 10, 64); err != nil {
		return fmt.Errorf("an entry has an invalid timestamp %q", at)
	}
	e.Metadata, e.Parsed = third.Metadata, third.Parsed
	return nil
}

// Explanation describes the execution of a query. It has no parts if the store returns none.
type Explanation struct {
	Parts []ExplainedPart
	// BucketRequests and BucketBytes count all that the query asked of the bucket.
	BucketRequests int64 `json:"bucket_requests"`
	BucketBytes    int64 `json:"bucket_bytes"`
}

// ExplainedReason counts the blocks that were decompressed for one reason.
type ExplainedReason struct {
	Reason string
	Text   string
	Blocks int64
}

// ExplainedPart is a selector with its stages.
type ExplainedPart struct {
	Query           string
	Streams, Chunks int64
	// Blocks counts blocks by what answered them: index, ruled_out, skip_index, columns, vocabulary, lines. BytesRead
	// is how many bytes of them were decompressed.
	Blocks    map[string]int64
	BytesRead int64 `json:"bytes_read"`
	LinesRead int64 `json:"lines_read"`
	Reasons   []ExplainedReason
	Advice    []string
}

// Result is the answer of a query. Type determines which of the fields for results is set.
type Result struct {
	Type    string
	Streams []Stream
	Matrix  model.Matrix
	Vector  model.Vector
	Scalar  *model.Scalar
	Stats   json.RawMessage
	Explain Explanation

	// categorized is Range.Categorize.
	categorized bool
}

// Entries returns all entries, stream by stream, in the store's order.
func (r *Result) Entries() []Entry { return entriesOf(r.Streams, r.categorized) }

func entriesOf(streams []Stream, categorized bool) []Entry {
	total := 0
	for _, s := range streams {
		total += len(s.Values)
	}

	out := make([]Entry, 0, total)
	for _, s := range streams {
		for i, e := range s.Values {
			e.Labels = s.Labels
			switch {
			case categorized:
			case i > 0 && maps.Equal(e.Metadata, s.Values[i-1].Metadata) && maps.Equal(e.Parsed, s.Values[i-1].Parsed):
				// Most lines have the labels of the line before, and share its map.
				before := &out[len(out)-1]
				e = Entry{Timestamp: e.Timestamp, Labels: before.Labels, Line: e.Line, Stream: before.Stream}
			default:
				e = e.Uncategorized()
			}
			out = append(out, e)
		}
	}
	return out
}

type queryAnswer struct {
	Data struct {
		ResultType string          `json:"resultType"`
		Result     json.RawMessage `json:"result"`
		Stats      json.RawMessage `json:"stats"`
		Explain    Explanation     `json:"explain"`
	} `json:"data"`
}

// QueryRange runs a query over a time range.
func (c *Client) QueryRange(ctx context.Context, r Range) (*Result, error) {
	v := TimeRange{r.Start, r.End}.with("query", r.Query, "limit", count(r.Limit), "direction", r.Direction, "step", seconds(r.Step), "interval", seconds(r.Interval))
	if r.Explain {
		v.Set("explain", "true")
	}
	header := http.Header{encodingFlags: {categorizeLabels}}
	result, err := c.query(ctx, Request{Method: http.MethodGet, Path: "/loki/api/v1/query_range", Query: v, Header: header})
	if err == nil {
		result.categorized = r.Categorize
	}
	return result, err
}

// Query runs a metric query at one time.
func (c *Client) Query(ctx context.Context, query string, at time.Time, limit int, explain bool) (*Result, error) {
	v := parameters("query", query, "time", nanos(at), "limit", count(limit))
	if explain {
		v.Set("explain", "true")
	}
	return c.query(ctx, Request{Method: http.MethodGet, Path: "/loki/api/v1/query", Query: v})
}

func (c *Client) query(ctx context.Context, request Request) (*Result, error) {
	var a queryAnswer
	if err := c.fetch(ctx, request, &a); err != nil {
		return nil, err
	}
	r := &Result{Type: a.Data.ResultType, Stats: a.Data.Stats, Explain: a.Data.Explain}
	var err error
	switch r.Type {
	case Streams:
		err = json.Unmarshal(a.Data.Result, &r.Streams)
	case Matrix:
		err = json.Unmarshal(a.Data.Result, &r.Matrix)
	case Vector:
		err = json.Unmarshal(a.Data.Result, &r.Vector)
	case Scalar:
		r.Scalar = &model.Scalar{}
		err = json.Unmarshal(a.Data.Result, r.Scalar)
	default:
		err = fmt.Errorf("unknown result type %q", r.Type)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the response from %s%s: %w", c.Address(), request.Path, err)
	}
	return r, nil
}

func nanos(t time.Time) string { return strconv.FormatInt(t.UnixNano(), 10) }

// seconds formats a duration, and 0 as "".
func seconds(d time.Duration) string {
	if d <= 0 {
		return ""
	}
	return strconv.FormatFloat(d.Seconds(), 'f', -1, 64)
}

// count formats a number, and 0 as "".
func count(n int) string {
	if n <= 0 {
		return ""
	}
	return strconv.Itoa(n)
}

// parameters returns query parameters from names and values, without those whose value is empty.
func parameters(pairs ...string) url.Values {
	v := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			v.Set(pairs[i], pairs[i+1])
		}
	}
	return v
}

var entriesLimit = regexp.MustCompile(`max_entries_limit_per_query \(\d+ > (\d+)\)`)

// EntriesLimit returns the limit of entries per query, if err says that a query exceeded it.
func EntriesLimit(err error) (int, bool) {
	var refused *StatusError
	if !errors.As(err, &refused) {
		return 0, false
	}
	m := entriesLimit.FindStringSubmatch(refused.Message)
	if m == nil {
		return 0, false
	}
	n, err := strconv.Atoi(m[1])
	return n, err == nil && n > 0
}

// tooLong is in the error of stores for a time range longer than max_query_length.
const tooLong = "query time range exceeds the limit"

// TooLong reports whether a query failed because its time range is too long, or has too many points.
func TooLong(err error) bool {
	var refused *StatusError
	return errors.As(err, &refused) && (strings.Contains(refused.Message, tooLong) || strings.Contains(refused.Message, "exceeded maximum resolution of"))
}
