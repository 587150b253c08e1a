package docs

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// notTexts matches inline code that has spaces and is no message of the store: command lines, requests, keys with a
// value, and queries.
var notTexts = regexp.MustCompile(`^(logstore [a-z-]|(GET|POST|DELETE) /|[a-z0-9_.]+: \S+$|[a-z_]+\()`)

// runbook returns the parts of the manual that say what to do about messages and alerts.
func runbook(t *testing.T) string {
	t.Helper()
	pages := documents(t)
	_, ofRules, found := strings.Cut(pages[alertsPage], "\n## Troubleshooting\n")
	require.True(t, found)
	return pages["docs/operations.md"] + ofRules
}

// TestDocsTexts checks that the log lines and error texts quoted in the runbook exist in the source, so that a
// search for a message finds its section.
func TestDocsTexts(t *testing.T) {
	t.Parallel()
	texts := sourceTexts(t)
	require.Greater(t, len(texts), 1000)
	quoted := 0
	for _, m := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(withoutBlocks(runbook(t)), -1) {
		text := strings.Join(strings.Fields(m[1]), " ")
		if !strings.Contains(text, " ") || notTexts.MatchString(text) {
			continue
		}
		quoted++
		if !said(texts, text) {
			t.Errorf("the runbook quotes %q, which nothing says", text)
		}
	}
	require.Greater(t, quoted, 20)
}

// TestDocsAlerts checks that the runbook names exactly the alerts of the alert rules.
func TestDocsAlerts(t *testing.T) {
	t.Parallel()
	rules, err := os.ReadFile(filepath.Join(harness.Root, "deploy/helm/logstore/files/alerts.yaml"))
	require.NoError(t, err)
	alerts := map[string]bool{}
	for _, m := range regexp.MustCompile(`(?m)^ +- alert: (\w+)$`).FindAllStringSubmatch(string(rules), -1) {
		alerts[m[1]] = false
	}
	require.NotEmpty(t, alerts)
	for _, m := range regexp.MustCompile("`(Logstore[A-Z]\\w+)`").FindAllStringSubmatch(runbook(t), -1) {
		if _, ok := alerts[m[1]]; !ok {
			t.Errorf("the runbook names the alert %s, which is not in the rules", m[1])
		}
		alerts[m[1]] = true
	}
	for name, named := range alerts {
		if !named {
			t.Errorf("the runbook does not say what to do about the alert %s", name)
		}
	}
}

// sourceTexts returns the string literals of the program, concatenated ones as one, with the regular expressions of
// those that are formats.
func sourceTexts(t *testing.T) map[string]*regexp.Regexp {
	t.Helper()
	texts := map[string]*regexp.Regexp{}
	for _, top := range []string{"cmd", "pkg", "internal"} {
		require.NoError(t, filepath.WalkDir(filepath.Join(harness.Root, top), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			f, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			ast.Inspect(f, func(n ast.Node) bool {
				if e, ok := n.(ast.Expr); ok {
					if text := literal(e); text != "" {
						text = strings.TrimPrefix(strings.TrimSuffix(text, "\n"), "%w: ")
						texts[text] = pattern(text)
						return false
					}
				}
				return true
			})
			return nil
		}))
	}
	return texts
}

// literal returns the value of a string literal or of a concatenation of them, and "" for other expressions.
func literal(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil && e.Kind == token.STRING {
			return text
		}
	case *ast.BinaryExpr:
		if x, y := literal(e.X), literal(e.Y); e.Op == token.ADD && x != "" && y != "" {
			return x + y
		}
	}
	return ""
}

// verb matches the verbs of a format.
var verb = regexp.MustCompile(`%[-+# 0]*[0-9.]*[a-zA-Z]`)

// said reports whether one of the texts can produce the line: it equals it, is a format that matches it, or, if the
// line ends with three dots, begins with it. A line between dots may be anywhere in the text. Prefixes from wrapped
// errors (%w) may be missing.
func said(texts map[string]*regexp.Regexp, line string) bool {
	start, more := strings.CutSuffix(line, "...")
	middle, inside := strings.CutPrefix(start, "...")
	for text, pattern := range texts {
		if text == line || more && strings.HasPrefix(text, start) || inside && strings.Contains(text, middle) {
			return true
		}
		// A format that has hardly more than verbs, such as "%s: %s", matches any line.
		if pattern != nil && len(verb.ReplaceAllString(text, "")) >= len(line)/2 && pattern.MatchString(line) {
			return true
		}
	}
	return false
}

// pattern returns a regular expression for the output of a format, or nil for a text without verbs.
func pattern(format string) *regexp.Regexp {
	if !verb.MatchString(format) {
		return nil
	}
	percent := "\x00"
	text := regexp.QuoteMeta(strings.ReplaceAll(format, "%%", percent))
	text = verb.ReplaceAllStringFunc(text, func(v string) string {
		switch v[len(v)-1] {
		case 'd', 'f', 'g', 'x':
			return `[-+0-9a-fx.]+`
		case 'T', 'c':
			return `\S+`
		}
		return `.+`
	})
	return regexp.MustCompile("^" + strings.ReplaceAll(text, percent, "%") + "$")
}
