package mcp

import (
	"context"
	"strings"
	"time"

	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// piped is the tool search for a search with pipes. Its result has no cursor, since it is not in the order of time.
func (c *call) piped(ctx context.Context, t *search.Query, around int, direction model.Direction) error {
	usual := max(1, 10/(1+around))
	pipes := t.Pipes()
	if pipes.IsTable() || pipes.Limit > 0 {
		usual = maxLines
	}
	limit := c.args.number("limit", usual, 1, maxLines)
	if c.args.err != nil {
		return c.args.err
	}
	q := guarded{c.deps.Querier, c}
	advice := t.NewAdvice()
	t, err := t.Resolve(ctx, q, c.span, advice)
	if err != nil {
		return err
	}
	res, err := t.Run(ctx, q, search.Request{Interval: c.span, Limit: limit, Direction: direction}, advice)
	if err != nil {
		return err
	}
	t.CheckUnits(ctx, q, c.span, &res)
	t.Advise(ctx, q, c.span, advice)
	c.noteAdvice(advice)

	found := len(res.Rows) + len(res.Lines)
	if res.Cut {
		found, limit = found+1, found
	}
	if res.Columns != nil {
		remedy := "add terms to the search"
		if pipes.IsTable() {
			remedy = "add | where, or | sort and | limit"
		}
		c.out.listFirst(found, limit, "row", remedy)
		c.printTable(&res)
		return nil
	}

	c.out.listFirst(found, limit, "line", "add terms to the search")
	c.out.gapAdvice = "raise max_bytes, or lower limit"
	page := make([]entry, len(res.Lines))
	for i, s := range res.Lines {
		page[i] = newEntry(s.Labels, &s.Entries[0])
	}
	query, err := syntax.ParseLog(t.LogQL())
	if err != nil {
		return err
	}
	return c.printPage(ctx, query, page, around)
}

// printTable adds the rows as pairs, so that each can be read by itself.
func (c *call) printTable(table *search.Result) {
	for _, row := range table.Rows {
		cells := table.Texts(row, time.UTC)
		for i, cell := range row.Cells() {
			if value, isText := cell.(string); isText {
				cells[i] = quote(value, c.out.width())
			}
			cells[i] = word(table.Columns[i].Name) + "=" + cells[i]
		}
		if !c.out.add(strings.Join(cells, " ")) {
			return
		}
	}
}
