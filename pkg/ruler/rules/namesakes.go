package rules

import (
	"cmp"
	"maps"
	"regexp"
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
	// others are the candidates that were not chosen.
	others []*ruleState
}

// successors returns a successor for each former rule that has one, the closest pairs last.
//
// The successor is the namesake with the same expression. If there is none, it is the closest of the namesakes that are
// new or edited. That one may succeed several rules, and resolves those of their alerts that no candidate finds.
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
		all := namesakes[id.name()]
		candidates := slices.DeleteFunc(slices.Clone(all), func(st *ruleState) bool { return st.id.Expr != id.Expr })
		if len(candidates) == 0 {
			isTaken := func(st *ruleState) bool { return existed[[2]string{id.name(), st.id.Expr}] }
			candidates = slices.DeleteFunc(slices.Clone(all), isTaken)
		}
		if len(candidates) == 0 {
			continue
		}
		slices.SortStableFunc(candidates, func(a, b *ruleState) int {
			return cmp.Compare(closeness(id, b.id), closeness(id, a.id))
		})
		pairs = append(pairs, succession{
			former: i, successor: candidates[0], others: candidates[1:], closeness: closeness(id, candidates[0].id),
		})
	}
	slices.SortStableFunc(pairs, func(a, b succession) int { return cmp.Compare(a.closeness, b.closeness) })
	return pairs
}

var quotedText = regexp.MustCompile(`"(?:[^"\\]|\\.)+"`)

// closeness ranks two namesakes by the quoted texts of the former that the other still has, because these say which
// lines a rule is about. Their position breaks a tie.
func closeness(former, other ruleID) (rank int) {
	for _, text := range quotedText.FindAllString(former.Expr, -1) {
		if strings.Contains(other.Expr, text[1:len(text)-1]) {
			rank += 2
		}
	}
	if former.Key == other.Key {
		rank++
	}
	return rank
}

// handOver gives an alert of the former rule to the successor. That choice is a guess, so the other candidates go on
// with the alert, too, if their first evaluation finds it.
func (s succession) handOver(a *Alert) {
	s.successor.active.inherit(a)
	if a.State == Inactive {
		return
	}
	for _, st := range s.others {
		st.offered.inherit(new(*a))
	}
}

// inherit adds the alert of a former rule. Of two alerts with the same labels, the one in the greater state stays.
func (as alerts) inherit(a *Alert) {
	h := a.Labels.Hash()
	if as[h] == nil || a.State >= as[h].State {
		as[h] = a
	}
}
