package config

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

// Change is a change that Convert made to a file.
type Change struct {
	// Line is the line of the key in the original file; 0 for a new key.
	Line int    `json:"line,omitempty"`
	Path string `json:"key"`
	What string `json:"what"`
	Why  string `json:"why,omitempty"`
}

// Conversion is a converted file.
type Conversion struct {
	Text    []byte   `json:"-"`
	Changes []Change `json:"changes"`
	// Problems need a decision of the user. The store does not start with a file that has one.
	Problems []string `json:"problems,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

// Convert rewrites a file of any release of Loki: it removes keys that have no effect or are rejected, and renames old keys.
// It adds comments with the changes and their reasons, and keeps those of the file. Variables stay in the text; with expand,
// keys are judged by the expanded values.
func Convert(file string, text []byte, expand bool, env LookupEnv, now time.Time) (*Conversion, error) {
	seen, err := expanded(file, text, expand, env)
	if err != nil {
		return nil, err
	}
	var doc yaml.Node
	if err := yaml.Unmarshal(text, &doc); err != nil {
		return nil, newDecoder(file).syntaxError(text, err)
	}
	c := &converter{reports: map[string]KeyReport{}, notes: map[string][]string{}}
	if doc.Kind == 0 || len(doc.Content) == 0 || doc.Content[0].Kind != yaml.MappingNode {
		return nil, fmt.Errorf("%s does not contain a YAML mapping", file)
	}
	c.root = newDecoder(file).resolve(doc.Content[0], 0) // a copy without aliases: a change must affect one place only
	e := explain(file, seen)
	for _, k := range e.Keys {
		c.reports[k.Path] = k
	}
	c.block(c.root, "")
	c.rename(e)
	c.write(&doc, now)
	var out bytes.Buffer
	if err := writeIndented(&out, &doc); err != nil {
		return nil, fmt.Errorf("cannot write the converted file: %w", err)
	}
	c.out.Text = out.Bytes()
	if seen, err = expanded(file, c.out.Text, expand, env); err != nil {
		return nil, err
	}
	e = explain(file, seen)
	c.out.Problems, c.out.Warnings = e.Errors, e.Warnings
	slices.SortStableFunc(c.out.Changes, func(a, b Change) int { return a.Line - b.Line })
	return &c.out, nil
}

// converter edits the YAML tree of a file.
type converter struct {
	root    *yaml.Node
	reports map[string]KeyReport // by path
	notes   map[string][]string  // comments to add above a block
	out     Conversion
}

// child returns the value of a mapping's key, or nil.
func child(n *yaml.Node, name string) *yaml.Node {
	if n == nil || n.Kind != yaml.MappingNode {
		return nil
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == name {
			return n.Content[i+1]
		}
	}
	return nil
}

// block removes keys without effect, and removes or changes rejected ones, in a block and below it.
func (c *converter) block(n *yaml.Node, path string) {
	switch n.Kind {
	case yaml.SequenceNode:
		for i, item := range n.Content {
			c.block(item, fmt.Sprintf("%s[%d]", path, i))
		}
	case yaml.MappingNode:
		kept := n.Content[:0:0]
		for i := 0; i+1 < len(n.Content); i += 2 {
			k, v := n.Content[i], n.Content[i+1]
			p := joinPath(path, k.Value)
			if !c.keep(v, p, k.Line) {
				continue
			}
			c.block(v, p)
			kept = append(kept, k, v)
		}
		n.Content = kept
	}
}

// keep reports whether a key stays. It may change a rejected value.
func (c *converter) keep(v *yaml.Node, path string, line int) bool {
	report, ok := c.reports[path]
	if !ok {
		return true
	}
	switch report.State {
	case KeyNoEffect:
		c.change(line, path, "removed", report.Text)
		return false
	case KeyRefused:
		return c.repair(v, path, line, report.Text)
	}
	return true
}

// repair changes or removes a rejected key, and reports whether it stays.
func (c *converter) repair(v *yaml.Node, path string, line int, why string) bool {
	switch {
	case strings.HasPrefix(why, unknownKey):
		c.change(line, path, "removed", "No release of Loki accepts the key in this position ("+why+").")
		return false
	case strings.HasSuffix(path, "kvstore.store") && !strings.HasPrefix(path, "query_scheduler."):
		if child(child(c.root, "memberlist"), "join_members") != nil {
			c.change(line, path, "changed from "+v.Value+" to "+RingMemberlist, "Members find each other by gossip.")
			v.Value, v.Tag, v.Style = RingMemberlist, "!!str", 0
			return true
		}
		c.change(line, path, "removed",
			"Members find each other by gossip. To run a cluster, list them in memberlist.join_members.")
		return false
	case path == "target", strings.HasSuffix(path, "_shipper.mode"), strings.HasSuffix(path, "delete_request_store_db_type"),
		strings.HasPrefix(path, "ingester.kafka_ingestion."), strings.HasPrefix(path, "query_scheduler."):
		c.change(line, path, "removed", strings.ToUpper(why[:1])+why[1:]+".")
		return false
	}
	return true // reported as a problem at the end
}

// change records a change.
func (c *converter) change(line int, path, what, why string) {
	c.out.Changes = append(c.out.Changes, Change{Line: line, Path: path, What: what, Why: why})
	top, _, _ := strings.Cut(path, ".")
	c.notes[top] = append(c.notes[top], strings.TrimSpace(path+": "+what+". "+why))
}

// write adds the notes as comments above their blocks, and those of removed blocks at the top of the file.
func (c *converter) write(doc *yaml.Node, now time.Time) {
	prune(c.root)
	head := []string{"Converted by logstore config convert on " + now.UTC().Format(time.DateOnly) + "."}
	var gone []string
	for top := range c.notes {
		if child(c.root, top) == nil {
			gone = append(gone, top)
		}
	}
	slices.Sort(gone)
	for _, top := range gone {
		head = append(head, c.notes[top]...)
	}
	for i := 0; i+1 < len(c.root.Content); i += 2 {
		k := c.root.Content[i]
		if lines := c.notes[k.Value]; len(lines) > 0 {
			k.HeadComment = strings.TrimSpace(k.HeadComment + "\n" + comment(lines))
		}
	}
	doc.HeadComment = strings.TrimSpace(comment(head) + "\n\n" + doc.HeadComment)
	doc.Content[0] = c.root
}

// prune removes empty mappings.
func prune(n *yaml.Node) {
	if n.Kind != yaml.MappingNode {
		return
	}
	kept := n.Content[:0:0]
	for i := 0; i+1 < len(n.Content); i += 2 {
		v := n.Content[i+1]
		prune(v)
		if v.Kind == yaml.MappingNode && len(v.Content) == 0 {
			continue
		}
		kept = append(kept, n.Content[i], v)
	}
	n.Content = kept
}

// comment returns texts as wrapped comment lines.
func comment(lines []string) string {
	var out strings.Builder
	for _, line := range lines {
		out.WriteString("# " + strings.ReplaceAll(wrap(line, 2, 110), "\n  ", "\n#   ") + "\n")
	}
	return out.String()
}
