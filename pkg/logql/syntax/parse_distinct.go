package syntax

import "slices"

// ConversionHash is the conversion of the Unwrap by which OpApproxCountDistinct names its field. A query cannot write
// it: the field is the function's first argument.
const ConversionHash = "hash"

// parseCountedField reads the field that approx_count_distinct takes first. It returns nil for other functions.
func (p *parser) parseCountedField(function string) (*Unwrap, error) {
	if !rangeOps[function].Field {
		return nil, nil
	}
	if p.peek().kind != tokIdent {
		return nil, p.unexpectedHint(`did you mean `+function+`(user, {...} | json [5m])?`, "the name of a field")
	}
	name, err := p.parseName("the name of a field")
	if err != nil {
		return nil, err
	}
	return &Unwrap{Label: name, Conversion: ConversionHash}, p.expect(",")
}

// checkCountedGrouping refuses to group by the counted field: each group would have one value.
func (p *parser) checkCountedGrouping(at token, agg *RangeAggregation) error {
	g := agg.Grouping
	if !agg.Properties().Field || g == nil || g.Without || !slices.Contains(g.Labels, agg.Unwrap.Label) {
		return nil
	}
	return p.fail(at, agg.Op+" cannot be grouped by the field that it counts", "did you mean by ()?")
}
