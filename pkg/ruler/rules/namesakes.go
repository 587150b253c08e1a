package rules

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/unicode15"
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

// frozen returns the ID with its strings quoted by Unicode 15, whichever version of Go has quoted them.
func (id ruleID) frozen() ruleID {
	labelsAt := max(0, strings.Index(id.Key, " {"))
	return ruleID{Key: id.Key[:labelsAt] + unicode15.Escape(id.Key[labelsAt:]), Expr: unicode15.Escape(id.Expr)}
}

// labelsOf returns the labels of a rule, with those that the group adds.
func (g *Group) labelsOf(r *Rule) map[string]string {
	set := map[string]string{}
	maps.Copy(set, g.Labels)
	maps.Copy(set, r.Labels)
	return set
}

// nameOf returns the type, name and labels of a rule.
func (g *Group) nameOf(r *Rule) string {
	key := strconv.FormatBool(r.Alert != "") + " " + r.Name() + " " + labels.FromMap(g.labelsOf(r)).String()
	return ruleID{Key: key}.frozen().Key
}

func (st *ruleState) hasNamesakeIn(g *Group) bool {
	for i := range g.Rules {
		if r := &g.Rules[i]; r.Alert == st.rule.Alert && g.nameOf(r) == st.id.name() {
			return true
		}
	}
	return false
}

// maxCandidates is the most rules to which an alert is offered. Of more, only the successor and the rule at the former
// position get it: an edit of all rules of a generated group would copy each alert for each rule.
const maxCandidates = 20

// succession says which rule goes on with the state of a former rule.
type succession struct {
	// successor is nil if the former rule was removed.
	successor *ruleState
	// candidates are the rules that may be the former one.
	candidates []*ruleState
}

// successions returns the succession of each former rule. Its candidates are the namesakes with the same expression, or
// else those that are new or edited. The closest pairs are made first, and no rule succeeds two others.
func (e *Evaluator) successions(former []ruleID) []succession {
	existed, words := map[[2]string]bool{}, map[string]quotedWords{}
	for _, id := range former {
		existed[[2]string{id.name(), id.Expr}] = true
		words[id.Expr] = quotedWordsOf(id.Expr)
	}
	namesakes := map[string][]*ruleState{}
	for _, st := range e.rules {
		namesakes[st.id.name()] = append(namesakes[st.id.name()], st)
		words[st.id.Expr] = quotedWordsOf(st.id.Expr)
	}
	type pair struct {
		former, closeness int
		rule              *ruleState
	}
	var pairs []pair
	out := make([]succession, len(former))
	for i, id := range former {
		all := namesakes[id.name()]
		isKept := slices.ContainsFunc(all, func(st *ruleState) bool { return st.id.Expr == id.Expr })
		for _, st := range all {
			isEdited := !existed[[2]string{id.name(), st.id.Expr}]
			// The state of older releases has only the position.
			if st.id.Expr == id.Expr || isEdited && !isKept && (id.Expr != "" || id.Key == st.id.Key) {
				out[i].candidates = append(out[i].candidates, st)
				pairs = append(pairs, pair{former: i, rule: st, closeness: closeness(id, st.id, words)})
			}
		}
	}
	slices.SortStableFunc(pairs, func(a, b pair) int { return cmp.Compare(b.closeness, a.closeness) })
	isTaken := map[*ruleState]bool{}
	for _, p := range pairs {
		if out[p.former].successor == nil && !isTaken[p.rule] {
			out[p.former].successor = p.rule
			isTaken[p.rule] = true
			if all := out[p.former].candidates; len(all) > maxCandidates {
				isUnlikely := func(st *ruleState) bool { return st != p.rule && st.id.Key != former[p.former].Key }
				out[p.former].candidates = slices.DeleteFunc(all, isUnlikely)
			}
		}
	}
	return out
}

var (
	streamSelector = regexp.MustCompile(`{\w+[=!](` + quotedText.String() + `|[^}"])*}`)
	quotedText     = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	nameOrWord     = regexp.MustCompile(`[\pL\w-]+`)
)

// quotedWords has the set of words in the values of an expression's selectors, and that in its other strings.
type quotedWords [2][]string

func quotedWordsOf(expr string) (words quotedWords) {
	selectors := strings.Join(streamSelector.FindAllString(expr, -1), "")
	for i, part := range []string{selectors, streamSelector.ReplaceAllString(expr, "")} {
		words[i] = nameOrWord.FindAllString(strings.Join(quotedText.FindAllString(part, -1), ""), -1)
		slices.Sort(words[i])
		words[i] = slices.Compact(words[i])
	}
	return words
}

// closeness ranks two namesakes by whether one has all words of the other's selectors, and all of its filters, and
// then by position. Some of the words prove nothing, because namesakes share many.
func closeness(former, other ruleID, words map[string]quotedWords) (rank int) {
	others := words[other.Expr]
	for i, fewer := range words[former.Expr] {
		more := others[i]
		if 0 < len(more) && len(more) < len(fewer) {
			fewer, more = more, fewer
		}
		isLost := func(word string) bool { return !slices.Contains(more, word) }
		if slices.Equal(fewer, more) || !slices.ContainsFunc(fewer, isLost) {
			rank += 2
		}
	}
	if former.Key == other.Key {
		rank++
	}
	return rank
}

// handOver gives an alert of the former rule to its successor. That choice is a guess, so the other candidates go on
// with the alert, too, if their first evaluation finds it.
func (s succession) handOver(a *Alert) {
	if s.successor != nil {
		s.successor.active[a.Labels.Hash()] = a
	}
	s.offer(a)
}

func (s succession) offer(a *Alert) {
	for _, st := range s.candidates {
		if h := a.Labels.Hash(); a.State != Inactive && st.active[h] != a {
			st.offered[h] = new(*a)
		}
	}
}

// takeOffers goes on with the offered alerts that an evaluation has found, unless the rule has them itself.
func (st *ruleState) takeOffers(found alerts) {
	for h, a := range st.offered {
		if found[h] != nil && (st.active[h] == nil || st.active[h].State == Inactive) {
			st.active[h] = a
		}
	}
}

// endOffersLocked follows a rule's evaluation. It resolves the offered alerts that no rule has taken or still may.
func (e *Evaluator) endOffersLocked(st *ruleState, ts time.Time) {
	for h, a := range st.offered {
		delete(st.offered, h)
		isKnown := func(other *ruleState) bool { return other.active[h] != nil || other.offered[h] != nil }
		if a.State == Firing && !slices.ContainsFunc(e.rules, isKnown) {
			a.resolve(ts)
			st.active[h] = a
		}
	}
}
