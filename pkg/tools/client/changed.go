package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
)

// Change is a difference between the lines of two times. Now and Other are shares of the lines of its service; for numbers
// they are 95th percentiles.
type Change struct {
	Kind, Service, Name, Value, Level string
	Lines                             int64
	Now, Other                        float64
	With                              []string
	Since                             string
	// Change says what happened, such as new, gone or more. A store of an earlier release leaves it empty.
	Change string
	// Whole is set if the change is about all lines of the service.
	Whole       bool
	Unit        string
	Median      float64
	OtherMedian float64 `json:"other_median"`
	OtherLines  int64   `json:"other_lines"`
	OtherLevel  string  `json:"other_level"`
	// Also are further values or patterns that changed with this one. AlsoCount includes those that are not listed.
	Also      []struct{ Service, Value, Change, LogQL string }
	AlsoCount int `json:"also_count"`
	LogQL     string
}

// Comparison is the result of comparing two times.
type Comparison struct {
	Changes []Change
	// Read is the number of lines that were read, of a total of Of.
	Read     int64
	Of       int64
	Warnings []string
}

// Changed compares the lines of a query between two times.
func (c *Client) Changed(ctx context.Context, query string, now, other TimeRange, limit int) (out Comparison, err error) {
	values := now.with("query", query, "other_start", nanos(other.Start), "other_end", nanos(other.End), "limit", count(limit))
	body, _, err := c.Do(ctx, Request{Method: http.MethodGet, Path: "/logstore/api/v1/changed", Query: values})
	if err != nil {
		return Comparison{}, err
	}
	for line := range bytes.Lines(body) {
		var one struct {
			Comparison
			Error string
		}
		var change Change
		if err := errors.Join(json.Unmarshal(line, &one), json.Unmarshal(line, &change)); err != nil {
			return Comparison{}, fmt.Errorf("cannot read the answer: %w", err)
		}
		switch {
		case one.Error != "":
			return Comparison{}, errors.New(one.Error)
		case change.Kind != "":
			out.Changes = append(out.Changes, change)
		default:
			out.Read, out.Of, out.Warnings = one.Read, one.Of, one.Warnings
		}
	}
	return out, nil
}
