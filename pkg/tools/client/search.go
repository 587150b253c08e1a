package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
)

// ErrNoSearches is wrapped by the error of a store without the route for searches, such as Loki.
var ErrNoSearches = errors.New("this store does not support the search syntax: write LogQL, or upgrade the store")

// Translation is the LogQL of a search.
type Translation struct {
	LogQL string
	// Notes say what the store has assumed, and Suggestions are searches that may have been meant.
	Notes, Suggestions []string
}

// Search returns the LogQL of a search. With lookups it returns only notes, which say what the lines of the time range
// lack.
func (c *Client) Search(ctx context.Context, text string, span TimeRange, lookups bool) (Translation, error) {
	values := span.with()
	values.Set("q", text) // also if it is empty
	values.Set("lookups", "false")
	if lookups {
		values.Set("lookups", "only")
		values.Set("pipes", "true") // Only the notes are used, so no pipe gets lost.
	}
	c.addZone(values, span)
	var out Translation
	warned := map[string]bool{}
	err := c.OnWarning(func(w string) { warned[w] = true }).get(ctx, "/logstore/api/v1/search", values, &out)
	// This route repeats its warnings among the notes.
	out.Notes = slices.DeleteFunc(out.Notes, func(note string) bool { return warned[note] })
	if refused := (*StatusError)(nil); errors.As(err, &refused) && refused.Status == http.StatusNotFound {
		return out, fmt.Errorf("%w: %w", ErrNoSearches, err)
	}
	return out, err
}
