package refeval

import (
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// extractField gives a label the first value that a search finds under the name of a field, or a conversion of it. It
// knows neither levels, services nor {{request}}.
func (l *Line) extractField(st *syntax.Extract) {
	name := searchexpr.NameOf(st.Name)
	if st.Request || name.Kind != searchexpr.Field {
		panic("BUG: unknown stage " + st.String())
	}
	values := l.valuesOf(&name)
	if name.IsDuration() && st.Convert != "" {
		values = l.durationFor(st)
	} else if label := l.Labels[name.Label]; st.LabelsFirst && label != "" && slices.Contains(l.staged, name.Label) {
		values = nonEmpty(label)
	}
	if st.FindsArrays() && l.hasArray(&name, values) {
		l.set(st.Label, syntax.SeveralValues)
	} else if len(values) > 0 {
		if text := convertField(st, values); text != "" {
			l.set(st.Label, strings.ToValidUTF8(text, ""))
		}
	}
}

// hasArray reports whether the values of a name are several, and the first is in an array.
func (l *Line) hasArray(name *searchexpr.Name, values []found) bool {
	if name.IsDuration() {
		values = l.valuesOf(name)
		if !l.duration().Compound || logline.StatementOf(l.entry.Stream, l.entry.Metadata).Field != "" {
			return false
		}
	}
	isEmpty := func(v found) bool { return v.text == "" }
	return len(slices.DeleteFunc(slices.Clone(values), isEmpty)) > 1 && !values[0].isPlain
}

func convertField(st *syntax.Extract, values []found) (text string) {
	q, isNumber := searchexpr.ParseQuantity(values[0].text)
	switch st.Convert {
	case syntax.ToValues:
		for _, v := range slices.DeleteFunc(values, func(v found) bool { return v.wraps }) {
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
		if st.Args != nil {
			return strconv.FormatFloat(roundedDown(q.Base(), int(st.Args[0])), 'g', -1, 64)
		}
		if q.Unit != searchexpr.Plain {
			return strconv.FormatFloat(q.Base(), 'g', -1, 64)
		}
		return strings.TrimSpace(values[0].text)
	}
	return values[0].text
}

// roundedDown rounds a finite number down to so many significant digits, with exact fractions.
func roundedDown(v float64, digits int) float64 {
	mantissa, power, _ := strings.Cut(strconv.FormatFloat(v, 'e', -1, 64), "e")
	exponent, _ := strconv.Atoi(power)
	shifted, _ := new(big.Rat).SetString(fmt.Sprintf("%se%d", mantissa, digits-1))
	if shifted.IsInt() {
		return v
	}
	floor := new(big.Int).Div(shifted.Num(), shifted.Denom())
	v, _ = strconv.ParseFloat(fmt.Sprintf("%se%d", floor, exponent+1-digits), 64)
	return v
}
