package rules

import (
	"errors"

	"go.yaml.in/yaml/v3"

	"logstore/pkg/logql/syntax"
)

// MaxGroupSize is the most bytes that a group which a client sends may have.
const MaxGroupSize = 10 << 20

var errAliases = errors.New("the rule group is larger than 10 MiB when its aliases are expanded: split the group")

// DecodingBytes estimates the memory for decoding a text, which may be invalid. Most of it is for the nodes of the
// syntax tree, and each pair of nodes needs one of YAML's indicators.
func DecodingBytes(text []byte) int64 {
	const perByte, perIndicator = 4, 400
	bytes := perByte * int64(len(text))
	for i, c := range text {
		isAlone := i+1 == len(text) || text[i+1] <= ' ' || text[i+1] > '~'
		if c == ',' || c == ':' || c == '[' || c == '{' || (c == '-' || c == '?') && isAlone {
			bytes += perIndicator
		}
	}
	return bytes
}

// expandedSize returns about the bytes of a node if its aliases were written out, but no more than MaxGroupSize + 1,
// and the number of its own nodes. anchors receives the sizes of the nodes that aliases may name.
func expandedSize(n *yaml.Node, anchors map[*yaml.Node]int) (size, nodes int) {
	if n.Alias != nil {
		return anchors[n.Alias], 1
	}
	size, nodes = 1+len(n.Value), 1
	for _, child := range n.Content {
		childSize, childNodes := expandedSize(child, anchors)
		size, nodes = min(size+childSize, MaxGroupSize+1), nodes+childNodes
	}
	if n.Anchor != "" {
		const perNode = 16 // DecodingBytes does not see what aliases repeat, and even an empty node takes memory.
		anchors[n] = size + perNode*nodes
	}
	return size, nodes
}

// CheckRegexps returns an error if the regular expressions of all rules together are larger than a query's may be. The
// evaluator keeps all of them in memory. Call it before Validate, which compiles them all. Stored groups are not
// checked, so that they stay in force.
func (g *Group) CheckRegexps() error {
	var budget syntax.Budget
	for i := range g.Rules {
		r := &g.Rules[i]
		if len(r.Expr) > syntax.MaxQueryLength {
			continue // Validate reports it.
		}
		if _, err := budget.Parse(r.Expr); err != nil && budget.Exceeded() {
			return &Error{
				position: r.position,
				Group:    g.Name,
				Rule:     i + 1,
				RuleName: r.Name(),
				Message:  "the rules of a group share the limit on regular expressions: " + err.Error(),
			}
		}
	}
	return nil
}
