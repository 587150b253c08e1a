package templatefunc

import (
	"errors"
	"slices"
	"text/template"
	"text/template/parse"
)

// This file bounds what templates do besides printing. A loop, and a template that is called, count their steps; what a
// method makes is counted as the result of a function is. To that end calls are put into the parsed template.

const (
	// maxSteps bounds the rounds of all loops and the calls of templates of a query for one line: a line of 256 KB has
	// fewer elements in a list.
	maxSteps = 1 << 18
	// maxDepth bounds how deep templates call each other.
	maxDepth = 1000
	// stepCost is the cost of a step. It is high because a function may read a long text and make nothing of it.
	stepCost = 16 << 10
	// actionsPerWork is the number of nodes in a row after which a long template reports its cost.
	actionsPerWork = 16
)

var (
	errSteps = errors.New("the template takes too many steps: simplify its loops")
	errEnded = errors.New("template execution stopped because the query has ended")
)

// The functions that are called; they are no part of LogQL.
const (
	guardStep  = "__step__"
	guardEnter = "__enter__"
	guardLeave = "__leave__"
	guardKeep  = "__keep__"
	guardWork  = "__work__"
)

func (r *Runner) addGuards(m template.FuncMap) {
	m[guardStep] = func() (string, error) { return "", r.step() }
	m[guardWork] = func() (string, error) { return "", r.work() }
	m[guardEnter] = func() (string, error) {
		if r.depth++; r.depth > maxDepth {
			return "", errSteps
		}
		return "", r.step()
	}
	m[guardLeave] = func() string { r.depth--; return "" }
	m[guardKeep] = func(v any) (any, error) { return v, r.budget.take(sizeOf([]any{v}).bytes) }
}

// step counts a step of a template.
func (r *Runner) step() error {
	if r.budget.steps >= maxSteps {
		return errSteps
	}
	r.budget.steps++
	return r.work()
}

// work reports the cost of a step of a template, or of actionsPerWork actions.
func (r *Runner) work() error {
	if !r.cpu.Work(stepCost + r.budget.made) {
		return errEnded
	}
	return nil
}

// guards are the calls as nodes.
var guards = func() (g struct{ step, enter, leave, keep, work parse.Node }) {
	t := template.Must(template.New("guard").Funcs(templateFuncs(nil)).
		Parse("{{" + guardStep + "}}{{" + guardEnter + "}}{{" + guardLeave + "}}{{0 | " + guardKeep + "}}{{" + guardWork + "}}"))
	n := t.Root.Nodes
	g.step, g.enter, g.leave, g.keep = n[0], n[1], n[2], n[3].(*parse.ActionNode).Pipe.Cmds[1]
	g.work = n[4]
	return g
}()

// guardTemplate puts the calls into a template and into those that it defines. What a method with arguments returns counts,
// for it may be kept in a variable or be an argument itself.
func guardTemplate(t *template.Template) {
	eachNode(t, func(n parse.Node) {
		switch n := n.(type) {
		case *parse.ListNode:
			var nodes []parse.Node
			for i, node := range n.Nodes {
				if i > 0 && i%actionsPerWork == 0 {
					nodes = append(nodes, guards.work)
				}
				nodes = append(nodes, node)
			}
			n.Nodes = nodes
		case *parse.RangeNode:
			n.List.Nodes = slices.Insert(n.List.Nodes, 0, guards.step)
		case *parse.PipeNode:
			last := n.Cmds[len(n.Cmds)-1]
			if (len(last.Args) > 1 || len(n.Cmds) > 1) && isMethod(last.Args[0]) {
				n.Cmds = append(n.Cmds, guards.keep.(*parse.CommandNode))
			}
		}
	})
	for _, sub := range t.Templates() {
		if sub != t && sub.Tree != nil && sub.Root != nil {
			sub.Root.Nodes = slices.Concat([]parse.Node{guards.enter}, sub.Root.Nodes, []parse.Node{guards.leave})
		}
	}
}

func isMethod(n parse.Node) bool {
	switch n := n.(type) {
	case *parse.ChainNode, *parse.FieldNode:
		return true
	case *parse.VariableNode:
		return len(n.Ident) > 1
	}
	return false
}
