package querier

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/linematch"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// maxMetadataCandidates is the number of entries in which the preview of a delete request looks for metadata.
const maxMetadataCandidates = 5000

// metadataWarnings names the structured metadata that has the text of a delete request's line filter, in entries whose
// line lacks it. A search finds these entries, so the user expects the request to delete them.
func metadataWarnings(
	query *syntax.LogQuery, filter *syntax.LineFilter, newest func(query string, limit int) (engine.Streams, error),
) (warnings []string) {
	var texts, phrases, names []string
	for _, m := range filter.Alternatives {
		if filter.Op == syntax.LineMatches {
			texts = append(texts, m.Text)
		} else if filter.Op == syntax.LineContains && !m.IP {
			texts = append(texts, regexp.QuoteMeta(m.Text))
		}
	}
	pattern := strings.Join(texts, "|")
	value, err := labels.NewMatcher(labels.MatchRegexp, "", ".*("+pattern+").*")
	if err != nil || value.Matches("") {
		return nil
	}
	replaced := func(by string) string { return strings.Replace(query.String(), filter.String(), by, 1) }

	// A search also reads metadata, and lets the skip indexes rule out most blocks.
	candidates := replaced(fmt.Sprintf("!~ %q", pattern))
	for _, literal := range linematch.RequiredLiterals(pattern) {
		phrases = append(phrases, searchexpr.Phrase(literal.Text))
	}
	if phrases != nil {
		candidates += " " + (&syntax.Search{Search: &searchexpr.Search{Text: strings.Join(phrases, " OR ")}}).String()
	}
	streams, err := newest(candidates, maxMetadataCandidates)
	for _, s := range streams {
		for _, e := range s.Entries {
			e.Metadata.Range(func(l labels.Label) {
				if l.Name != logline.DetectedLevel && !slices.Contains(names, l.Name) && value.Matches(l.Value) {
					names = append(names, l.Name)
				}
			})
		}
	}

	if n, _ := countEntries(streams); n == maxMetadataCandidates {
		err = fmt.Errorf("only %d entries were read; preview shorter time ranges", n)
	}
	if err != nil {
		warnings = append(warnings, fmt.Sprintf("not all structured metadata was searched for %s: %v", filter, err))
	}
	if names != nil {
		slices.Sort(names)
		matches := fmt.Sprintf("=~%q", value.Value)
		warnings = append(warnings, fmt.Sprintf("other entries have this text in their structured metadata (%s), "+
			"which line filters do not see; to delete them, create a second request: %s",
			strings.Join(names, ", "), replaced("| "+strings.Join(names, matches+" or ")+matches)))
	}
	return warnings
}
