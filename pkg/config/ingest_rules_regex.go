package config

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// writtenRegex is the expression of a mask with the way in which the file writes it. An expression that YAML or a word
// processor has changed is still valid, and would silently mask nothing.
type writtenRegex struct {
	text  string
	style yaml.Style
}

// newWrittenRegex takes the value of a scalar. The line feeds that end a block are not a part of the expression.
func newWrittenRegex(value string, style yaml.Style) writtenRegex {
	r := writtenRegex{text: value, style: style}
	if trimmed := strings.TrimRight(value, "\n"); r.isBlock() && trimmed != "" {
		r.text = trimmed
	}
	return r
}

func (r writtenRegex) isBlock() bool { return r.style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0 }

var (
	// doubledClass matches a class such as \\S+, as a string in double quotes would write it.
	doubledClass = regexp.MustCompile(`(?:^|[^\\])\\\\[dDsSwW][*+{]`)
	// delimited matches an expression as LogQL or JavaScript writes it.
	delimited = regexp.MustCompile("^(?:`[^`]+`|/[^/]+/[gims]*)$")
	// yamlSyntax matches the quotes, comments and spaces that YAML removes everywhere but in a block.
	yamlSyntax = regexp.MustCompile(`^'(?:[^']|'')+'$|^"(?:[^"\\]|\\.)+"$| # |^ | $`)
)

// doubt says why the expression probably does not match what its author meant, or returns "". Each of these expressions
// can match some line, so a doubt is not an error. It does not quote the expression, which may contain a secret.
func (r writtenRegex) doubt(file []byte) string {
	if strings.Contains(r.text, "\n") {
		return `the expression has a line feed: write it on one line in single quotes, with \n if a line feed is meant`
	}
	if i := strings.IndexFunc(r.text, isStrayCharacter); i >= 0 {
		c, _ := utf8.DecodeRuneInString(r.text[i:])
		return fmt.Sprintf(`the expression has the typographic quote or invisible character %#U: `+
			`write the expression in plain single quotes, with \x{%X} if that character is meant`, c, c)
	}

	switch {
	case r.isFolded(file):
		return "YAML has joined the lines of the expression with spaces: write it on one line"
	case r.isBlock() && yamlSyntax.MatchString(r.text):
		return "in a YAML block scalar, quotes, comments and outer spaces become part of the expression: write it " +
			"after the key, in single quotes"
	case delimited.MatchString(r.text):
		return "the backticks or slashes around the expression would be matched literally: remove them, or escape " +
			"the first one"
	case doubledClass.MatchString(r.text):
		return `a doubled backslash, as in \\S+, matches a backslash: in single quotes, write \S+`
	}
	return ""
}

func isStrayCharacter(c rune) bool {
	return c != '\t' && !unicode.IsPrint(c) || c == '´' || c > unicode.MaxASCII && unicode.Is(unicode.Quotation_Mark, c)
}

// isFolded reports whether the expression stands on several lines of the file. Double quotes have too many spellings
// to tell.
func (r writtenRegex) isFolded(file []byte) bool {
	spelling := r.text
	if r.style&yaml.SingleQuotedStyle != 0 {
		spelling = strings.ReplaceAll(spelling, "'", "''")
	}
	return r.style&yaml.DoubleQuotedStyle == 0 && !bytes.Contains(file, []byte(spelling))
}
