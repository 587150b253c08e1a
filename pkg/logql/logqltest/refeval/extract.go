package refeval

import (
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// extractField gives a label the first value that a search finds under the name of a field. It knows neither levels,
// services nor {{request}}.
func (l *Line) extractField(st *syntax.Extract) {
	name := searchexpr.NameOf(st.Name)
	if st.Request || name.Kind != searchexpr.Field {
		panic("BUG: unknown stage " + st.String())
	}
	if values := l.valuesOf(&name); len(values) > 0 {
		l.set(st.Label, values[0].text)
	}
}
