package logcli

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/tools/client"
)

// isWords reports whether a text is not LogQL, but words to search for.
func isWords(text string) bool {
	if strings.TrimSpace(text) == "" || strings.ContainsAny(text, "{}()[]|=!<>`") {
		return false
	}
	_, err := syntax.Parse(text)
	return err != nil
}

// searchWords returns the query for lines that contain all words, ignoring case; quoted words stay together. It
// searches all streams with the label that covers the most bytes.
func searchWords(ctx context.Context, cl *client.Client, span client.TimeRange, text string) (string, error) {
	label, err := commonLabel(ctx, cl, span)
	if err != nil {
		return "", err
	}
	return "{" + label + `=~".+"}` + wordFilters(text), nil
}

// wordFilters returns a line filter for each word of a text.
func wordFilters(text string) string {
	var query strings.Builder
	for i, part := range strings.Split(text, `"`) {
		words := strings.Fields(part)
		if i%2 == 1 {
			words = []string{part}
		}
		for _, w := range words {
			if w != "" {
				query.WriteString(" |~ " + strconv.Quote("(?i)"+regexp.QuoteMeta(w)))
			}
		}
	}
	return query.String()
}

// commonLabel returns the label that the most bytes have. If the store has no volume statistics, it compares the label
// names. A time range that is too long for the store is asked for in parts.
func commonLabel(ctx context.Context, cl *client.Client, span client.TimeRange) (string, error) {
	bytes := map[string]float64{}
	err := inParts(span, time.Millisecond, client.Forward, func(part client.TimeRange) error {
		r, err := cl.Volume(ctx, client.VolumeRequest{Query: "{}", TimeRange: part, ByLabels: true, Limit: 100})
		if err != nil {
			return err
		}
		for _, s := range r.Vector {
			for name := range s.Metric {
				bytes[string(name)] += float64(s.Value)
			}
		}
		return nil
	})
	names := slices.Sorted(maps.Keys(bytes))
	if err != nil || len(names) == 0 {
		clear(bytes)
		names, err = listLabels(ctx, cl, span, "", "")
	}
	if err != nil || len(names) == 0 {
		return searchexpr.ServiceName, err // there are no streams: the query returns nothing
	}
	return searchexpr.CommonLabel(names, bytes), nil
}
