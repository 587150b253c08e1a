package config

import (
	"fmt"
	"reflect"
	"slices"
	"sort"
	"strings"

	"go.yaml.in/yaml/v3"

	"logstore/internal/blocks"
)

// maxNodes and maxDepth bound the size of a file with its aliases expanded, since these can make a small file huge or
// endless. maxErrors bounds the reported errors.
const (
	maxNodes  = 200_000
	maxDepth  = 64
	maxErrors = 50
)

// position is a line and column in a file, or a flag.
type position struct {
	file         string
	line, column int
	flag         string
	// style is how the file writes the value at the position.
	style yaml.Style
}

func (p position) String() string {
	switch {
	case p.flag != "":
		return "flag -" + p.flag
	case p.line > 0:
		return fmt.Sprintf("%s:%d:%d", p.file, p.line, p.column)
	}
	return p.file
}

// decoder decodes a YAML document into a struct with `loki` tags. It continues after an error, to report all of them at once.
type decoder struct {
	file     string
	errs     Errors
	set      map[string]position // the paths that were set
	leaves   map[string]bool     // those that are not blocks
	texts    map[string]string   // the texts of scalars
	noEffect []string            // the paths of known keys that are not implemented
	ignored  map[string]position // the positions of those
	nodes    int
	empty    bool // there is no document
	// trailing is a syntax error after the end of the document.
	trailing *Error
	// start, if not nil, initialises a new element of a map or a list before it is decoded.
	start func(path string, element reflect.Value)
}

func newDecoder(file string) *decoder {
	return &decoder{file: file, set: map[string]position{}, leaves: map[string]bool{}, texts: map[string]string{}, ignored: map[string]position{}}
}

func (d *decoder) fail(n *yaml.Node, path, format string, args ...any) {
	if len(d.errs) == maxErrors {
		format, args, path = "there are more errors after this one", nil, ""
	}
	if len(d.errs) > maxErrors {
		return
	}
	d.errs = append(d.errs, &Error{
		At: d.at(n), Path: path, Message: fmt.Sprintf(format, args...),
	})
}

// resolve copies a tree and replaces aliases and merge keys (<<) by their values.
func (d *decoder) resolve(n *yaml.Node, depth int) *yaml.Node {
	if d.nodes++; d.nodes >= maxNodes || depth == maxDepth {
		if d.nodes <= maxNodes {
			d.fail(n, "", "the document is too large or too deeply nested after expanding its aliases")
		}
		d.nodes = maxNodes // nothing more is read
		return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null"}
	}
	if n.Kind == yaml.AliasNode {
		return d.resolve(n.Alias, depth+1)
	}
	out := *n
	out.Anchor, out.Content = "", nil
	there := map[string]bool{}
	var merged []*yaml.Node
	for i, item := range n.Content {
		switch {
		case n.Kind != yaml.MappingNode:
			out.Content = append(out.Content, d.resolve(item, depth+1))
		case i%2 == 0:
		case n.Content[i-1].Value != "<<" || n.Content[i-1].Style != 0:
			there[n.Content[i-1].Value] = true
			out.Content = append(out.Content, n.Content[i-1], d.resolve(item, depth+1))
		default:
			from := d.resolve(item, depth+1)
			if from.Kind != yaml.SequenceNode {
				from = &yaml.Node{Content: []*yaml.Node{from}}
			}
			merged = append(merged, from.Content...)
		}
	}
	for _, m := range merged {
		if m.Kind != yaml.MappingNode {
			d.fail(m, "", "<< can only merge mappings, not %s", describe(m, blocks.Field{Secret: true}))
		}
		for i := 0; i+1 < len(m.Content); i += 2 {
			if name := m.Content[i].Value; !there[name] {
				there[name] = true
				out.Content = append(out.Content, m.Content[i], m.Content[i+1])
			}
		}
	}
	return &out
}

