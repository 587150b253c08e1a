package querier

// Config returns the settings.
func (q *Querier) Config() Config { return q.cfg }

// DisableBlockCache makes each query read its blocks from their chunks.
func (q *Querier) DisableBlockCache() { q.engine.Blocks = nil }

// WithoutNames returns the answer to a part of a query without the names of its series.
func WithoutNames(b []byte) ([]byte, error) {
	a, err := decodeAnswer(b)
	if err != nil {
		return nil, err
	}
	a.result.Names = nil
	return appendAnswer(nil, a), nil
}
