package comparetool

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// scope is what a value inherits from the objects around it.
type scope struct {
	file  string
	title string
	// key is the nearest key above the value.
	key string
	// tenant is empty unless a resource names one.
	tenant string
	// sourceType is the type of the data source, such as "loki". It is empty if the file does not tell.
	sourceType string
	variables  map[string]variable
	// library has the library panels that were exported with the dashboard.
	library any
	// inAlert is set in a query of an alert rule of Grafana, and alertRange is then the time range that it reads.
	inAlert    bool
	alertRange time.Duration
	// inProse is set where texts are written for people, and may quote a rule.
	inProse bool
}

// walk collects the queries below a value of YAML or JSON. It knows rules and queries by their own keys, wherever they
// are. That covers rule files, the listings of the rules API, Kubernetes objects and lists of them, Helm's values,
// Grafana's provisioning and exports, and dashboards of both schemas.
func (c *collector) walk(value any, s scope) {
	switch value := value.(type) {
	case string:
		if !s.inProse {
			c.readEmbedded(value, s)
		}
	case []any:
		for _, element := range value {
			c.walk(element, s)
		}
	case map[string]any:
		c.walkObject(value, s.enter(value))
	}
}

func (c *collector) walkObject(object map[string]any, s scope) {
	if name, expr, ok := ruleOf(object); ok {
		s.title = name
		c.addRule(expr, s)
		return
	}
	if textAt(object, "expr") != "" {
		c.addTarget(object, s)
		return
	}

	if uid := textAt(object, "libraryPanel", "uid"); uid != "" && object["targets"] == nil {
		c.checkLibraryPanel(uid, s)
	}
	c.checkOperatorDashboard(object, s)
	for _, key := range slices.Sorted(maps.Keys(object)) {
		// The annotations of a Kubernetes object hold a copy of it, which may be stale.
		if key == "metadata" && object["kind"] != nil {
			continue
		}
		inner := s
		inner.key, inner.inProse = key, s.inProse || slices.Contains(proseKeys, key)
		c.walk(object[key], inner)
	}
}

// proseKeys are the keys of dashboards and alert rules below which no text is a file.
var proseKeys = []string{"panels", "elements", "templating", "annotations", "description"}

// enter returns the scope inside an object.
func (s scope) enter(object map[string]any) scope {
	s.title = cmp.Or(textAt(object, "title"), textAt(object, "name"), textAt(object, "metadata", "name"), s.title)
	if kind := textAt(object, "kind"); kind == "AlertingRule" || kind == "RecordingRule" { // of Loki's operator
		s.tenant = textAt(object, "spec", "tenantID")
	}
	if isAlertQuery(object) {
		s.inAlert, s.alertRange = true, relativeTime(object, "from")-relativeTime(object, "to")
	}
	return s.enterDashboard(object)
}

// configMapReference is a resource whose dashboard is in a ConfigMap, which a later file may have.
type configMapReference struct {
	source string
	name   string
}

// checkReferences reports the ConfigMaps that none of the files had.
func (c *collector) checkReferences() {
	for _, r := range c.references {
		if !slices.Contains(c.configMaps, r.name) {
			c.add(query{source: r.source, problem: "the dashboard is in the ConfigMap " + r.name + ": pass " +
				"that ConfigMap too"})
		}
	}
}

// checkOperatorDashboard reports a resource of Grafana's operator whose dashboard is not in any file.
func (c *collector) checkOperatorDashboard(object map[string]any, s scope) {
	kind := textAt(object, "kind")
	if kind == "ConfigMap" {
		c.configMaps = append(c.configMaps, textAt(object, "metadata", "name"))
	}
	if kind != "GrafanaDashboard" {
		return
	}

	if name := textAt(object, "spec", "configMapRef", "name"); name != "" {
		c.references = append(c.references, configMapReference{source: s.source(), name: name})
	}
	for _, key := range []string{"url", "grafanaCom", "jsonnet", "jsonnetLib"} {
		if at(object, "spec", key) != nil && textAt(object, "spec", "json") == "" {
			c.add(query{source: s.source(), problem: "the dashboard comes from " + key + ": export it from Grafana"})
			return
		}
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
