package main

import (
	"encoding/json"
	"flag"
	"log"
	"os"
	"strings"
	"time"

	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
)

type entry struct {
	Labels    map[string]string `json:"labels"`
	Timestamp int64             `json:"timestamp"`
	Line      string            `json:"line"`
	Metadata  map[string]string `json:"metadata"`
}

type corpus struct {
	Entries []entry  `json:"entries"`
	Queries []string `json:"queries"`
}

func main() {
	first := flag.Uint64("seed", 1, "the first seed")
	seeds := flag.Uint64("seeds", 1, "the number of seeds")
	entries := flag.Int("entries", 1000, "the entries of each seed")
	queries := flag.Int("queries", 50, "the queries of each seed")
	span := flag.Duration("span", time.Hour, "the time that the entries cover")
	flag.Parse()

	out := json.NewEncoder(os.Stdout)
	for n := range *seeds {
		r := refeval.NewRandom(*first + n)
		c := corpus{Entries: drawEntries(r, *entries, *span), Queries: drawQueries(r, *queries)}
		if err := out.Encode(c); err != nil {
			log.Fatal(err)
		}
	}
}

func drawEntries(r refeval.Random, count int, span time.Duration) (entries []entry) {
	for _, e := range r.Entries(count, 0, span) {
		metadata := map[string]string{}
		for _, pair := range e.Metadata {
			metadata[pair.Name] = pair.Value
		}
		entries = append(entries, entry{
			Labels:    e.Stream.Map(),
			Timestamp: e.Timestamp,
			Line:      e.Line,
			Metadata:  metadata,
		})
	}
	return entries
}

func drawQueries(r refeval.Random, count int) (queries []string) {
	kinds := []func() string{
		r.LogQuery,
		r.WithSearches().LogQuery,
		r.Ranked,
		r.OverSeries,
		func() string { return r.MetricQuery(r.IntN(3)) },
		func() string { return r.WithSearches().MetricQuery(0) },
		func() string {
			query, _ := r.Panel()
			return query
		},
	}
	for n := range count {
		draw := kinds[n%len(kinds)]
		query := draw()
		for isNew(query) {
			query = draw()
		}
		queries = append(queries, query)
	}
	return queries
}

// isNew reports whether a query has something that release 0.11.0 lacks, whose answers the benchmark compares.
func isNew(query string) bool {
	expr, err := syntax.Parse(query)
	if err != nil {
		return false
	}
	found := syntax.UnwrapsTimestamp(expr) || strings.Contains(query, ":[found")
	syntax.Walk(expr, func(e syntax.Expr) {
		if call, ok := e.(*syntax.Call); ok {
			_, constant := call.Constant()
			found = found || !constant
		}
	})
	return found
}
