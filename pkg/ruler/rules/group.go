package rules

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v3"

	"logstore/internal/truncate"
)

// Group is a rule group as it is written.
type Group struct {
	Name     string   `yaml:"name"`
	Interval Duration `yaml:"interval,omitempty"`
	// QueryOffset shifts the queries of the rules into the past, for lines that arrive late; nil: the tenant's limit.
	QueryOffset *Duration `yaml:"query_offset,omitempty"`
	// Limit is the maximum number of alerts or series of a rule; 0: no limit.
	Limit int    `yaml:"limit,omitempty"`
	Rules []Rule `yaml:"rules"`
	// Labels are added to every rule. The labels of the rule have precedence.
	Labels map[string]string `yaml:"labels,omitempty"`
	// InFile is set in the listing of a writable store, for a group of a rule file.
	InFile bool `yaml:"-"`
	// IsUnread is set for the last version of a group whose object is lost or cannot be read.
	IsUnread bool `yaml:"-"`

	position position
	warnings []error
}

// Rule is an alerting or a recording rule as it is written.
type Rule struct {
	Record        string            `yaml:"record,omitempty" json:"record,omitempty"`
	Alert         string            `yaml:"alert,omitempty" json:"alert,omitempty"`
	Expr          string            `yaml:"expr" json:"expr"`
	For           Duration          `yaml:"for,omitempty" json:"for,omitempty"`
	KeepFiringFor Duration          `yaml:"keep_firing_for,omitempty" json:"keep_firing_for,omitempty"`
	Labels        map[string]string `yaml:"labels,omitempty" json:"labels,omitempty"`
	Annotations   map[string]string `yaml:"annotations,omitempty" json:"annotations,omitempty"`

	position  position
	positions map[string]position  // of the values, by key
	foreign   map[string]yaml.Node // the values of keys that have no effect
}

// Name returns the name of the alert or of the recorded series.
func (r *Rule) Name() string {
	if r.Alert != "" {
		return r.Alert
	}
	return r.Record
}

// position is a line and a column of the text, counted from 1; zero: unknown.
type position struct{ line, col int }

func positionOf(n *yaml.Node) position { return position{n.Line, n.Column} }

// Duration is a duration in Prometheus' format: 1h30m, 5s.
type Duration time.Duration

// UnmarshalYAML implements yaml.Unmarshaler.
func (d *Duration) UnmarshalYAML(n *yaml.Node) error {
	v, err := model.ParseDuration(truncate.Short(n.Value))
	if err != nil || n.Kind != yaml.ScalarNode {
		if err == nil {
			err = fmt.Errorf("not a valid duration string: %q", truncate.Short(n.Value))
		}
		return &Error{position: positionOf(n), Message: err.Error()}
	}
	*d = Duration(v)
	return nil
}

// MarshalYAML implements yaml.Marshaler.
func (d Duration) MarshalYAML() (any, error) { return model.Duration(d).String(), nil }

// MarshalText implements encoding.TextMarshaler, for JSON.
func (d Duration) MarshalText() ([]byte, error) { return []byte(model.Duration(d).String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler, for JSON.
func (d *Duration) UnmarshalText(text []byte) error { return (*model.Duration)(d).UnmarshalText(text) }

// IsZero reports whether the duration is unset, so that omitempty omits it from the YAML.
func (d Duration) IsZero() bool { return d == 0 }

var (
	groupKeys = keySet("name", "interval", "query_offset", "limit", "rules", "labels")
	ruleKeys  = keySet("record", "alert", "expr", "for", "keep_firing_for", "labels", "annotations")
)

func keySet(names ...string) map[string]bool {
	set := map[string]bool{}
	for _, n := range names {
		set[n] = true
	}
	return set
}

// UnmarshalYAML implements yaml.Unmarshaler. It rejects unknown keys and stores the position of the group.
func (g *Group) UnmarshalYAML(n *yaml.Node) error {
	type plain Group
	if _, err := mapping(n, groupKeys, "rule group"); err != nil {
		return err
	}
	if err := n.Decode((*plain)(g)); err != nil {
		return err
	}
	g.position = positionOf(n)
	g.readForeignKeys(n)
	return nil
}

// UnmarshalYAML implements yaml.Unmarshaler. It rejects unknown keys and stores the position of the rule.
func (r *Rule) UnmarshalYAML(n *yaml.Node) error {
	type plain Rule
	positions, err := mapping(n, ruleKeys, "rule")
	if err != nil {
		return err
	}
	if err := n.Decode((*plain)(r)); err != nil {
		return err
	}
	r.position, r.positions, r.foreign = positionOf(n), positions, foreignValues(n)
	return nil
}

// mapping checks the keys of a mapping and returns the positions of their values.
func mapping(n *yaml.Node, known map[string]bool, what string) (map[string]position, error) {
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	if n.Kind != yaml.MappingNode {
		return nil, &Error{position: positionOf(n), Message: "a " + what + " must be a mapping of keys to values"}
	}
	positions := make(map[string]position, len(n.Content)/2)
	for i := 0; i+1 < len(n.Content); i += 2 {
		key := n.Content[i]
		if !known[key.Value] && foreignKeys[key.Value] == "" && key.Tag != "!!merge" {
			return nil, &Error{position: positionOf(key), Message: fmt.Sprintf("unknown key %q in a %s", key.Value, what)}
		}
		if _, ok := positions[key.Value]; ok { // The library would report each pair of equal keys.
			message := fmt.Sprintf("mapping key %q already defined", key.Value)
			return nil, &Error{position: positionOf(key), Message: message}
		}
		positions[key.Value] = positionOf(n.Content[i+1])
	}
	return positions, nil
}

// WarningComment begins each line with a warning before the YAML of a listing. Commands of other releases look for it.
const WarningComment = "# Warning: "

// MarkFiles is the parameter that asks a listing for FileComment and UnreadComment. Loki ignores it.
const MarkFiles = "mark_files"

// FileComment returns the line after the YAML of a listing that marks a group with InFile. Commands of other releases
// look for it.
func FileComment(namespace, group string) string {
	return fmt.Sprintf("# In a rule file: %+q %+q\n", namespace, group)
}

// UnreadComment is FileComment for a group with IsUnread.
func UnreadComment(namespace, group string) string {
	return fmt.Sprintf("# Cannot be read: %+q %+q\n", namespace, group)
}

// HashedText returns the text of a group for the hash that members compare, also with other releases.
func (g *Group) HashedText() ([]byte, error) { return yaml.Marshal(g) }

// indentedBlock matches the head of a block of text that begins with white space, and so states its indentation.
var indentedBlock = regexp.MustCompile(`(?m): \|4[-+]?$`)

// Marshal writes a group, a list of groups or a map of namespaces as YAML. It indents by four, as Loki does. But within
// a list, the library states the indentation of a block correctly only if it indents by two.
func Marshal(v any) ([]byte, error) {
	text, err := yaml.Marshal(v)
	if err != nil || !indentedBlock.Match(text) {
		return text, err
	}
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	err = errors.Join(encoder.Encode(v), encoder.Close())
	return out.Bytes(), err
}
