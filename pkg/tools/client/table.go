package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"logstore/pkg/analysis/search"
)

// Table is the result of a search with pipes: columns and rows, or else entries in their order.
type Table struct {
	Translation
	search.Result
	Entries []Entry `json:"-"`
}

// In returns a client whose searches group and show times in a zone.
func (c *Client) In(zone *time.Location) *Client {
	zoned := *c
	zoned.zone = zone
	return &zoned
}

func (c *Client) addZone(values url.Values, span TimeRange) {
	if c.zone != nil {
		values.Set("tz", search.OffsetsOf(c.zone, span.Start, span.End))
	}
}

// Table runs the search r.Query with its pipes. With lookups, the notes also say what the lines of the time range lack.
func (c *Client) Table(ctx context.Context, r *Range, lookups bool) (*Table, error) {
	values := TimeRange{r.Start, r.End}.with(
		"q", r.Query, "limit", count(r.Limit), "direction", r.Direction, "lookups", strconv.FormatBool(lookups))
	c.addZone(values, TimeRange{r.Start, r.End})
	var out struct {
		Table
		Streams []Stream `json:"lines"`
	}
	warned := map[string]bool{}
	err := c.OnWarning(func(w string) { warned[w] = true }).get(ctx, "/logstore/api/v1/search/table", values, &out)
	// The warning of a doubtful table is one of its notes.
	out.Notes = slices.DeleteFunc(out.Notes, func(note string) bool { return warned[note] })
	if refused, ok := errors.AsType[*StatusError](err); ok && refused.Status == http.StatusNotFound {
		return nil, fmt.Errorf("this store cannot run pipes such as stats or sort; write LogQL, or "+
			"upgrade the store: %w", err)
	}
	out.Entries = entriesOf(out.Streams, r.Categorize)
	return &out.Table, err
}
