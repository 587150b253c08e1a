package rules

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	texttemplate "text/template"
	"text/template/parse"

	"github.com/grafana/regexp"

	"logstore/pkg/logql/syntax"
)

// This file limits the output and the steps of alert templates. A short template can produce very long text, and it is
// loaded again at each start. Prometheus's expander takes text, so calls that count are inserted into the parsed template,
// which is then printed.

const (
	// maxTemplateText bounds all text that one template produces, including intermediate results.
	maxTemplateText = 4 << 20
	// maxTemplateSteps bounds the iterations of its loops. The call of a template counts as templateCall iterations,
	// which bounds the recursion depth, too.
	maxTemplateSteps = 1 << 16
	templateCall     = 64
	// maxVerbs bounds the verbs of a format: each can have a width of a million.
	maxVerbs = 32
)

var errTemplateText = errors.New("the template produces too much text or takes too many steps")

// Names of the functions that count.
const (
	countStep = "__step__"
	countText = "__text__"
)

// templateMeter counts the steps and the text of one template.
type templateMeter struct{ text, steps int }

func (m *templateMeter) add(steps, text int) error {
	m.steps, m.text = m.steps+steps, m.text+text
	if m.steps > maxTemplateSteps || m.text > maxTemplateText {
		return errTemplateText
	}
	return nil
}

// funcs returns the functions that count, and limited versions of those that could produce very long text in one call.
func (m *templateMeter) funcs() texttemplate.FuncMap {
	return texttemplate.FuncMap{
		countStep: func(steps, text int) (string, error) { return "", m.add(steps, text) },
		countText: func(v any) (any, error) { return v, m.add(0, textLength(v)) },
		"reReplaceAll": func(pattern, with, text string) (string, error) {
			if err := new(syntax.Budget).TakeRegexp(pattern); err != nil {
				return "", err
			}
			re, err := regexp.Compile(pattern)
			if err != nil {
				return "", err
			}
			matches := 0
			re.ReplaceAllStringFunc(text, func(string) string { matches++; return "" })
			if len(text)*(1+strings.Count(with, "$"))+matches*len(with) > 2*maxTemplateText {
				return "", errTemplateText
			}
			return re.ReplaceAllString(text, with), nil
		},
		"printf": func(format string, args ...any) (string, error) {
			if strings.Count(format, "%") > maxVerbs {
				return "", errTemplateText
			}
			return fmt.Sprintf(format, args...), nil
		},
	}
}

// textLength returns the length of a string, and 0 for other values.
func textLength(v any) int {
	if r := reflect.ValueOf(v); r.Kind() == reflect.String {
		return r.Len()
	}
	return 0
}

// metered inserts calls that count into a template. An invalid template is returned as it is: the expander reports it.
func metered(name, text string) string {
	if !strings.Contains(text, "{{") {
		return text
	}
	t := parse.New(name)
	t.Mode = parse.SkipFuncCheck
	trees := map[string]*parse.Tree{}
	if _, err := t.Parse(text, "", "", trees); err != nil {
		return text
	}
	var defined, main string
	for _, n := range slices.Sorted(maps.Keys(trees)) {
		root := trees[n].Root
		switch {
		case root == nil:
		case n == name:
			meter(root, 0)
			main = root.String()
		default:
			meter(root, templateCall)
			defined += "{{define " + strconv.Quote(n) + "}}" + root.String() + "{{end}}"
		}
	}
	return defined + main
}

// meter inserts the calls into a list of nodes, whose execution counts as steps.
func meter(list *parse.ListNode, steps int) {
	if list == nil {
		return
	}
	size := 0
	for _, n := range list.Nodes {
		switch n := n.(type) {
		case *parse.TextNode:
			size += len(n.Text)
			if bytes.HasSuffix(n.Text, []byte("{")) { // it would become part of the next action
				n.Text = fmt.Appendf(nil, "{{%q}}", n.Text)
			}
		case *parse.ActionNode:
			meterPipe(n.Pipe, true)
		case *parse.TemplateNode:
			meterPipe(n.Pipe, false)
		case *parse.IfNode:
			meterBranch(&n.BranchNode, 0)
		case *parse.WithNode:
			meterBranch(&n.BranchNode, 0)
		case *parse.RangeNode:
			meterBranch(&n.BranchNode, 1)
		}
	}
	if steps > 0 {
		call := fmt.Appendf(nil, "{{%s %d %d}}", countStep, steps, size)
		list.Nodes = slices.Insert(list.Nodes, 0, parse.Node(&parse.TextNode{NodeType: parse.NodeText, Text: call}))
	}
}

func meterBranch(n *parse.BranchNode, steps int) {
	meterPipe(n.Pipe, false)
	meter(n.List, steps)
	meter(n.ElseList, 0)
}

// meterPipe counts the result of a pipeline that is printed, assigned or passed as an argument, and the results of its
// arguments.
func meterPipe(p *parse.PipeNode, count bool) {
	if p == nil {
		return
	}
	for _, c := range p.Cmds {
		for _, a := range c.Args {
			if chain, ok := a.(*parse.ChainNode); ok {
				a = chain.Node
			}
			if inner, ok := a.(*parse.PipeNode); ok {
				meterPipe(inner, true)
			}
		}
	}
	if !count {
		return
	}
	var cmds []*parse.CommandNode
	for _, c := range p.Cmds { // each result is the argument of the next command
		cmds = append(cmds, c, &parse.CommandNode{NodeType: parse.NodeCommand, Args: []parse.Node{parse.NewIdentifier(countText)}})
	}
	p.Cmds = cmds
}
