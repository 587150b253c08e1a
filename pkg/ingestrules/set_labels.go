package ingestrules

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	prommodel "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
)

// RetentionLabel is the label by which rules give some lines of a stream another retention. The context of a line
// ignores it, because the lines around an error have other levels.
const RetentionLabel = "retention"

// maxLabelBytes bounds the name and the value of a rule's label. The limits of tenants do not apply to them, since they
// would refuse lines.
const maxLabelBytes = 1024

func (r *rule) compileLabels() error {
	if len(r.Labels) == 0 {
		return errors.New("the rule sets no label: add one, as in labels: {retention: long}")
	}
	for name, value := range r.Labels {
		r.labels = append(r.labels, labels.Label{Name: name, Value: value})
	}
	slices.SortFunc(r.labels, compareNames)
	for _, l := range r.labels {
		switch {
		case !prommodel.LegacyValidation.IsValidLabelName(l.Name) || strings.HasPrefix(l.Name, "__"):
			return fmt.Errorf("invalid label name %q: use letters, digits and _, and begin with a letter", l.Name)
		case l.Value == "" || !utf8.ValidString(l.Value):
			return fmt.Errorf("the label %s has no valid value: give it one, as a rule cannot remove a label", l.Name)
		case max(len(l.Name), len(l.Value)) > maxLabelBytes:
			return fmt.Errorf("a label is too long: its name and its value can each have %d bytes", maxLabelBytes)
		}
	}
	return nil
}

func compareNames(a, b labels.Label) int { return strings.Compare(a.Name, b.Name) }

// Labelled returns the labels that Apply has set for the last entry, sorted by name. The stream has none of their
// names. The result is valid until the next call of Apply.
func (s *Stream) Labelled() []labels.Label { return s.labelled }

// lacks reports whether neither the stream nor an earlier rule has given the current entry the name of a label.
func (s *Stream) lacks(l labels.Label) bool {
	_, isSet := slices.BinarySearchFunc(s.labelled, l, compareNames)
	return !isSet && !s.labels.Has(l.Name)
}

// label gives the current entry those labels of a rule that it lacks.
func (s *Stream) label(r *rule) {
	for _, l := range r.labels {
		if s.lacks(l) {
			at, _ := slices.BinarySearchFunc(s.labelled, l, compareNames)
			s.labelled = slices.Insert(s.labelled, at, l)
		}
	}
}

// MayLabel reports whether a rule may give lines of a tenant's stream a label that a matcher accepts.
func (s *Set) MayLabel(tenantID string, stream labels.Labels, m *labels.Matcher) bool {
	return s != nil && !stream.Has(m.Name) && slices.ContainsFunc(s.rules, func(r *rule) bool {
		value, sets := r.Labels[m.Name]
		return sets && m.Matches(value) && !r.DryRun && r.selects(tenantID, stream)
	})
}
