package config

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/ingestrules"
)

func TestWrittenExpressions(t *testing.T) {
	parse := func(written string) *ingestrules.Set {
		const head = "rules:\n- name: n\n  match: '{a=\"b\"}'\n  action: mask\n  regex: "
		set, err := parseIngestRules("r.yaml", []byte(head+written+"\n"))
		require.NoError(t, err)
		return set
	}

	for written, want := range map[string]string{
		"|\n    pw=(\\S+)":       `pw=(\S+)`,
		">\n    pw=(\\S+)":       `pw=(\S+)`,
		"|+\n    pw=(\\S+)\n\n":  `pw=(\S+)`,
		"|\n    \"pw\":\"(.+)\"": `"pw":"(.+)"`,
		`'pw ''(.+)'' '`:         `pw '(.+)' `,
		`"pw=(\\S+)"`:            `pw=(\S+)`,
		`/reset/(\w+)/`:          `/reset/(\w+)/`,
		`密码=\x{2018}(\S+)`:       `密码=\x{2018}(\S+)`,
	} {
		set := parse(written)
		require.Equal(t, want, *set.AppendEffects(nil)[0].Regex)
		require.Empty(t, set.Warnings, written)
	}

	for written, want := range map[string]string{
		`‘pw=(\S+)’`:                  "U+2018",
		`'“pw”:“(.+)”'`:               "U+201C",
		"'pw:\u00a0(.+)'":             "U+00A0",
		`"\bpw=(.+)"`:                 "U+0008",
		"|\n    a=(.+)|\n    b=(.+)":  "line feed",
		">-\n    a=(.+)|\n    b=(.+)": "joined the lines",
		"'a=(.+)|\n    b=(.+)'":       "joined the lines",
		"|\n    'pw=(.+)'":            "in a YAML block",
		"|-\n    pw=(.+) # why":       "in a YAML block",
		"|\n    pw=(.+) ":             "in a YAML block",
		`/pw=(.+)/i`:                  "slashes",
		`'pw=(\\S+)'`:                 "doubled backslash",
	} {
		warnings := parse(written).Warnings
		require.Len(t, warnings, 1, written)
		require.Contains(t, warnings[0], `r.yaml:5:10: rules[0].regex: in rule "n": `)
		require.Contains(t, warnings[0], want)
	}
}
