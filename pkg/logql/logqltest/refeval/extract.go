package refeval

import (
	"fmt"
	"strconv"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// extractField gives a label the first value that a search finds under the name of a field, or a conversion of it. It
// knows neither levels, services, {{request}}, {{timeunit}} nor the rounding of {{number}}.
func (l *Line) extractField(st *syntax.Extract) {
	name := searchexpr.NameOf(st.Name)
	if st.Request || name.Kind != searchexpr.Field || (st.Convert == syntax.ToNumber && st.Args != nil) {
		panic("BUG: unknown stage " + st.String())
	}
	values := l.valuesOf(&name)
	if name.IsDuration() && st.Convert != "" {
		values = l.durationFor(st)
	}
	if len(values) > 0 {
		if text := convertField(st, values); text != "" {
			l.set(st.Label, text)
		}
	}
}

func convertField(st *syntax.Extract, values []found) (text string) {
	q, isNumber := searchexpr.ParseQuantity(values[0].text)
	switch st.Convert {
	case syntax.ToValues:
		for _, v := range values {
			text += fmt.Sprintf(" %q", v.text)
		}
		return text
	case syntax.ToUnit:
		return map[bool]string{true: q.Unit.String(), false: "text"}[isNumber]
	case syntax.ToBucket:
		for _, bound := range st.Args {
			if isNumber && bound <= q.Base() {
				text = strconv.FormatFloat(bound, 'f', -1, 64)
			}
		}
		return text
	case syntax.ToNumber:
		if !isNumber {
			return ""
		}
		if q.Unit != searchexpr.Plain {
			return strconv.FormatFloat(q.Base(), 'g', -1, 64)
		}
	}
	return values[0].text
}
