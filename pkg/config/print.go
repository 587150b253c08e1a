package config

import (
	"fmt"
	"io"
	"reflect"

	"go.yaml.in/yaml/v3"

	"logstore/internal/blocks"
)

// Modes of WriteYAML, those of the API's parameter `mode`.
const (
	ModeEffective = ""         // what is in effect
	ModeDefaults  = "defaults" // what would be without a file and flags
	ModeDiff      = "diff"     // what is in effect and differs from the defaults
)

// WriteYAML writes the configuration in the format of the file, with secrets redacted, so it cannot always be loaded again.
func (c *Config) WriteYAML(w io.Writer, mode string) error {
	defaults := Defaults()
	var base reflect.Value
	switch mode {
	case ModeEffective:
	case ModeDefaults:
		c = defaults
	case ModeDiff:
		base = reflect.ValueOf(*defaults)
	default:
		return fmt.Errorf("unknown mode %s: use defaults or diff", quote(mode))
	}
	return writeIndented(w, blocks.Values(reflect.ValueOf(*c), base))
}

// writeIndented writes YAML with an indentation of two.
func writeIndented(w io.Writer, v any) error {
	encoder := yaml.NewEncoder(w)
	encoder.SetIndent(2)
	return encoder.Encode(v)
}

// WriteValues writes any value as YAML, maps in ascending order of their keys. Lists are indented by four, as in released
// versions of the API's responses about limits.
func WriteValues(w io.Writer, v any) error { return yaml.NewEncoder(w).Encode(v) }

// Recode converts a block to a struct of a library with the same keys in its yaml tags.
func Recode(block, into any) error {
	text, err := yaml.Marshal(blocks.Plain(reflect.ValueOf(block)))
	if err != nil {
		return err
	}
	return yaml.Unmarshal(text, into)
}

// text returns a scalar.
func text(s, tag string) *yaml.Node {
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: tag, Value: s}
}
