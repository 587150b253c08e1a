package querier

// ClearColumns empties the cache of columns, which has values of lines.
func (q *Querier) ClearColumns() { q.engine.Columns.Clear() }
