package config

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMistakesInIngestRules(t *testing.T) {
	file := func(text, want string) {
		t.Helper()
		_, err := parseIngestRules("r.yaml", []byte(text))
		require.ErrorContains(t, err, want)
	}
	f := func(keys, want string) { t.Helper(); file("rules:\n- {name: n, "+keys+"}", want) }
	const drop, mask = `match: '{a="b"}', action: drop`, `match: '{a="b"}', action: mask`

	file("", "r.yaml: rules: the key is missing: for a file without rules, write rules: []")
	file("rule: []", "unknown key, did you mean rules?")
	file("rules: [{"+drop+"}]", "rules[0].name: the name is missing")
	f(drop+"}\n- {name: n, "+drop, `r.yaml:3:10: rules[1].name: in rule "n": an earlier rule has the same name`)
	f(drop+", dryrun: true", `rules[0].dryrun: in rule "n": unknown key, did you mean dry_run?`)
	f(drop+", keep: 1.5", "1.5 is not between 0 and 1")
	f(drop+", keep: -1", "rules[0].keep")
	f(drop+", keep: NaN", "rules[0].keep")
	f(drop+", keep: ", "the key has no value")
	f(drop+", tenants: ", "the key has no value")
	f(drop+", tenants: []", "the list is empty")
	f(drop+", tenants: ['a|b']", `"a|b" is not a valid tenant ID`)
	f(drop+", regex: x", "this key is only valid with the action mask")
	f(drop+", detect: [card]", "this key is only valid with the action mask")
	f(mask+", regex: x, keep: 0", "this key is only valid with the action drop")
	f(mask, "the rule does not say what to mask")
	f(mask+", detect: [iban]", `unknown detector "iban": use bearer, card, email, or regex`)
	f(mask+", regex: '('", "missing closing )")
	f(mask+", regex: ''", "the expression is empty")
	const label = `match: '{a="b"}', action: label`
	f(label, "the rule sets no label")
	f(label+", labels: {}", "the rule sets no label")
	f(label+", labels: {a.b: c}", `invalid label name "a.b"`)
	f(label+", labels: {__stream_shard__: c}", "invalid label name")
	f(label+", labels: {c: ''}", "a rule cannot remove a label")
	f(label+", labels: {c: d}, keep: 0.5", "this key is only valid with the action drop")
	f(drop+", labels: {c: d}", "this key is only valid with the action label")
	f(`match: '{a="b"}'`, "the action is missing")
	f(`match: '{a="b"}', action: hide`, `unknown action "hide"`)
	f(`action: drop`, "the selector is missing")
	f(`action: drop, match: '{a="b"'`, "parse error")
	f(`action: drop, match: '{a="b"} | json | c="d"'`, `the stage "| json" is not allowed`)
	f(`action: drop, match: '{a="b"} |> "<name>"'`, "named captures are not allowed")
	f(`action: drop, match: 'rate({a="b"}[1m])'`, "a log query is needed")

	for _, text := range []string{"rules: []", "rules:\n# - name: n\n", "rules: [{name: n, keep: 0, " + drop + "}]"} {
		_, err := parseIngestRules("r.yaml", []byte(text))
		require.NoError(t, err)
	}
}
