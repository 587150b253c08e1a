package syntax

// ParseStages reads the stages of a log query without its selector. The error, if any, is a *ParseError.
func ParseStages(text string) ([]Stage, error) {
	p, err := newParser(text, &Budget{})
	if err != nil {
		return nil, err
	}
	parts := &logParts{query: &LogQuery{}}
	if err := p.parsePipeline(parts); err != nil {
		return nil, err
	}
	if parts.unwrap != nil {
		return nil, p.fail(parts.unwrapToken, "unwrap is only allowed inside a range aggregation",
			"to aggregate a field, write something like | stats sum("+parts.unwrap.Label+")")
	}
	if p.peek().kind != tokEnd {
		return nil, p.unexpected("a stage", "a pipe")
	}
	return parts.query.Stages, nil
}
