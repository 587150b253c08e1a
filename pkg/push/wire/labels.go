package wire

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	prommodel "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/util/strutil"

	"logstore/internal/truncate"
	"logstore/internal/unicode15"
)

// LabelError is the error for a label set that cannot be parsed. Its text is Loki's, since clients show it: Loki uses
// the same parser.
type LabelError struct{ text string }

// Error returns what is wrong and where.
func (e *LabelError) Error() string { return "couldn't parse labels: " + e.text }

func labelError(format string, args ...any) error {
	return &LabelError{"1:1: parse error: " + fmt.Sprintf(format, args...)}
}

var labelParser = parser.NewParser(parser.Options{})

// ParseLabels parses a label set in selector form, {a="b", c="d"}: any order, white space and a trailing comma are
// allowed, and a value may be in back quotes or single quotes. The labels are sorted by name, with duplicates and empty
// values. They retain nothing of the text. In a value with an invalid escape, all backslashes are literal.
func ParseLabels(text string) ([]labels.Label, error) {
	if set, ok := parseCanonicalLabels(text); ok {
		return set, nil
	}
	return parseAnyLabels(text)
}

// parseCanonicalLabels is the fast path for what shippers send: {a="b", c="d"} with ascending names and without escapes.
// With many streams, Prometheus' parser costs 3 % more CPU time for ingest.
func parseCanonicalLabels(text string) (set []labels.Label, ok bool) {
	rest, ok := strings.CutPrefix(text, "{")
	if !ok || strings.ContainsAny(rest, "\\\n") || !utf8.ValidString(rest) {
		return nil, false
	}
	set = make([]labels.Label, 0, 8)
	for rest, last := strings.Clone(rest), ""; ; {
		name, after, named := strings.Cut(rest, `="`)
		value, after, ended := strings.Cut(after, `"`)
		if !named || !ended || name <= last || !isLabelName(name) {
			return nil, false
		}
		if set, last = append(set, labels.Label{Name: name, Value: value}), name; after == "}" {
			return set, true
		}
		if rest, ok = strings.CutPrefix(after, ", "); !ok {
			return nil, false
		}
	}
}

func parseAnyLabels(text string) ([]labels.Label, error) {
	if !strings.HasPrefix(strings.TrimLeft(text, " \t\r\n"), "{") {
		return nil, labelError(`expected "{", found %q`, truncate.Short(text))
	}
	set, err := labelParser.ParseMetric(escapeReplacements(text))
	if err != nil && strings.Contains(text, `\`) {
		// An error refers to the text as it was sent.
		if literal, again := labelParser.ParseMetric(escapeReplacements(escapeBackslashes(text))); again == nil {
			set, err = literal, nil
		}
	}
	if err != nil {
		return nil, cmp.Or[error](refuseBareName(text), &LabelError{err.Error()})
	}
	var out []labels.Label
	set.Range(func(l labels.Label) {
		if !isLabelName(l.Name) {
			err = labelError("bad label name %q", truncate.Short(l.Name))
		}
		out = append(out, l)
	})
	if err != nil {
		return nil, cmp.Or(refuseBareName(text), err)
	}
	return out, nil
}

// foreignInName captures a dot or a character beyond ASCII that is outside of strings and comments.
var foreignInName = regexp.MustCompile(stringOrComment.String() + `|([.[:^ascii:]])`)

// refuseBareName returns Loki's error if a name without quotes has a dot or a character beyond ASCII, or else nil. Unlike
// Loki's version of the parser, ours takes these characters, so it is given one that it refuses in their place.
func refuseBareName(text string) error {
	for _, at := range foreignInName.FindAllStringSubmatchIndex(text, -1) {
		if at[2] >= 0 {
			foreign, _ := utf8.DecodeRuneInString(text[at[2]:])
			_, err := labelParser.ParseMetric(escapeReplacements(text[:at[2]]) + "\x00")
			return &LabelError{strings.Replace(fmt.Sprint(err), `'\x00'`, fmt.Sprintf("%q", foreign), 1)}
		}
	}
	return nil
}

// leadingLabel matches the first label of a text, and captures its value in quotes. Only the next name, or the end of the
// set, shows whether a backslash escapes a quote or is the last character of the value, as in "C:\logs\".
var leadingLabel = regexp.MustCompile(`^[{,\s]*\w+\s*=\s*(` +
	`"(?:[^"\\]|\\.)*"|"(?:[^"]|\\")*?"|'(?:[^'\\]|\\.)*'|'(?:[^']|\\')*?'|` + "`[^`]*`" +
	`)\s*(?:,\s*\w+\s*=|,?\s*}\s*$)`)

// escapeBackslashes makes all backslashes literal in the values that have an invalid escape. Vector escapes nothing in
// a value, not even in a path of Windows.
func escapeBackslashes(text string) string {
	var out strings.Builder
	for {
		at := leadingLabel.FindStringSubmatchIndex(text)
		if at == nil {
			return out.String() + text
		}
		quoted := text[at[2]:at[3]]
		if _, err := labelParser.ParseMetric(escapeReplacements("{a=" + quoted + "}")); err != nil {
			quote, value := quoted[:1], strings.ReplaceAll(quoted[1:len(quoted)-1], `\`, `\\`)
			quoted = quote + strings.ReplaceAll(value, quote, `\`+quote) + quote
		}
		out.WriteString(text[:at[2]] + quoted)
		text = text[at[3]:]
	}
}

// replacement is U+FFFD. It is valid text, but Prometheus' parser takes it for invalid UTF-8 unless it is escaped.
const replacement = "\ufffd"

// stringOrComment matches the strings of a label set, and its comments, in which a quote begins no string.
var stringOrComment = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|#.*|` + "`[^`]*`")

// escapeReplacements rewrites the strings that contain U+FFFD in canonical form. It leaves errors to the parser.
func escapeReplacements(text string) string {
	if !strings.Contains(text, replacement) || !utf8.ValidString(text) {
		return text
	}
	return stringOrComment.ReplaceAllStringFunc(text, func(quoted string) string {
		if value, err := strutil.Unquote(quoted); err == nil && strings.Contains(quoted, replacement) {
			return string(appendQuoted(nil, value))
		}
		return quoted
	})
}

// isLabelName reports whether name matches [a-zA-Z_][a-zA-Z0-9_]*.
func isLabelName(name string) bool { return prommodel.LegacyValidation.IsValidLabelName(name) }

// AppendLabels appends a label set in canonical form, {a="b", c="d"}, in the order given.
func AppendLabels(dst []byte, set []labels.Label) []byte {
	dst = append(dst, '{')
	for i, l := range set {
		if i > 0 {
			dst = append(dst, ", "...)
		}
		dst = append(append(dst, l.Name...), '=')
		dst = appendQuoted(dst, l.Value)
	}
	return append(dst, '}')
}

// appendQuoted appends unicode15.Quote, which is slow for the usual value that needs no escape. It also escapes U+FFFD,
// without which a peer of an earlier release would refuse the whole batch.
func appendQuoted(dst []byte, value string) []byte {
	for i := range len(value) {
		if c := value[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			return append(dst, strings.ReplaceAll(unicode15.Quote(value), replacement, `\ufffd`)...)
		}
	}
	return append(append(append(dst, '"'), value...), '"')
}
