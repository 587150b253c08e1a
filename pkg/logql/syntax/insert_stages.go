package syntax

import "strings"

// AfterSelector is the index for stages that InsertStages puts before all others.
const AfterSelector = -1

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
	for i, end := range append([]int{parts.selectorEnd}, parts.stageEnds...) {
		out.WriteString(query[copied:end])
		copied = end
		for _, stage := range after[AfterSelector+i] {
			out.WriteString(" " + stage.String())
		}
	}
	return out.String() + query[copied:], nil
}
