package syntax

// AppendStage returns the text of a log query with one more stage at the end of its pipeline. The rest of the text
// stays as it was written: parentheses around the query, and comments after it, follow the new stage.
func AppendStage(query string, stage Stage) (string, error) {
	if _, err := ParseStoredLog(query); err != nil {
		return "", err
	}
	p, err := newParser(query, &Budget{unlimited: true})
	if err != nil {
		return "", err
	}

	// Each parenthesis before the selector is closed after the pipeline, and tokEnd follows the last of them.
	last := len(p.tokens) - 2
	for p.accept("(") {
		last--
	}
	end := p.tokens[last].end
	return query[:end] + " " + stage.String() + query[end:], nil
}
