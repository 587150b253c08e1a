package rules

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/labels"
)

// Rules with the same type, name and labels are namesakes, such as one rule for each service. They may make the same
// alerts. This file finds the rule that goes on with the state of another after an edit or a restart.

// ruleID identifies a rule in a version of its group.
type ruleID struct {
	// Key is the result of Group.nameOf, and the rule's position among its namesakes.
	Key string `json:"key"`
	// Expr is the formatted expression. The state of older releases lacks it.
	Expr string `json:"expr,omitempty"`
}

// name returns the part of the key that namesakes share.
func (id ruleID) name() string { return id.Key[:max(0, strings.LastIndexByte(id.Key, ' '))] }

// labelsOf returns the labels of a rule, with those that the group adds.
func (g *Group) labelsOf(r *Rule) map[string]string {
	set := map[string]string{}
	maps.Copy(set, g.Labels)
	maps.Copy(set, r.Labels)
	return set
}

// nameOf returns the type, name and labels of a rule.
func (g *Group) nameOf(r *Rule) string {
	return strconv.FormatBool(r.Alert != "") + " " + r.Name() + " " + labels.FromMap(g.labelsOf(r)).String()
}

func (st *ruleState) hasNamesakeIn(g *Group) bool {
	for i := range g.Rules {
		if r := &g.Rules[i]; r.Alert == st.rule.Alert && g.nameOf(r) == st.id.name() {
			return true
		}
	}
	return false
}

// succession says that a rule goes on with the state of the former rule at an index.
type succession struct {
	former    int
	successor *ruleState
	closeness int
}

// successors returns a successor for each former rule that has one, the closest pairs last.
//
// The successor is the namesake with the same expression. If there is none, it is the closest of the namesakes that are
// new or edited. That one may succeed several rules, and resolves those of their alerts that it does not find.
func (e *Evaluator) successors(former []ruleID) (pairs []succession) {
	existed := map[[2]string]bool{}
	for _, id := range former {
		existed[[2]string{id.name(), id.Expr}] = true
	}
	namesakes := map[string][]*ruleState{}
	for _, st := range e.rules {
		namesakes[st.id.name()] = append(namesakes[st.id.name()], st)
	}
	for i, id := range former {
		best := succession{former: i, closeness: -1}
		for _, st := range namesakes[id.name()] {
			isTaken := st.id.Expr != id.Expr && existed[[2]string{id.name(), st.id.Expr}]
			if c := closeness(id, st.id); !isTaken && c > best.closeness {
				best.successor = st
				best.closeness = c
			}
		}
		if best.successor != nil {
			pairs = append(pairs, best)
		}
	}
	slices.SortStableFunc(pairs, func(a, b succession) int { return cmp.Compare(a.closeness, b.closeness) })
	return pairs
}

// closeness ranks two namesakes by the common prefix of their expressions, because the selector and the filters come
// before the window and the threshold. Their position only breaks a tie.
func closeness(a, b ruleID) int {
	x, y := strings.TrimLeft(a.Expr, "("), strings.TrimLeft(b.Expr, "(") // A further condition adds a parenthesis.
	common := 0
	for common < min(len(x), len(y)) && x[common] == y[common] {
		common++
	}
	if a.Expr == b.Expr {
		common++
	}
	if a.Key == b.Key {
		return 2*common + 1
	}
	return 2 * common
}

// inherit adds the alert of a former rule. Of two alerts with the same labels, the one in the greater state stays.
func (as alerts) inherit(a *Alert) {
	h := a.Labels.Hash()
	if as[h] == nil || a.State >= as[h].State {
		as[h] = a
	}
}
