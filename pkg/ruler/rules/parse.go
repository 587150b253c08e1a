package rules

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"go.yaml.in/yaml/v3"

	"logstore/internal/textenc"
	"logstore/internal/truncate"
	"logstore/internal/yamlerr"
)

// Error is an error in a rule file or a group, with its position.
type Error struct {
	position
	// Group and RuleName identify the rule. Rule is its number in the group, counted from 1; 0: the group itself.
	Group, RuleName string
	Rule            int
	// Message says what is wrong.
	Message string
}

// Error returns the message first, since clients search for texts in it, and then the position.
func (e *Error) Error() string {
	var where []string
	if e.Group != "" && truncate.Name(e.Group) == e.Group { // else the line identifies it
		where = append(where, fmt.Sprintf("group %q", e.Group))
	}
	if e.Rule > 0 {
		name := e.RuleName
		if truncate.Name(name) != name {
			name = "" // the number identifies it
		}
		where = append(where, strings.TrimSuffix(fmt.Sprintf("rule %d %q", e.Rule, name), ` ""`))
	}
	if e.line > 0 {
		where = append(where, fmt.Sprintf("line %d, column %d", e.line, e.col))
	}
	if len(where) == 0 {
		return e.Message
	}
	return e.Message + " (" + strings.Join(where, ", ") + ")"
}

// File is the content of one YAML document of a rule file.
type File struct {
	// Namespace is the key `namespace` of the document; mostly empty.
	Namespace string
	Groups    []Group
}

// DecodeGroup decodes one group in YAML or JSON. It does not validate the rules: see Validate.
func DecodeGroup(text []byte) (Group, error) {
	var g Group
	var n yaml.Node
	if err := yaml.Unmarshal(text, &n); err != nil {
		return g, err
	}
	if size, _ := expandedSize(&n, map[*yaml.Node]int{}); size > MaxGroupSize {
		return g, errAliases
	}
	err := n.Decode(&g)
	var e *Error
	if errors.As(err, &e) {
		err = e
	}
	return g, err
}

// ParseFile parses and validates a rule file: `groups:` with a list of groups, and optionally `namespace:`. A file may
// have several such documents: each is a File. An invalid group does not affect the others: the result has all valid
// groups, and the errors of the rest.
func ParseFile(text []byte) ([]File, []error) {
	text = textenc.Decode(text)
	dec := yaml.NewDecoder(bytes.NewReader(text))
	var files []File
	var errs []error
	names := map[string]map[string]bool{} // of groups, by namespace
	for {
		var n yaml.Node
		err := dec.Decode(&n)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, []error{explainSyntax(text, err)}
		}
		var doc document
		if err := doc.decode(&n); err != nil {
			errs = append(errs, err)
			continue
		}
		if names[doc.Namespace] == nil {
			names[doc.Namespace] = map[string]bool{}
		}
		file, bad := doc.read(names[doc.Namespace])
		files, errs = append(files, file), append(errs, bad...)
	}
	return files, errs
}

// Groups returns the groups of all documents.
func Groups(files []File) []Group {
	var out []Group
	for _, f := range files {
		out = append(out, f.Groups...)
	}
	return out
}

// document is a YAML document of a file.
type document struct {
	Namespace string    `yaml:"namespace"`
	Groups    yaml.Node `yaml:"groups"`
}

// decode decodes a document, or returns an error if it is not part of a rule file.
func (d *document) decode(n *yaml.Node) error {
	if n.Kind == yaml.DocumentNode {
		n = n.Content[0]
	}
	if n.Tag == "!!null" {
		return nil
	}
	if err := checkDocument(n); err != nil {
		return err
	}
	return n.Decode(d)
}

// read returns the valid groups. names has the groups of the namespace so far.
func (d *document) read(names map[string]bool) (File, []error) {
	file := File{Namespace: d.Namespace}
	list := &d.Groups
	if list.Kind == yaml.AliasNode {
		list = list.Alias
	}
	switch {
	case list.Kind == 0 || list.Tag == "!!null":
		return file, nil
	case list.Kind != yaml.SequenceNode:
		return file, []error{&Error{position: positionOf(list), Message: "groups must be a list"}}
	}
	var errs []error
	for _, n := range list.Content {
		var g Group
		if err := n.Decode(&g); err != nil {
			errs = append(errs, named(err, nameIn(n)))
			continue
		}
		bad := g.Validate()
		if names[g.Name] && g.Name != "" {
			bad = append(bad, &Error{position: g.position, Group: g.Name, Message: fmt.Sprintf("groupname: %q is repeated in the same file", g.Name)})
		}
		names[g.Name] = true
		if errs = append(errs, bad...); len(bad) == 0 {
			file.Groups = append(file.Groups, g)
		}
	}
	return file, errs
}

// nameIn returns the name of a group that could not be decoded.
func nameIn(n *yaml.Node) string {
	for i := 0; i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == "name" {
			return n.Content[i+1].Value
		}
	}
	return ""
}

// named adds the name of the group to an error.
func named(err error, group string) error {
	var e *Error
	if errors.As(err, &e) && e.Group == "" {
		e.Group = group
		return e
	}
	return &Error{Group: group, Message: err.Error()}
}

// Decode decodes the first YAML document of a text, such as a file of rule tests. Unknown keys are errors.
func Decode(text []byte, into any) error {
	dec := yaml.NewDecoder(bytes.NewReader(text))
	dec.KnownFields(true)
	if err := dec.Decode(into); err != nil && !errors.Is(err, io.EOF) {
		if syntax := yamlerr.Check(text); syntax != nil {
			return explainSyntax(text, syntax)
		}
		return err
	}
	return nil
}
