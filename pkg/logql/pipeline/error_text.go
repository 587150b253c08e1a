package pipeline

import "strings"

// The words around the kind in the text of an Error. Other members send only that text, and the ruler has stored it.
const (
	beforeKind   = "pipeline error: '"
	beforeSeries = "' for series: '"
)

// WithoutValues replaces the Error with which a text ends by its kind and its cure. The series and the details go,
// because they quote a line. Any other text is returned as it is.
func WithoutValues(text string) string {
	head, _, hasSeries := strings.Cut(text, beforeSeries)
	if !hasSeries || !strings.Contains(head, beforeKind) {
		return text
	}
	return head + `'. To skip such lines, add | __error__="" at the end of the log query, ` +
		"after any unwrap. To see one, run the query"
}
