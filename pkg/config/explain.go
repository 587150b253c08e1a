package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"sync"

	"logstore/internal/blocks"
)

// States of a KeyReport.
const (
	KeyUsed     = "used"
	KeyOld      = "old name"  // used, and there is a new name
	KeyNoEffect = "no effect" // known and accepted
	KeyRefused  = "refused"   // the store does not start
)

// KeyReport describes the effect of a key of a file.
type KeyReport struct {
	Path   string `json:"key"`
	Line   int    `json:"line,omitempty"`
	Column int    `json:"column,omitempty"`
	State  string `json:"state"`
	// Value and Default are formatted as in WriteYAML, with secrets redacted. They are empty for lists and maps of blocks.
	Value   string `json:"value,omitempty"`
	Default string `json:"default,omitempty"`
	// Differs is true if the value is not the default.
	Differs bool `json:"differs"`
	// Text describes what the key does, why it has no effect, or why it is rejected.
	Text string `json:"text,omitempty"`
}

// Explanation describes the effect of a file.
type Explanation struct {
	File string `json:"file"`
	// Keys are in the order of the file.
	Keys     []KeyReport `json:"keys"`
	Warnings []string    `json:"warnings,omitempty"`
	// Errors are all mistakes. Config is nil if there are any.
	Errors []string `json:"errors,omitempty"`
	Config *Config  `json:"-"`

	// written has the values from the file, derived the completed configuration. Both are set even if there are errors.
	written map[string]leaf
	derived *Config
}

// Explain reads a file and describes the effect of each of its keys. It returns an error only if the file cannot be read or
// expanded.
func Explain(file string, expand bool, env LookupEnv) (*Explanation, error) {
	text, err := os.ReadFile(file) //nolint:gosec // named by the user
	if err != nil {
		return nil, fmt.Errorf("cannot read configuration: %w", err)
	}
	if text, err = expanded(file, text, expand, env); err != nil {
		return nil, err
	}
	return explain(file, text), nil
}

// Refuse adds mistakes that were found later. Config is nil afterwards.
func (e *Explanation) Refuse(err error) {
	e.Config = nil
	var mistakes Errors
	if !errors.As(err, &mistakes) {
		e.Errors = append(e.Errors, err.Error())
		return
	}
	for _, m := range mistakes {
		e.Errors = append(e.Errors, m.Error())
		e.Keys = slices.DeleteFunc(e.Keys, func(k KeyReport) bool { return k.Path == m.Path && k.State != KeyRefused })
		e.Keys = append(e.Keys, KeyReport{Path: m.Path, Line: m.At.line, Column: m.At.column, State: KeyRefused, Text: m.Message})
	}
	e.sort()
}

// sort sorts the keys by their position in the file.
func (e *Explanation) sort() {
	slices.SortFunc(e.Keys, func(a, b KeyReport) int {
		return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column), cmp.Compare(a.Path, b.Path))
	})
}

func explain(file string, text []byte) *Explanation {
	setup := &Setup{File: file}
	e := &Explanation{File: file}
	d, err := setup.decode(text, func(c *Config, _ *decoder) { e.written, e.derived = leavesOf(c), c })
	e.Config, e.Warnings = setup.Config, setup.Warnings
	defaults := defaultLeaves()
	paths := map[string]position{}
	for path := range d.leaves {
		paths[path] = d.set[path]
	}
	maps.Copy(paths, d.ignored)
	for path, at := range paths {
		k := KeyReport{Path: path, Line: at.line, Column: at.column, State: KeyUsed, Text: Describe(path)}
		if value, ok := e.written[path]; ok {
			def := defaults[path]
			k.Value, k.Default, k.Differs = value.shown, def.shown, value.raw != def.raw
		}
		switch {
		case d.ignored[path].line > 0 || WithoutEffect(path):
			k.State, k.Text = KeyNoEffect, whyNoEffect(path)
		case newName(path) != "":
			k.State = KeyOld
		}
		e.Keys = append(e.Keys, k)
	}
	e.sort()
	if err != nil {
		e.Refuse(err)
	}
	return e
}

// defaultLeaves are the values of an empty file.
var defaultLeaves = sync.OnceValue(func() map[string]leaf {
	c := Default()
	c.AuthEnabled = true
	return leavesOf(&c)
})

// leaf is the value of a key as text.
type leaf struct{ shown, raw string }

// leavesOf returns the values of all keys by their paths.
func leavesOf(c *Config) map[string]leaf {
	out := map[string]leaf{}
	addLeaves(out, reflect.ValueOf(c).Elem(), "")
	return out
}

func addLeaves(out map[string]leaf, block reflect.Value, path string) {
	for _, f := range blocks.Fields(block.Type()) {
		addLeaf(out, block.FieldByIndex(f.Index), f, joinPath(path, f.Name))
	}
}

func addLeaf(out map[string]leaf, v reflect.Value, f blocks.Field, path string) {
	switch {
	case v.Kind() == reflect.Pointer:
		if !v.IsNil() {
			addLeaf(out, v.Elem(), f, path)
		}
	case blocks.IsBlock(v.Type()):
		addLeaves(out, v, path)
	case v.Kind() == reflect.Map:
		for _, k := range v.MapKeys() {
			addLeaf(out, v.MapIndex(k), f, joinPath(path, k.String()))
		}
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() != reflect.String:
		for i := range v.Len() {
			addLeaf(out, v.Index(i), f, fmt.Sprintf("%s[%d]", path, i))
		}
	default:
		raw := blocks.Text(v, f)
		out[path] = leaf{shown: blocks.Shown(raw, f), raw: raw}
	}
}

// Difference is a key whose value is not the same in two configurations.
type Difference struct {
	Path string `json:"key"`
	// A and B are the values, without secrets; absent in one of them if the key of a list or a map is only in the
	// other.
	A string `json:"a"`
	B string `json:"b"`
}

// Diff returns the keys in which two complete configurations differ, by path. Old names are omitted.
func Diff(a, b *Config) []Difference {
	left, right := leavesOf(a), leavesOf(b)
	paths := map[string]bool{}
	for p := range left {
		paths[p] = true
	}
	for p := range right {
		paths[p] = true
	}
	out := []Difference{}
	for _, p := range slices.Sorted(maps.Keys(paths)) {
		l, r := left[p], right[p]
		if l.raw == r.raw || newName(p) != "" {
			continue
		}
		if l.shown == r.shown && l.shown != "" {
			r.shown += " (another)"
		}
		out = append(out, Difference{Path: p, A: l.shown, B: r.shown})
	}
	return out
}

// Defaults returns the configuration of a store without a file, complete.
func Defaults() *Config {
	c := Default()
	newDeriver(&c).run()
	return &c
}
