package comparetool

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// enterDashboard returns the scope inside an object that may be a part of a dashboard.
func (s scope) enterDashboard(object map[string]any) scope {
	if variables := variablesOf(object); len(variables) > 0 {
		s.variables = variables
	}
	if library := object["__elements"]; library != nil {
		s.library = library
	}

	// A repeated panel gets one value at a time. The first value stands for all.
	repeated := textAt(object, "repeat")
	if v := s.variables[repeated]; len(v.values) > 1 {
		v.values = v.values[:1]
		s.variables = maps.Clone(s.variables)
		s.variables[repeated] = v
	}

	switch kind := textAt(object, "kind"); {
	case kind == "DataQuery": // schema v2
		s.sourceType = textAt(object, "group")
	case kind != "" && textAt(object, "spec", "expr") != "": // schema v2alpha1
		s.sourceType = kind
	case object["datasource"] != nil:
		s.sourceType = s.typeOf(object["datasource"])
	}
	return s
}

// typeOf returns the type of a data source, which is an object, a name or a variable.
func (s scope) typeOf(source any) string {
	if t := textAt(source, "type"); t != "" && t != "datasource" && !strings.HasPrefix(t, "$") {
		return t
	}
	name := cmp.Or(textAt(source), textAt(source, "uid"))
	return s.variables[strings.Trim(name, "${}[]")].sourceType
}

// bareSelector matches a selector without a metric name before it, which tells LogQL from PromQL.
var bareSelector = regexp.MustCompile(`(?m)(^|[(,])\s*\{\s*([^_\s"]|_[^_])`)

// addTarget adds a query of a panel, of an annotation or of an alert rule of Grafana.
func (c *collector) addTarget(target map[string]any, s scope) {
	q := query{source: s.source(), tenant: s.tenant}
	if textAt(target, "queryType") == "instant" || (target["queryType"] == nil && target["instant"] == true) {
		q.kind = instantQuery
	}

	// An alert rule has a time range of its own, which $__range and $__auto stand for.
	shown := c.window
	if s.alertRange > 0 {
		shown.Start = shown.End.Add(-s.alertRange)
	}
	expander := expander{variables: s.variables, overrides: c.overrides, builtIn: shown.builtIns(q.kind)}
	q.text, q.problem = expander.expand(textAt(target, "expr"))
	if s.inAlert {
		q.kind = ruleQuery
	}

	if s.sourceType == "loki" || (s.sourceType == "" && bareSelector.MatchString(q.text)) {
		c.add(q)
	} else {
		c.foreign++
	}
}

// checkLibraryPanel reports a panel whose queries are not in the file.
func (c *collector) checkLibraryPanel(uid string, s scope) {
	exported := at(s.library, uid) != nil ||
		slices.ContainsFunc(listAt(s.library), func(element any) bool { return textAt(element, "uid") == uid })
	if !exported && (s.sourceType == "" || s.sourceType == "loki") {
		c.add(query{
			source:  s.source(),
			problem: "this library panel is not in the file: export the dashboard for use in another instance",
		})
	}
}
