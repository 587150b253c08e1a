package search

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
)

// places says where the entries of the time range have the values of a name.
type places struct {
	// label is the name in LogQL, and others are further labels that have such values.
	label  string
	others []string
	// plain is set if stream labels or structured metadata have the name.
	plain        bool
	json, logfmt bool
	// list is a JSON expression with [*], if the values may be in arrays.
	list string
	// pair is a regular expression for name=value in plain text, if logfmt would take punctuation for a part of it.
	pair string
	// access is set if the name is a field of access logs.
	access bool
	// kind is the kind of all values but those of arrays and access logs. It is String if they differ or are unknown.
	kind skipindex.FieldKind
}

// scalar reports whether there are values outside of arrays and access logs.
func (p *places) scalar() bool { return p.plain || p.json || p.logfmt || p.others != nil }

func (p *places) found() bool { return p.scalar() || p.list != "" || p.access }

var (
	identifier = regexp.MustCompile(`^[A-Za-z_]\w*$`)
	brackets   = strings.NewReplacer("[]", "", "[*]", "")
)

// keyOf returns a name without the marks that other query languages put on fields and arrays.
func keyOf(name string) string { return brackets.Replace(strings.TrimPrefix(name, "@")) }

// labelOf returns the name that LogQL has for a name in a search.
func labelOf(name string) string {
	if label := pipeline.Sanitize(keyOf(name), true); label != "" {
		return label
	}
	return "_"
}

// flatName returns the label that the keys of a JSON path give.
func flatName(path []string) string { return pipeline.Sanitize(strings.Join(path, "_"), true) }

// isField reports whether a name is a label or in the catalogue.
func (t *translator) isField(name string) bool {
	label := labelOf(name)
	return isService(label) || slices.Contains(t.labels, label) || lists(t.catalogue(t.selector()), label)
}

// placesOf looks for a name in the labels, in the catalogue, and by probes in the lines that have no catalogue.
func (t *translator) placesOf(f *field) places {
	catalogue, key := t.catalogue(t.selector()), keyOf(f.name)
	p := places{label: labelOf(f.name)}
	if marked := pipeline.Sanitize(f.name, true); strings.HasPrefix(f.name, "@") && lists(catalogue, marked) {
		p.label, key = marked, f.name // The mark is a part of the key, as in @timestamp.
	}
	if p.plain = slices.Contains(t.labels, p.label); p.plain {
		p.kind = skipindex.String
	}
	if strings.EqualFold(p.label, service) {
		p.others, p.kind = []string{t.serviceLabel()}, skipindex.String
	}
	for _, c := range catalogue.Fields {
		p.addField(c)
		if list := listPath(c, p.label, key, f.pattern == anyValue); list != "" && p.list == "" {
			p.list = list
		}
	}
	// The catalogue has no keys within arrays.
	last := key[strings.LastIndexAny(key, "._")+1:]
	if !strings.HasSuffix(p.list, "[*]") && p.list != "" && !t.probe(t.selector()+" |= "+quote(last)) {
		p.list = ""
	}
	p.access = accessFields[p.label] != "" && t.hasAccessLog()
	t.addPairs(&p, key)
	return p
}

// addField adds a field of the catalogue, if it has the name.
func (p *places) addField(c engine.CatalogueField) {
	if c.Name != p.label && c.Name != p.label+extracted || c.Kind == skipindex.Array {
		return
	}
	if c.Name != p.label {
		p.others = add(p.others, c.Name)
	}
	p.plain = p.plain || c.Source == ""
	p.json = p.json || c.Source == "json"
	p.logfmt = p.logfmt || c.Source == "logfmt"
	p.kind = p.kind.With(c.Kind)
}

// listPath returns the JSON expression for a label if a field of the catalogue is an array that may hold its values.
// With objects, it also returns one if the label names an object around the field.
func listPath(c engine.CatalogueField, label, key string, objects bool) string {
	for i := 1; objects && i < len(c.Path); i++ {
		if flatName(c.Path[:i]) == label {
			return jsonPath(c.Path[:i]) + "[*]"
		}
	}
	if !c.Arrays {
		return ""
	}
	array := flatName(c.Path)
	rest, ok := strings.CutPrefix(label, array)
	if !ok || rest != "" && (rest[0] != '_' || rest == "_") {
		return ""
	}
	path := jsonPath(c.Path) + "[*]"
	if runes := []rune(key); rest != "" && len(runes) == len(label) {
		rest = string(runes[len(array):]) // as it was typed
	}
	if rest == "" {
		return path
	}
	keys := strings.Split(string([]rune(rest)[1:]), ".")
	if slices.Contains(keys, "") {
		keys = []string{label[len(array)+1:]}
	}
	inner := jsonPath(keys)
	return path + choose(inner[0] == '[', "", ".") + inner
}

// jsonPath returns the expression of the json parser for some keys.
func jsonPath(keys []string) string {
	var b strings.Builder
	for i, key := range keys {
		if identifier.MatchString(key) {
			b.WriteString(choose(i > 0, ".", "") + key)
		} else {
			b.WriteString("[" + strconv.Quote(key) + "]")
		}
	}
	return b.String()
}

// structured matches the beginning of a line in JSON or logfmt. The catalogue has the fields of these lines.
const structured = `^(?:\s*\{|[\w.-]+=)`

// addPairs looks for key=value in lines of plain text.
func (t *translator) addPairs(p *places, key string) {
	pair := regexp.QuoteMeta(key + "=")
	lines := fmt.Sprintf("%s |= %s !~ %s |~ ", t.selector(), quote(key+"="), quote(structured))
	// A refused probe would make a field of each word with a colon.
	if streams, _ := t.lines(lines+quote(`[\s\[(,;]`+pair), 1); len(streams) == 0 {
		return
	}
	p.logfmt, p.kind = true, skipindex.String
	if t.probe(lines + quote(`[\[(,;]`+pair+`|`+pair+`[^\s"]*[\]),;]`)) {
		p.pair = fmt.Sprintf(`[\s\[(,;]%s(?P<%s>[^\s"]+?)(?:[\]),;]*(?:\s|$)|\]|[,;]\w+=)`, pair, p.label)
	}
}

// widen adds the places that lines may have beyond those that the store knows.
func (p *places) widen(key string, arrays bool) {
	if arrays && !p.json && p.list == "" {
		p.list = jsonPath([]string{key}) + "[*]"
	}
	p.json, p.logfmt, p.kind = p.json || p.list == "", true, skipindex.String
}

// parse adds the parsers for the values outside of arrays and access logs.
func (s *stages) parse(p *places) {
	s.json, s.logfmt = s.json || p.json, s.logfmt || p.logfmt
	if p.pair != "" {
		s.regexps = add(s.regexps, p.pair)
	}
}

// extract adds the parsers for the values in arrays and access logs.
func (s *stages) extract(p *places) {
	if p.list != "" {
		s.lists = add(s.lists, p.label+"="+quote(p.list))
	}
	if p.access {
		s.regexps = add(s.regexps, accessFields[p.label])
	}
}
