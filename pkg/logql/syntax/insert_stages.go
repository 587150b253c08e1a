package syntax

import "strings"

// InsertStages returns the text of a log query with more stages: after[i] follows the stage with index i. The rest of
// the text stays as it was written, with its spelling, parentheses and comments.
func InsertStages(query string, after map[int][]Stage) (string, error) {
	if _, err := ParseStoredLog(query); err != nil {
		return "", err
	}
	p, err := newParser(query, &Budget{unlimited: true})
	if err != nil {
		return "", err
	}
	parts, err := p.parseLogParts()
	if err != nil {
		return "", err
	}

	var out strings.Builder
	copied := 0
	for i, end := range parts.stageEnds {
		out.WriteString(query[copied:end])
		copied = end
		for _, stage := range after[i] {
			out.WriteString(" " + stage.String())
		}
	}
	return out.String() + query[copied:], nil
}
