package querier

// Config returns the settings.
func (q *Querier) Config() Config { return q.cfg }

// DisableBlockCache makes each query read its blocks from their chunks.
func (q *Querier) DisableBlockCache() { q.engine.Blocks = nil }