// block decodes a mapping into a struct. known has Loki's keys of the block; it is nil if there are none.
func (d *decoder) block(n *yaml.Node, v reflect.Value, path string, known *key) {
	if isNull(n) {
		return
	}
	if n.Kind != yaml.MappingNode {
		// The value in place of a block may be a secret whose key is missing.
		d.fail(n, path, "%s is not allowed here, expected a mapping of keys", describe(n, blocks.Field{Secret: true}))
		return
	}
	d.set[path] = d.at(n)
	d.pairs(n, path, func(name string, k, value *yaml.Node) {
		child := joinPath(path, name)
		if f, ok := blocks.FieldOf(v.Type(), name); ok {
			d.value(value, v.FieldByIndex(f.Index), f, child, known.child(name))
			return
		}
		if known.child(name) != nil || isNewIgnoredKey(v.Type(), known, name) {
			d.ignore(value, child)
			return
		}
		d.unknown(k, v.Type(), name, path, known)
	})
}

// pairs calls do for each key of a mapping, and reports duplicate keys.
func (d *decoder) pairs(n *yaml.Node, path string, do func(name string, key, value *yaml.Node)) {
	seen := map[string]*yaml.Node{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		k := n.Content[i]
		if k.Kind != yaml.ScalarNode {
			d.fail(k, path, "a key must be a string, not a list or a mapping")
		} else if first := seen[k.Value]; first != nil {
			d.fail(k, joinPath(path, k.Value), "duplicate key, first defined in line %d", first.Line)
		} else {
			seen[k.Value] = k
			do(k.Value, k, n.Content[i+1])
		}
	}
}

// value decodes a node into a field.
func (d *decoder) value(n *yaml.Node, v reflect.Value, f blocks.Field, path string, known *key) {
	t := v.Type()
	switch {
	case isNull(n), n.Kind == yaml.ScalarNode && n.Value == "" && hasKeys(t):
		// As in Loki, a key without a value keeps the default.
		if !blocks.IsBlock(t) {
			d.set[path] = d.at(n)
		}
	case blocks.IsBlock(t):
		d.block(n, v, path, known)
	case t.Kind() == reflect.Pointer && blocks.IsBlock(t.Elem()):
		p := reflect.New(t.Elem())
		d.begin(p, path)
		d.block(n, p.Elem(), path, known)
		v.Set(p)
	case t.Kind() == reflect.Map:
		d.mapping(n, v, f, path)
	case t.Kind() == reflect.Slice:
		d.list(n, v, f, path, known)
	case n.Kind != yaml.ScalarNode:
		d.fail(n, path, "%s is not allowed, expected %s", describe(n, f), blocks.Allowed(v, f))
	default:
		d.scalar(n, v, f, path)
	}
}

func (d *decoder) scalar(n *yaml.Node, v reflect.Value, f blocks.Field, path string) {
	d.set[path], d.leaves[path], d.texts[path] = d.at(n), true, n.Value
	if err := unsupported(path, n.Value); err != nil {
		d.fail(n, path, "%s", err)
		return
	}
	// Set a copy: an invalid value keeps the default, so that validation reports no further error.
	c := reflect.New(v.Type()).Elem()
	if err := blocks.Set(c, f, n.Value); err != nil {
		d.fail(n, path, "%s is not allowed, expected %s", describe(n, f), err)
		return
	}
	v.Set(c)
}

func (d *decoder) mapping(n *yaml.Node, v reflect.Value, f blocks.Field, path string) {
	if n.Kind != yaml.MappingNode {
		d.fail(n, path, "%s is not allowed, expected a mapping", describe(n, f))
		return
	}
	d.set[path], d.leaves[path] = d.at(n), true
	if f.Below != "" && len(n.Content) == 2 && n.Content[0].Value == f.Below {
		// With a list as its value, the key is the name of an entry.
		if inner := n.Content[1]; inner.Kind == yaml.MappingNode || isNull(inner) {
			n = inner
		}
	}
	m := reflect.MakeMap(v.Type())
	d.pairs(n, path, func(name string, _, value *yaml.Node) {
		e := reflect.New(v.Type().Elem())
		child := joinPath(path, name)
		d.begin(e, child)
		d.value(value, e.Elem(), f, child, elementKeys(path))
		m.SetMapIndex(reflect.ValueOf(name), e.Elem())
	})
	v.Set(m)
}

