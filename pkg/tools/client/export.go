package client

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

const (
	exportPath = "/logstore/api/v1/export"
	// maxRecord limits one line of an export, in bytes.
	maxRecord = 1 << 30
)

// errCutShort is the error of an export without its last record. A proxy may end such a response cleanly.
var errCutShort = errors.New("the export was cut short")

// ExportRequest asks for the entries of a log query in one response. A Limit of 0 means all entries.
type ExportRequest struct {
	Range
	// LinesOnly lets the store leave out the labels of each entry that is alone at its timestamp.
	LinesOnly bool
	// Reached, if it is not nil, is told how far the store has searched while it finds nothing.
	Reached func(time.Time)
}

// Export reads the response to an ExportRequest. It makes no retries, because only its caller knows which entries have
// been used. It is not safe for concurrent use.
type Export struct {
	client  *Client
	request ExportRequest
	cancel  context.CancelCauseFunc
	body    io.Closer
	records *bufio.Scanner
	entries int
	summary *Result
}

// exportRecord is one line of the response: an entry, a warning, the time reached, or the final status.
type exportRecord struct {
	Timestamp *int64          `json:"timestamp,string"`
	Line      string          `json:"line"`
	Labels    json.RawMessage `json:"labels"`

	Metadata map[string]string `json:"structuredMetadata"`
	Parsed   map[string]string `json:"parsed"`

	Warning string `json:"warning"`
	Reached int64  `json:"reached,string"`

	Status   string          `json:"status"`
	Warnings []string        `json:"warnings"`
	Stats    json.RawMessage `json:"stats"`
	Explain  Explanation     `json:"explain"`
	Code     int             `json:"code"`
	Error    string          `json:"error"`
}

// Export starts an export, which the caller must close. It fails if the store or its gateway lacks the route.
func (c *Client) Export(ctx context.Context, r *ExportRequest) (*Export, error) {
	// As for other queries, lines that may be missing cause a warning and no error.
	params := TimeRange{r.Start, r.End}.with(
		"query", r.Query, "limit", count(r.Limit), "direction", r.Direction, "incomplete", "ok")
	if r.Explain {
		params.Set("explain", "true")
	}
	if r.LinesOnly {
		params.Set("labels", "false")
	}

	ctx, cancel := context.WithCancelCause(ctx)
	e := &Export{client: c, request: *r, cancel: cancel}
	stop := e.startTimeout()
	defer stop()
	header := http.Header{encodingFlags: {categorizeLabels}}
	resp, err := c.send(ctx, Request{Method: http.MethodGet, Path: exportPath, Query: params, Header: header})
	if err != nil {
		cancel(nil)
		return nil, err
	}
	e.body, e.records = resp.Body, bufio.NewScanner(resp.Body)
	e.records.Buffer(make([]byte, 64<<10), maxRecord)
	if kind := resp.Header.Get("Content-Type"); !strings.HasPrefix(kind, "application/x-ndjson") {
		e.Close()
		return nil, fmt.Errorf("%s%s answers with %q instead of JSON lines", c.Address(), exportPath, kind)
	}
	return e, nil
}

// startTimeout applies Config.Timeout to one wait for the store. The whole export may take any time.
func (e *Export) startTimeout() (stop func() bool) {
	if e.client.cfg.Timeout <= 0 {
		return func() bool { return true }
	}
	return time.AfterFunc(e.client.cfg.Timeout, func() { e.cancel(context.DeadlineExceeded) }).Stop
}

// Close ends the request.
func (e *Export) Close() {
	e.cancel(nil)
	_ = e.body.Close() // Nothing was written.
}

// Summary returns the statistics and the explanation, or nil before the store has confirmed the end of the export.
func (e *Export) Summary() *Result { return e.summary }

// Read returns the next n entries. It returns fewer only if the store has confirmed that there are no more. After an
// error, the export can only be closed.
func (e *Export) Read(n int) ([]Entry, error) {
	stop := e.startTimeout()
	defer stop()

	var entries []Entry
	streams := map[string]map[string]string{}
	for e.summary == nil {
		// The caller does not come back after the last entry that it has asked for, and would miss the final status.
		atLimit := e.request.Limit > 0 && e.entries == e.request.Limit
		if len(entries) >= n && !atLimit {
			break
		}
		record, err := e.next()
		if err != nil {
			return nil, err
		}
		if record.Timestamp == nil {
			if err := e.note(record); err != nil {
				return nil, err
			}
			continue
		}
		entry, err := record.entry(streams)
		if err != nil {
			return nil, err
		}
		if !e.request.Categorize {
			entry = entry.Uncategorized()
		}
		entries = append(entries, entry)
		e.entries++
	}
	return entries, nil
}

func (e *Export) next() (*exportRecord, error) {
	var record exportRecord
	if e.records.Scan() && json.Unmarshal(e.records.Bytes(), &record) == nil {
		return &record, nil
	}
	if err := e.records.Err(); err != nil {
		return nil, e.client.unreachable(err)
	}
	return nil, e.client.unreachable(errCutShort)
}

// entry returns the record's entry. streams has the labels that were decoded before, by their JSON.
func (r *exportRecord) entry(streams map[string]map[string]string) (Entry, error) {
	labels, known := streams[string(r.Labels)]
	if !known && len(r.Labels) > 0 {
		if err := json.Unmarshal(r.Labels, &labels); err != nil {
			return Entry{}, fmt.Errorf("cannot read the labels of an exported entry: %w", err)
		}
		streams[string(r.Labels)] = labels
	}
	return Entry{Timestamp: *r.Timestamp, Labels: labels, Line: r.Line, Metadata: r.Metadata, Parsed: r.Parsed}, nil
}

// note handles a record that is no entry. A newer store may send further kinds, which are ignored.
func (e *Export) note(r *exportRecord) error {
	switch {
	case r.Warning != "":
		e.client.cfg.Warn(r.Warning)
	case r.Reached != 0 && e.request.Reached != nil:
		e.request.Reached(time.Unix(0, r.Reached))
	case r.Status == "complete" || r.Status == "incomplete":
		for _, warning := range r.Warnings {
			e.client.cfg.Warn(warning)
		}
		e.summary = &Result{Type: Streams, Stats: r.Stats, Explain: r.Explain}
	case r.Status != "":
		return &StatusError{Status: r.Code, Path: exportPath, Message: r.Error, Stored: -1}
	}
	return nil
}
