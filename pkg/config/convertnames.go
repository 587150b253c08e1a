package config

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// rename moves values from old keys to the new ones.
func (c *converter) rename(e *Explanation) {
	for _, ring := range []string{"ingester.lifecycler.ring", "common.ring", "distributor.ring", "ruler.ring", "compactor.compactor_ring"} {
		c.move(ring+".kvstore.memberlist", "memberlist", nil, leaf{})
	}
	values := leavesOf(e.derived)
	for _, k := range e.Keys {
		if to := newName(k.Path); k.State == KeyOld {
			value := values[to]
			c.move(k.Path, to, &value, e.written[k.Path])
		}
	}
}

// move moves a key, or removes it if the new one is set. now is the value of the new key, nil if that is a block. was is the
// value of the old one.
func (c *converter) move(from, to string, now *leaf, was leaf) {
	k, value := c.take(from)
	switch {
	case value == nil:
		return
	case c.find(to) != nil:
		c.change(k.Line, from, "removed", "It is an old name of "+to+", which is also set.")
		return
	case now != nil && *now == defaultLeaves()[to]:
		c.change(k.Line, from, "removed", "It is an old name of "+to+", and has the default value.")
		return
	case now != nil && now.raw != was.raw:
		value.Value, value.Tag, value.Style = now.raw, "", 0
	}
	why := "Later releases of Loki expect the key there."
	if strings.HasPrefix(to, ownBlock+".") {
		why = "That is its documented name."
	}
	c.change(k.Line, from, "moved to "+to, why)
	c.put(to, k, value)
}

// find returns the value of a path, or nil.
func (c *converter) find(path string) *yaml.Node {
	n := c.root
	for name := range strings.SplitSeq(path, ".") {
		if n = child(n, name); n == nil {
			return nil
		}
	}
	return n
}

// take removes a path and returns its key and value, or nil.
func (c *converter) take(path string) (key, value *yaml.Node) {
	parent, name := c.root, path
	if i := strings.LastIndexByte(path, '.'); i >= 0 {
		parent, name = c.find(path[:i]), path[i+1:]
	}
	if child(parent, name) == nil {
		return nil, nil
	}
	for i := 0; i+1 < len(parent.Content); i += 2 {
		if k := parent.Content[i]; k.Value == name {
			v := parent.Content[i+1]
			parent.Content = slices.Delete(parent.Content, i, i+2)
			return k, v
		}
	}
	return nil, nil
}

// put sets a path, and creates the blocks that contain it. It moves the comments of the old key.
func (c *converter) put(path string, old, value *yaml.Node) {
	n := c.root
	names := strings.Split(path, ".")
	for _, name := range names[:len(names)-1] {
		next := child(n, name)
		if next == nil || next.Kind != yaml.MappingNode {
			next = &yaml.Node{Kind: yaml.MappingNode}
			n.Content = append(n.Content, text(name, "!!str"), next)
		}
		n = next
	}
	k := text(names[len(names)-1], "!!str")
	k.HeadComment, k.LineComment, k.FootComment = old.HeadComment, old.LineComment, old.FootComment
	n.Content = append(n.Content, k, value)
}
