package deletes

import (
	"slices"
	"strconv"
	"strings"

	"logstore/internal/unicode15"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// A request may have the LogQL of a search. Loki cannot parse that, so it refuses a pending part instead of deleting
// other lines. It also parses the processed parts, which stay in the table. These are therefore written as a selector
// that no stream matches, with their query in a comment.

const processedSearchPrefix = `{logstore="search", logstore!="search"}` + "\n# logstore: search "

// refuseAdditions refuses a client's query with the LogQL of a search, or with [*] in a JSON path. A query is a promise
// that Loki can apply the request, too.
func refuseAdditions(q *syntax.LogQuery) error {
	if syntax.RefuseFound(q) != nil { // As a search, it would be refused, too.
		return refuse("invalid query: %s", searchexpr.NeedsRange)
	}
	for _, stage := range q.Stages {
		if p, ok := stage.(*syntax.JSONParser); ok && slices.ContainsFunc(p.Extractions, pipeline.MakesList) {
			return refuse("invalid query: Loki cannot read [*] in %s, so a delete request cannot use it. Specify an "+
				"array index, or use a line filter", stage)
		}
	}
	if addition := syntax.SearchAddition(q); addition != "" {
		return refuse("invalid query: Loki cannot read %s. %s", addition, UseSearch)
	}
	return nil
}

// UseSearch ends the refusal of a query that may be meant as a search.
const UseSearch = "To delete the lines that a search finds, use logstore delete create -search, " +
	"or the parameter search in place of query"

// queryInTable returns the query of a part as the table has it.
func (p *Part) queryInTable() string {
	// A query that looks like the result is wrapped, too. Otherwise it would be read back as another selection.
	if p.State == Processed && (hasSearch(p.Query) || strings.HasPrefix(p.Query, processedSearchPrefix)) {
		return processedSearchPrefix + unicode15.Quote(p.Query)
	}
	return p.Query
}

// queryFromTable is the inverse of queryInTable, for a part that was read from the table.
func (p *Part) queryFromTable() string {
	if quoted, ok := strings.CutPrefix(p.Query, processedSearchPrefix); ok && p.State == Processed {
		if query, err := strconv.Unquote(quoted); err == nil {
			return query
		}
	}
	return p.Query
}

func hasSearch(query string) bool {
	if !strings.Contains(query, "__search__") && !strings.Contains(query, `".+|"`) {
		return false // A table may have many thousands of parts.
	}
	q, err := syntax.ParseStoredLog(query)
	return err == nil && syntax.SearchAddition(q) != ""
}
