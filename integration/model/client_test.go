//go:build linux

package model

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
)

// response is what a client gets. Its status is 0 if the request got no answer.
type response struct {
	status int
	header http.Header
	body   []byte
}

func (r response) String() string {
	return fmt.Sprintf("%d %s", r.status, bytes.TrimSpace(r.body[:min(len(r.body), 600)]))
}

// unavailable reports whether the store has said that it cannot answer now.
func (r response) unavailable() bool { return r.status == 0 || r.status >= 500 }

// warnings returns the warnings of an answer.
func (r response) warnings() []string {
	var body struct{ Warnings []string }
	if bytes.Contains(r.body, []byte(`"warnings"`)) {
		_ = json.Unmarshal(r.body, &body)
	}
	return body.Warnings
}

func urlOf(m *member, path string, params url.Values) string {
	return "http://" + m.ip.String() + ":3100" + path + "?" + params.Encode()
}

// send sends a request to a member, as a client that reaches all members.
func (w *world) send(m *member, tenant, method, path string, params url.Values, body []byte) response {
	req, err := http.NewRequest(method, urlOf(m, path, params), bytes.NewReader(body))
	w.must(err)
	req.Header = headersOf(tenant)
	req.Header.Set("Content-Type", "application/json")
	resp, err := w.client.Do(req)
	if err == nil {
		defer resp.Body.Close()
		body, err = io.ReadAll(resp.Body)
	}
	if err != nil {
		return response{body: []byte(err.Error())}
	}
	return response{status: resp.StatusCode, header: resp.Header, body: body}
}

func nanos(t time.Time) string { return strconv.FormatInt(t.UnixNano(), 10) }

// jsonStream is a stream in a push, in the answer to a log query, or in a frame of a tail.
type jsonStream struct {
	Stream map[string]string `json:"stream"`
	Values [][]any           `json:"values"`
}

func pushBody(lines []*line, variant string) []byte {
	var streams []*jsonStream
	byLabels := map[string]*jsonStream{}
	for _, l := range lines {
		sent := l.sentStream()
		s := byLabels[sent.String()]
		if s == nil {
			s = &jsonStream{Stream: sent.Map()}
			byLabels[sent.String()], streams = s, append(streams, s)
		}
		metadata := map[string]string{}
		for _, p := range l.Metadata {
			metadata[p.Name] = p.Value
		}
		if variant == asRelease070 {
			metadata[logline.DetectedLevel] = detectLevel(&l.Entry, variant)
		}
		s.Values = append(s.Values, []any{strconv.FormatInt(l.Timestamp, 10), l.Line, metadata})
	}
	body, _ := json.Marshal(map[string]any{"streams": streams})
	return body
}

func decodeStreams(streams []jsonStream) engine.Streams {
	out := make(engine.Streams, len(streams))
	for i, s := range streams {
		out[i].Labels = labels.FromMap(s.Stream)
		for _, v := range s.Values {
			at, _ := strconv.ParseInt(v[0].(string), 10, 64)
			out[i].Entries = append(out[i].Entries, engine.LogEntry{Timestamp: at, Line: v[1].(string)})
		}
	}
	return out
}

// value decodes the answer to a query. All samples are returned as a matrix.
func (r response) value() (engine.Value, error) {
	if r.status != http.StatusOK {
		if strings.Contains(string(r.body), engine.ErrDuplicateSeries.Error()) {
			return nil, engine.ErrDuplicateSeries
		}
		return nil, errors.New(string(r.body))
	}
	var body struct {
		Data struct {
			ResultType string
			Result     []struct {
				jsonStream
				Metric map[string]string
				Value  []any
			}
		}
	}
	if err := json.Unmarshal(r.body, &body); err != nil {
		return nil, err
	}
	var (
		streams []jsonStream
		matrix  engine.Matrix
	)
	for _, s := range body.Data.Result {
		if body.Data.ResultType == "streams" {
			streams = append(streams, s.jsonStream)
			continue
		}
		if s.Value != nil {
			s.Values = [][]any{s.Value}
		}
		series := engine.Series{Labels: labels.FromMap(s.Metric)}
		for _, p := range s.Values {
			v, err := strconv.ParseFloat(p[1].(string), 64)
			if err != nil {
				return nil, err
			}
			series.Points = append(series.Points, engine.Point{T: int64(p[0].(float64)*1000 + 0.5), V: v})
		}
		matrix = append(matrix, series)
	}
	if body.Data.ResultType == "streams" {
		return decodeStreams(streams), nil
	}
	return matrix, nil
}

// metric returns the sum of the series of a metric on a member's page of metrics.
func metric(page []byte, name string) (sum int) {
	for line := range strings.Lines(string(page)) {
		if rest, ok := strings.CutPrefix(line, name); ok && (rest[0] == ' ' || rest[0] == '{') {
			v, _ := strconv.ParseFloat(strings.TrimSpace(rest[strings.LastIndex(rest, " "):]), 64)
			sum += int(v)
		}
	}
	return sum
}
