package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// TimeRange is the time range of a look-up, from Start (inclusive) to End (exclusive).
type TimeRange struct{ Start, End time.Time }

// with returns the parameters of the time range and others.
func (s TimeRange) with(pairs ...string) url.Values {
	return parameters(append(pairs, "start", nanos(s.Start), "end", nanos(s.End))...)
}

// Labels returns the names of labels, sorted; query may be a selector that limits the streams, or empty.
func (c *Client) Labels(ctx context.Context, query string, span TimeRange) ([]string, error) {
	return c.list(ctx, "/loki/api/v1/labels", query, span)
}

// LabelValues returns the values of a label, sorted.
func (c *Client) LabelValues(ctx context.Context, name, query string, span TimeRange) ([]string, error) {
	return c.list(ctx, "/loki/api/v1/label/"+url.PathEscape(name)+"/values", query, span)
}

func (c *Client) list(ctx context.Context, path, query string, span TimeRange) ([]string, error) {
	var a struct{ Data []string }
	err := c.get(ctx, path, span.with("query", query), &a)
	return a.Data, err
}

// Series returns the label sets of the streams that any of the selectors matches.
func (c *Client) Series(ctx context.Context, selectors []string, span TimeRange) ([]map[string]string, error) {
	v := span.with()
	v["match[]"] = selectors
	var a struct{ Data []map[string]string }
	err := c.get(ctx, "/loki/api/v1/series", v, &a)
	return a.Data, err
}

// IndexStats is the size of a selector's streams in the index.
type IndexStats struct {
	Streams int64 `json:"streams"`
	Chunks  int64 `json:"chunks"`
	Bytes   int64 `json:"bytes"`
	Entries int64 `json:"entries"`
}

// Stats returns the size of a selector's streams in the index.
func (c *Client) Stats(ctx context.Context, query string, span TimeRange) (IndexStats, error) {
	var a IndexStats
	err := c.get(ctx, "/loki/api/v1/index/stats", span.with("query", query), &a)
	return a, err
}

// VolumeRequest requests the number of bytes by series or by label.
type VolumeRequest struct {
	Query string
	TimeRange
	Limit        int
	TargetLabels []string
	// ByLabels groups by label names instead of series.
	ByLabels bool
	// Step is the interval between points; 0: one point for the whole range.
	Step time.Duration
}

// Volume returns bytes, as a vector or a matrix.
func (c *Client) Volume(ctx context.Context, r VolumeRequest) (*Result, error) {
	v := r.with("query", r.Query, "limit", count(r.Limit), "targetLabels", strings.Join(r.TargetLabels, ","), "step", seconds(r.Step))
	if r.ByLabels {
		v.Set("aggregateBy", "labels")
	}
	path := "/loki/api/v1/index/volume"
	if r.Step > 0 {
		path += "_range"
	}
	return c.query(ctx, Request{Method: http.MethodGet, Path: path, Query: v})
}

// Field is a field that was found in lines.
type Field struct {
	Label       string   `json:"label"`
	Type        string   `json:"type"`
	Cardinality int      `json:"cardinality"`
	Parsers     []string `json:"parsers"`
}

// FieldSearch says where fields are looked for.
type FieldSearch struct {
	// Limit bounds the fields or values, and LineLimit the newest lines that are sampled.
	Limit, LineLimit int
	// Catalogue adds the fields of all other lines. Loki ignores it.
	Catalogue bool
}

func (s FieldSearch) parameters(query string, span TimeRange) url.Values {
	return span.with("query", query, "limit", count(s.Limit), "line_limit", count(s.LineLimit), "catalogue", strconv.FormatBool(s.Catalogue))
}

// DetectedFields returns the fields in the lines of a query.
func (c *Client) DetectedFields(ctx context.Context, query string, span TimeRange, search FieldSearch) ([]Field, error) {
	var a struct{ Fields []Field }
	err := c.get(ctx, "/loki/api/v1/detected_fields", search.parameters(query, span), &a)
	return a.Fields, err
}

// DetectedFieldValues returns the values of a field in the newest lines of a query.
func (c *Client) DetectedFieldValues(ctx context.Context, name, query string, span TimeRange, search FieldSearch) ([]string, error) {
	var a struct{ Values []string }
	err := c.get(ctx, "/loki/api/v1/detected_field/"+url.PathEscape(name)+"/values", search.parameters(query, span), &a)
	return a.Values, err
}

// Delete is a request to remove lines.
type Delete struct {
	ID        string  `json:"request_id"`
	StartTime float64 `json:"start_time"` // seconds, as all times here
	EndTime   float64 `json:"end_time"`
	Query     string  `json:"query"`
	Status    string  `json:"status"`
	CreatedAt float64 `json:"created_at"`
}

const deletePath = "/loki/api/v1/delete"

// Deletes lists the delete requests, oldest first.
func (c *Client) Deletes(ctx context.Context) ([]Delete, error) {
	var list []Delete
	err := c.get(ctx, deletePath, nil, &list)
	return list, err
}

// CreateDelete requests the deletion of the lines of a query and returns the request's ID, or "" if the store
// returns none. maxInterval splits a request with line filters; 0: the store's default. A span without an end
// reaches up to the present of the store.
func (c *Client) CreateDelete(ctx context.Context, lines DeletedLines, span TimeRange, maxInterval time.Duration) (string, error) {
	v := deleteParameters(lines, span, maxInterval)
	_, h, err := c.Do(ctx, Request{Method: http.MethodPost, Path: deletePath, Query: v})
	return h.Get("X-Delete-Request-ID"), err
}

// DeletedLines selects the lines of a delete request.
type DeletedLines struct {
	Text     string // LogQL, or with IsSearch a search
	IsSearch bool
}

func deleteParameters(lines DeletedLines, span TimeRange, maxInterval time.Duration) url.Values {
	v := parameters("start", deleteTime(span.Start))
	if lines.IsSearch {
		v.Set("search", lines.Text) // Without a query, a store that knows no searches refuses the request.
	} else {
		v.Set("query", lines.Text)
	}
	if !span.End.IsZero() {
		v.Set("end", deleteTime(span.End))
	}
	if maxInterval > 0 {
		v.Set("max_interval", maxInterval.String())
	}
	return v
}

// CancelDelete cancels a request; with force, even if it is partly processed.
func (c *Client) CancelDelete(ctx context.Context, id string, force bool) error {
	v := url.Values{"request_id": {id}}
	if force {
		v.Set("force", "true")
	}
	_, _, err := c.Do(ctx, Request{Method: http.MethodDelete, Path: deletePath, Query: v})
	return err
}

// deleteTime formats a bound of a delete request. Unix times may not have a fraction there.
func deleteTime(t time.Time) string {
	if t.Nanosecond() != 0 {
		return t.UTC().Format(time.RFC3339Nano)
	}
	return strconv.FormatInt(t.Unix(), 10)
}
