package querier

// ClearCaches empties the caches of columns and of blocks, which have the contents of lines.
func (q *Querier) ClearCaches() {
	q.engine.Columns.Clear()
	q.engine.Blocks.Clear()
}
