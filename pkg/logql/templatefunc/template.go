package templatefunc

import (
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"text/template"
	"text/template/parse"

	"logstore/internal/truncate"
)

// Template is a compiled template. It is immutable and safe for concurrent use.
type Template struct {
	tmpl     *template.Template
	segments []Segment
	simple   bool
	// json is set if the template may have numbers of fromJson.
	json bool
}

// Segment is a part of a simple template: text, a label or the line.
type Segment struct {
	Text  string
	Label string
	Line  bool
}

// Parse compiles a template. The name appears in errors.
func Parse(name, text string) (*Template, error) {
	t, err := template.New(name).Option("missingkey=zero").Funcs(templateFuncs(nil)).Parse(text)
	if err != nil {
		return nil, errors.New(truncate.Short(err.Error()))
	}
	f := &Template{tmpl: t, json: strings.Contains(text, "fromJson")}
	if f.segments, f.simple = simpleTemplate(t); !f.simple {
		guardTemplate(t)
	}
	return f, nil
}

// Segments returns the parts of a simple template, which has nothing but text, labels and the line. Joining them gives
// the same text as a Runner, and is much faster.
func (t *Template) Segments() (segments []Segment, simple bool) { return t.segments, t.simple }

// simpleTemplate splits a template into segments if it consists of them only.
func simpleTemplate(t *template.Template) ([]Segment, bool) {
	if t.Tree == nil || t.Root == nil {
		return nil, true
	}
	var out []Segment
	for _, n := range t.Root.Nodes {
		switch n := n.(type) {
		case *parse.TextNode:
			out = append(out, Segment{Text: string(n.Text)})
		case *parse.ActionNode:
			if len(n.Pipe.Decl) > 0 || len(n.Pipe.Cmds) != 1 || len(n.Pipe.Cmds[0].Args) != 1 {
				return nil, false
			}
			switch arg := n.Pipe.Cmds[0].Args[0].(type) {
			case *parse.FieldNode:
				if len(arg.Ident) != 1 {
					return nil, false
				}
				out = append(out, Segment{Label: arg.Ident[0]})
			case *parse.IdentifierNode:
				if arg.Ident != "__line__" {
					return nil, false
				}
				out = append(out, Segment{Line: true})
			default:
				return nil, false
			}
		default:
			return nil, false
		}
	}
	return out, true
}

// ReadsLabels returns the labels that a template names; all is set if it reads the labels as a whole.
func ReadsLabels(name, text string) (names []string, all bool, err error) {
	t, err := template.New(name).Funcs(templateFuncs(nil)).Parse(text)
	if err != nil {
		return nil, false, err
	}
	eachNode(t, func(node parse.Node) {
		switch node := node.(type) {
		case *parse.FieldNode:
			names = append(names, node.Ident[0])
		case *parse.DotNode:
			all = true
		case *parse.VariableNode:
			all = all || node.Ident[0] == "$"
		}
	})
	slices.Sort(names)
	return slices.Compact(names), all, nil
}

// eachNode calls f for all nodes of a template and of those that it defines, outer ones first.
func eachNode(t *template.Template, f func(parse.Node)) {
	var walk func(n parse.Node)
	walk = func(n parse.Node) {
		f(n)
		for _, inner := range nodesIn(n) {
			walk(inner)
		}
	}
	for _, sub := range t.Templates() {
		if sub.Tree != nil && sub.Root != nil {
			walk(sub.Root)
		}
	}
}

// nodesIn returns the nodes right within a node.
func nodesIn(n parse.Node) []parse.Node {
	branch := func(b *parse.BranchNode) []parse.Node {
		if b.ElseList == nil {
			return []parse.Node{b.Pipe, b.List}
		}
		return []parse.Node{b.Pipe, b.List, b.ElseList}
	}
	switch n := n.(type) {
	case *parse.ListNode:
		return n.Nodes
	case *parse.ActionNode:
		return []parse.Node{n.Pipe}
	case *parse.TemplateNode:
		if n.Pipe != nil {
			return []parse.Node{n.Pipe}
		}
	case *parse.PipeNode:
		var args []parse.Node
		for _, c := range n.Cmds {
			args = append(args, c.Args...)
		}
		return args
	case *parse.ChainNode:
		return []parse.Node{n.Node}
	case *parse.IfNode:
		return branch(&n.BranchNode)
	case *parse.RangeNode:
		return branch(&n.BranchNode)
	case *parse.WithNode:
		return branch(&n.BranchNode)
	}
	return nil
}

// ReadsLine reports whether a template may read the line.
func ReadsLine(text string) bool { return strings.Contains(text, "__line__") }

var clockNames = regexp.MustCompile(`\b(` + strings.Join(slices.Sorted(maps.Keys(clockFuncs)), "|") + `)\b`)

// ReadsClock reports whether a template may read the clock. No cache may keep a result that depends on such a template.
func ReadsClock(text string) bool { return clockNames.MatchString(text) }

// ReadsEntry reports whether a template may read the line, its timestamp or the clock.
func ReadsEntry(text string) bool {
	return ReadsLine(text) || strings.Contains(text, "__timestamp__") || ReadsClock(text)
}