func (d *decoder) list(n *yaml.Node, v reflect.Value, f blocks.Field, path string, known *key) {
	d.set[path], d.leaves[path] = d.at(n), true
	if n.Kind == yaml.ScalarNode && v.Type().Elem().Kind() == reflect.String {
		d.scalar(n, v, f, path)
		return
	}
	if n.Kind != yaml.SequenceNode {
		d.fail(n, path, "%s is not allowed, expected a list", describe(n, f))
		return
	}
	items := reflect.MakeSlice(v.Type(), 0, len(n.Content))
	for i, item := range n.Content {
		e := reflect.New(v.Type().Elem())
		child := fmt.Sprintf("%s[%d]", path, i)
		d.begin(e, child)
		d.value(item, e.Elem(), f, child, known)
		items = reflect.Append(items, e.Elem())
	}
	v.Set(items)
}

// ignore records the keys below a known one that is not implemented, and reports values that must not be ignored. Any key is
// accepted there: Loki's experimental blocks change with each release.
func (d *decoder) ignore(n *yaml.Node, path string) {
	switch {
	case n.Kind == yaml.MappingNode && len(n.Content) > 0:
		d.pairs(n, path, func(name string, _, value *yaml.Node) { d.ignore(value, joinPath(path, name)) })
	case n.Kind == yaml.SequenceNode && len(n.Content) > 0 && n.Content[0].Kind == yaml.MappingNode:
		for i, item := range n.Content {
			d.ignore(item, fmt.Sprintf("%s[%d]", path, i))
		}
	default:
		if n.Kind == yaml.ScalarNode {
			if err := unsupported(path, n.Value); err != nil {
				d.fail(n, path, "%s", err)
				return
			}
		}
		d.noEffect = append(d.noEffect, path)
		d.ignored[path], d.texts[path] = d.at(n), n.Value
	}
}

// unknownKey begins the error for a key that no release of Loki has in that block.
const unknownKey = "unknown key"

// unknown reports an unknown key, and suggests a similar one.
func (d *decoder) unknown(n *yaml.Node, t reflect.Type, name, path string, known *key) {
	if len(d.errs) >= maxErrors {
		d.fail(n, "", unknownKey) // not reported any more, so the slow search for suggestions is skipped
		return
	}
	candidates := known.names()
	if t != nil {
		for _, f := range blocks.Fields(t) {
			candidates = append(candidates, f.Name)
		}
	}
	sort.Strings(candidates)
	full := joinPath(path, name)
	if near := nearest(name, slices.Compact(candidates)); near != "" {
		d.fail(n, full, unknownKey+", did you mean %s?", near)
		return
	}
	if elsewhere := knownKeys().findEverywhere(name, 3); len(elsewhere) > 0 {
		d.fail(n, full, unknownKey+" in this block, but valid as %s", strings.Join(elsewhere, ", "))
		return
	}
	d.fail(n, full, unknownKey)
}

func (d *decoder) at(n *yaml.Node) position {
	return position{file: d.file, line: n.Line, column: n.Column, style: n.Style}
}

// begin initialises a new element of a list or a map, or the target of a pointer.
func (d *decoder) begin(p reflect.Value, path string) {
	if blocks.IsBlock(p.Type().Elem()) {
		blocks.SetDefaults(p.Elem())
	}
	if d.start != nil {
		d.start(path, p)
	}
}

// hasKeys reports whether a type is a block, a pointer to one, or a map.
func hasKeys(t reflect.Type) bool {
	return blocks.IsBlock(t) || t.Kind() == reflect.Map || t.Kind() == reflect.Pointer && blocks.IsBlock(t.Elem())
}

func isNull(n *yaml.Node) bool {
	return n.Kind == yaml.ScalarNode && n.Tag == "!!null" && n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) == 0
}

// describe describes a node for a message: a scalar by its value, unless that is a secret.
func describe(n *yaml.Node, f blocks.Field) string {
	switch n.Kind {
	case yaml.MappingNode:
		return "a mapping"
	case yaml.SequenceNode:
		return "a list"
	}
	if f.Secret {
		return "this value"
	}
	return quote(blocks.Shown(n.Value, f))
}

// quote quotes a value and truncates a long one.
func quote(s string) string {
	const most = 80
	if len(s) > most {
		s = strings.ToValidUTF8(s[:most], "") + "..."
	}
	return fmt.Sprintf("%q", s)
}
