package comparetool

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// scope is what a part of a dashboard inherits from the parts around it.
type scope struct {
	file  string
	title string
	// sourceType is the type of the data source, such as "loki". It is empty if the file does not tell.
	sourceType string
	variables  map[string]variable
	// library has the library panels that were exported with the dashboard.
	library any
}

// walk collects the queries below a JSON value. Every object with the key "expr" is a query, wherever it is. That
// covers rows, nested panels, annotations, exported library panels, the API's envelopes and both schemas.
func (c *collector) walk(value any, s scope) {
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			c.walk(element, s)
		}
	case map[string]any:
		s = s.enter(value)
		if textAt(value, "expr") != "" {
			c.addTarget(value, s)
			return
		}
		if uid := textAt(value, "libraryPanel", "uid"); uid != "" && value["targets"] == nil {
			c.checkLibraryPanel(uid, s)
		}
		for _, key := range slices.Sorted(maps.Keys(value)) {
			c.walk(value[key], s)
		}
	}
}

// enter returns the scope inside an object.
func (s scope) enter(object map[string]any) scope {
	if variables := variablesOf(object); len(variables) > 0 {
		s.variables = variables
	}
	if library := object["__elements"]; library != nil {
		s.library = library
	}
	s.title = cmp.Or(textAt(object, "title"), textAt(object, "name"), s.title)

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

func (c *collector) addTarget(target map[string]any, s scope) {
	q := query{source: s.source()}
	if textAt(target, "queryType") == "instant" || (target["queryType"] == nil && target["instant"] == true) {
		q.kind = instantQuery
	}

	expander := expander{variables: s.variables, overrides: c.overrides, builtIn: c.window.builtIns(q.kind)}
	q.text, q.problem = expander.expand(textAt(target, "expr"))
	if s.sourceType == "loki" || (s.sourceType == "" && bareSelector.MatchString(q.text)) {
		c.add(q)
	}
}

// checkLibraryPanel reports a panel whose queries are not in the file.
func (c *collector) checkLibraryPanel(uid string, s scope) {
	exported := at(s.library, uid) != nil ||
		slices.ContainsFunc(listAt(s.library), func(element any) bool { return textAt(element, "uid") == uid })
	if !exported && (s.sourceType == "" || s.sourceType == "loki") {
		c.add(query{
			source:  s.source(),
			problem: "the file lacks this library panel: export the dashboard for use in another instance",
		})
	}
}

func (s scope) source() string {
	if s.title == "" {
		return s.file
	}
	return s.file + ": " + s.title
}

// at returns the JSON value at a path of keys, or nil.
func at(value any, path ...string) any {
	for _, key := range path {
		object, _ := value.(map[string]any)
		value = object[key]
	}
	return value
}

func textAt(value any, path ...string) string {
	text, _ := at(value, path...).(string)
	return text
}

func listAt(value any, path ...string) []any {
	list, _ := at(value, path...).([]any)
	return list
}
