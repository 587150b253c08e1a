package detected

import (
	"context"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// Label is a label and how many values it has.
type Label struct {
	Label       string `json:"label"`
	Cardinality int    `json:"cardinality"`
}

// alwaysShown are labels that are offered whatever their values are.
var alwaysShown = map[string]bool{"cluster": true, "namespace": true, "instance": true, "pod": true}

// Labels returns the labels that are worth offering to a person: those whose values are ids are left out, and
// that of tenants.
func (f Finder) Labels(ctx context.Context, r querier.LabelRequest) ([]Label, error) {
	series, err := f.Querier.Series(ctx, [][]*labels.Matcher{r.Matchers}, r.Interval)
	if err != nil {
		return nil, err
	}
	values := map[string]map[string]struct{}{}
	for _, s := range series {
		s.Range(func(l labels.Label) {
			if values[l.Name] == nil {
				values[l.Name] = map[string]struct{}{}
			}
			values[l.Name][l.Value] = struct{}{}
		})
	}
	var out []Label
	for name, set := range values {
		if name != model.TenantLabel && (alwaysShown[name] || !allIDs(set)) {
			out = append(out, Label{Label: name, Cardinality: len(set)})
		}
	}
	slices.SortFunc(out, func(a, b Label) int { return strings.Compare(a.Label, b.Label) })
	return out, nil
}

var uuid = regexp.MustCompile(`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)

// allIDs reports whether all values are numbers or UUIDs; 0 and 1 alone are a flag.
func allIDs(values map[string]struct{}) bool {
	flag := true
	for v := range values {
		flag = flag && (v == "0" || v == "1")
		if _, err := strconv.ParseFloat(v, 64); err != nil && !uuid.MatchString(v) {
			return false
		}
	}
	return !flag
}
