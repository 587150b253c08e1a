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
}

// Changed compares the lines of a query between two times. read is the number of lines read, of the total.
func (c *Client) Changed(ctx context.Context, query string, now, other TimeRange, limit int) (list []Change, read, of int64, err error) {
	values := now.with("query", query, "other_start", nanos(other.Start), "other_end", nanos(other.End), "limit", count(limit))
	body, _, err := c.Do(ctx, Request{Method: http.MethodGet, Path: "/logstore/api/v1/changed", Query: values})
	if err != nil {
		return nil, 0, 0, err
	}
	for line := range bytes.Lines(body) {
		var one struct {
			Change
			Read, Of int64
			Error    string
		}
		if err := json.Unmarshal(line, &one); err != nil {
			return nil, 0, 0, fmt.Errorf("cannot read the answer: %w", err)
		}
		switch {
		case one.Error != "":
			return nil, 0, 0, errors.New(one.Error)
		case one.Kind != "":
			list = append(list, one.Change)
		default:
			read, of = one.Read, one.Of
		}
	}
	return list, read, of, nil
}
