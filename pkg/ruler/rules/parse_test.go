package rules

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/truncate"
)

// TestBadFiles reads files whose comments have the expected errors: "# want: " and the error, one a line.
func TestBadFiles(t *testing.T) {
	files, err := filepath.Glob("testdata/bad/*.yaml")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			var want []string
			for line := range strings.Lines(string(text)) {
				if w, ok := strings.CutPrefix(line, "# want: "); ok {
					want = append(want, strings.TrimSpace(w))
				}
			}
			_, errs := ParseFile(text)
			require.Len(t, errs, len(want), "%v", errs)
			for i, err := range errs {
				require.Contains(t, strings.ReplaceAll(err.Error(), "\n", " "), want[i])
			}
		})
	}
}

func TestParseFile(t *testing.T) {
	files, errs := ParseFile([]byte(`
namespace: ns
groups:
- name: good
  interval: 1m30s
  query_offset: 0s
  limit: 3
  labels: {a: b}
  remote_write: [{url: "http://of.another.ruler"}]
  rules:
  - &base
    alert: A
    expr: count_over_time({a="b"}[1m]) > 0
    for: 5m
    keep_firing_for: 1m
    labels: {n: 1}
    annotations: {text: "{{ $value }}"}
  - <<: *base
    alert: B
- name: bad
  rules: [{record: r}]
`))
	require.Len(t, errs, 1)
	f := files[0]
	require.Equal(t, "ns", f.Namespace)
	require.Len(t, f.Groups, 1, "a bad group leaves the others alone")
	g := f.Groups[0]
	require.Equal(t, Duration(90*time.Second), g.Interval)
	require.NotNil(t, g.QueryOffset)
	require.Equal(t, "1", g.Rules[0].Labels["n"])
	require.Equal(t, g.Rules[0].Expr, g.Rules[1].Expr)
	require.Equal(t, "B", g.Rules[1].Name())
	text, err := Marshal(g)
	require.NoError(t, err)
	again, err := DecodeGroup(text)
	require.NoError(t, err)
	require.Equal(t, Duration(time.Minute), again.Rules[1].KeepFiringFor)
	require.Equal(t, string(text), func() string { b, _ := Marshal(again); return string(b) }())

	for _, empty := range []string{"", "groups:\n", "groups: []\n", "# nothing\n"} {
		files, errs := ParseFile([]byte(empty))
		require.Empty(t, errs)
		require.Empty(t, Groups(files))
	}
}

// A file may hold several documents, each with a namespace of its own; names are unique in a namespace.
func TestParseDocuments(t *testing.T) {
	const group = "groups: [{name: g, rules: [{record: r, expr: 'vector(1)'}]}]\n"
	files, errs := ParseFile([]byte("\xef\xbb\xbfnamespace: a\n" + group + "---\nnamespace: b\n" + group + "---\n"))
	require.Empty(t, errs)
	require.Len(t, Groups(files), 2)
	require.Equal(t, "b", files[1].Namespace)
	_, errs = ParseFile([]byte(group + "---\n" + group))
	require.Len(t, errs, 1)
	require.ErrorContains(t, errs[0], "is repeated")
	for text, want := range map[string]string{"```yaml\n" + group + "```\n": "Markdown code fence", "groups: []\n# f\xfcr\n": "not UTF-8"} {
		_, errs = ParseFile([]byte(text))
		require.Len(t, errs, 1, text)
		require.ErrorContains(t, errs[0], want)
	}
}

func FuzzParseFile(f *testing.F) {
	f.Add([]byte("groups: [{name: g, interval: 1m, rules: [{alert: A, expr: 'vector(1)', for: 1m, labels: {a: b}}]}]"))
	f.Add([]byte("groups: &a [*a]"))
	f.Fuzz(func(t *testing.T, text []byte) {
		files, errs := ParseFile(text)
		for _, err := range errs {
			if err.Error() == "" {
				t.Fatal("an error without a text")
			}
		}
		for _, g := range Groups(files) {
			out, err := Marshal(g)
			if err != nil {
				t.Fatal(err)
			}
			again, err := DecodeGroup(out)
			if err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			if errs := again.Validate(); len(errs) > 0 {
				t.Fatalf("%v\n%s", errs, out)
			}
		}
	})
}

// TestShortRefusals has very long texts in every field of a group, and checks that errors do not repeat them in full.
func TestShortRefusals(t *testing.T) {
	long := strings.Repeat("Q", 10_000)
	for _, text := range []string{
		"name: g\ninterval: " + long, "name: g\nrules:\n- {alert: a, for: " + long + "}", "name: g\nrules:\n- {record: a-" + long + ", expr: vector(1)}",
		"name: " + long + "\nrules:\n- {alert: a}", "name: g\nrules:\n- {alert: " + long + "}",
		"name: " + long + "\nrules:\n- {alert: " + long + ", expr: " + long + "}", "name: g\nrules:\n- {alert: a, expr: vector(1), labels: {\"a-" + long + "\": b}}",
		"name: g\nrules:\n- {alert: a, expr: vector(1), labels: {a: \"{{" + long + "}}\"}}", "name: g\nrules:\n- {alert: a, expr: vector(1), annotations: {a: \"{{" + long + "}}\"}}",
	} {
		g, err := DecodeGroup([]byte(text))
		if err == nil {
			err = errors.Join(g.Validate()...)
		}
		require.Error(t, err, "%.60s", text)
		require.LessOrEqual(t, strings.Count(err.Error(), "Q"), truncate.Max, "%.60s", text)
	}
}
