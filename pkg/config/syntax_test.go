package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSyntaxErrorHasItsLine(t *testing.T) {
	const head = "auth_enabled: false\nserver:\n  log_level: info # why\n\n## A comment\n"
	for name, c := range map[string]struct{ line, want string }{
		"one space too many":   {"   log_format: json", "f:6:1: .*indentation"},
		"one space too few":    {" compactor:", "f:6:1: .*indentation"},
		"item among keys":      {"  - a", "f:6:1: .*indentation"},
		"key among items":      {"a:\n  - b\n  - c\n  d: e", "f:9:1: .*indentation"},
		"after a long value":   {"a: 'b\n  c\n  d'\n e: f", "f:9:1: .*indentation"},
		"tab":                  {"a:\n\tb: c", "f:7:1: bad YAML: found a tab"},
		"tab after a value":    {"a:\n  b: c\n\n\td: e", "f:9:1: bad YAML: found a tab"},
		"tab in a block":       {"a: |\n  b\n\tc", "f:8:1: bad YAML: found a tab"},
		"open bracket":         {"a: [b", "f:[56]:1: .*]"},
		"open brace":           {"a: {b: c", "f:[56]:1: .*}"},
		"open quotation marks": {`a: "b`, "f:6:1: bad YAML"},
	} {
		t.Run(name, func(t *testing.T) {
			e := explain("f", []byte(head+c.line+"\nruler:\n  enable_api: true\n"))
			require.Regexp(t, c.want, strings.Join(e.Errors, "\n"))
		})
	}

	t.Run("indented first key", func(t *testing.T) {
		e := explain("f", []byte("# A comment\n "+head))
		require.Empty(t, e.Errors)
		require.Regexp(t, "f:3:1: .*indentation.*ignored", strings.Join(e.Warnings, "\n"))
	})
}
