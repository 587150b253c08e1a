package comparetool

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// variable is a dashboard variable with its saved values.
type variable struct {
	values []string
	// multi is set if several values or All can be chosen. Grafana then escapes the values for a regular expression.
	multi bool
	// verbatim is set if the only value is a pattern for All or comes from -var, which no format changes.
	verbatim bool
	// sourceType is set for a variable that names a data source.
	sourceType string
}

// variablesOf returns the variables and the inputs of an object, if it is a dashboard.
func variablesOf(dashboard map[string]any) map[string]variable {
	variables := map[string]variable{}
	for _, input := range listAt(dashboard, "__inputs") {
		variables[textAt(input, "name")] = variable{
			values:     texts(at(input, "value")),
			sourceType: textAt(input, "pluginId"),
		}
	}
	for _, v := range listAt(dashboard, "templating", "list") {
		variables[textAt(v, "name")] = readVariable(textAt(v, "type"), v)
	}
	for _, v := range listAt(dashboard, "variables") { // schema v2
		variableType := strings.ToLower(strings.TrimSuffix(textAt(v, "kind"), "Variable"))
		variables[textAt(v, "spec", "name")] = readVariable(variableType, at(v, "spec"))
	}
	return variables
}

func readVariable(variableType string, spec any) variable {
	const all = "$__all"
	hasAll := at(spec, "includeAll") == true
	v := variable{values: texts(at(spec, "current", "value")), multi: hasAll || at(spec, "multi") == true}
	definition := textAt(spec, "query")

	var options []string
	for _, option := range listAt(spec, "options") {
		options = append(options, texts(at(option, "value"))...)
	}
	options = slices.DeleteFunc(options, func(option string) bool { return option == all })

	switch variableType {
	case "datasource":
		v.sourceType = cmp.Or(textAt(spec, "pluginId"), definition)
	case "constant", "textbox", "text":
		options = []string{definition}
	case "custom", "interval":
		if len(options) == 0 && definition != "" {
			options = customOptions(definition)
		}
	case "query":
		// Grafana saves an empty value if the variable's query has found nothing.
		v.values = slices.DeleteFunc(v.values, func(value string) bool { return value == "" })
	}

	isAll := slices.Contains(v.values, all) || (len(v.values) == 0 && hasAll)
	switch allValue := textAt(spec, "allValue"); {
	case isAll && allValue == "" && len(options) > 0:
		v.values = options
	case isAll:
		// Grafana looks up the options when the dashboard opens. Each of them is a value that is not empty.
		v.values, v.verbatim = []string{cmp.Or(allValue, ".+")}, true
	case len(v.values) == 0 && len(options) > 0:
		v.values = options[:1]
	}
	return v
}

// customOptions returns the values of a list such as "a, b, Text : c".
func customOptions(definition string) (values []string) {
	for option := range strings.SplitSeq(definition, ",") {
		if _, value, ok := strings.Cut(option, " : "); ok {
			option = value
		}
		values = append(values, strings.TrimSpace(option))
	}
	return values
}

// texts returns a JSON scalar, or the scalars of a list, as texts.
func texts(value any) (out []string) {
	switch value := value.(type) {
	case string:
		return []string{value}
	case float64:
		return []string{strconv.FormatFloat(value, 'f', -1, 64)}
	case []any:
		for _, element := range value {
			out = append(out, texts(element)...)
		}
	}
	return out
}

// expander replaces the variables in a query, as Grafana's data source for Loki does.
type expander struct {
	variables map[string]variable
	overrides map[string]string
	builtIn   map[string]string
}

// reference matches $name, ${name}, ${name:format}, [[name]] and [[name:format]].
var reference = regexp.MustCompile(`\$(\w+)|\$\{(\w[\w.]*)(?::([^}]+))?\}|\[\[(\w+)(?::(\w+))?\]\]`)

func parseReference(text string) (name, format string) {
	m := reference.FindStringSubmatch(text)
	if len(m) == 0 || m[0] != text {
		return "", ""
	}
	return m[1] + m[2] + m[4], m[3] + m[5]
}

// expand returns a query with the values of its variables. problem names the variables that it cannot replace.
func (e *expander) expand(text string) (expanded, problem string) {
	var missing, flags []string
	expanded = reference.ReplaceAllStringFunc(text, func(written string) string {
		name, format := parseReference(written)
		v, defined := e.lookUp(name)
		if !defined && belongsToLogQL(text, name) {
			return written
		}

		value, knownFormat := v.format(format)
		if knownFormat && len(v.values) > 0 {
			return value
		}
		if flag := "-var " + name + "=VALUE"; !slices.Contains(flags, flag) {
			missing, flags = append(missing, written), append(flags, flag)
		}
		return written
	})
	if len(missing) > 0 {
		problem = fmt.Sprintf("no value for %s: pass %s", strings.Join(missing, ", "), strings.Join(flags, " "))
	}
	return expanded, problem
}

func (e *expander) lookUp(name string) (v variable, defined bool) {
	v, defined = e.direct(name)
	if len(v.values) != 1 {
		return v, defined
	}

	// An automatic interval and an exported constant have another variable as their value.
	inner, _ := parseReference(v.values[0])
	if strings.HasPrefix(inner, "__auto") {
		inner = "__interval"
	}
	if other, ok := e.direct(inner); ok && inner != "" {
		return other, true
	}
	return v, defined
}

func (e *expander) direct(name string) (variable, bool) {
	if value, ok := e.overrides[name]; ok {
		return variable{values: []string{value}, verbatim: true}, true
	}
	if value, ok := e.builtIn[name]; ok {
		return variable{values: []string{value}}, true
	}
	v, ok := e.variables[name]
	return v, ok
}

// belongsToLogQL reports whether a name after a dollar sign is a group of label_replace or a variable of a template.
func belongsToLogQL(text, name string) bool {
	isNumber := name[0] >= '0' && name[0] <= '9'
	name = regexp.QuoteMeta(name)
	declared := regexp.MustCompile(`<` + name + `>|\$` + name + `\s*(,\s*\$\w+\s*)?:=`)
	return isNumber || declared.MatchString(text)
}

// format joins the values in one of Grafana's formats. The default format is that of the data source for Loki.
func (v variable) format(format string) (text string, ok bool) {
	join := func(separator string, quote func(string) string) string {
		quoted := make([]string, len(v.values))
		for i, value := range v.values {
			quoted[i] = quote(value)
		}
		return strings.Join(quoted, separator)
	}
	enclose := func(open, text, end string) string {
		if len(v.values) == 1 {
			return text
		}
		return open + text + end
	}

	switch {
	case v.verbatim, format == "" && !v.multi, format == "raw", format == "csv":
		return strings.Join(v.values, ","), true
	case format == "":
		// The expression stands in a string of LogQL, so each backslash is doubled.
		return strings.ReplaceAll(join("|", regexp.QuoteMeta), `\`, `\\`), true
	case format == "regex":
		return enclose("(", join("|", regexp.QuoteMeta), ")"), true
	case format == "pipe":
		return strings.Join(v.values, "|"), true
	case format == "text":
		return strings.Join(v.values, " + "), true
	case format == "glob":
		return enclose("{", strings.Join(v.values, ","), "}"), true
	case format == "doublequote":
		return join(",", func(s string) string { return `"` + strings.ReplaceAll(s, `"`, `\"`) + `"` }), true
	case format == "singlequote":
		return join(",", func(s string) string { return `'` + strings.ReplaceAll(s, `'`, `\'`) + `'` }), true
	}
	return "", false
}
