package ingestrules

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

// FuzzMaskValue checks that the search by names leaves JSON valid, and survives what only looks like JSON.
func FuzzMaskValue(f *testing.F) {
	for _, value := range []string{`[{"k\u0065y":["a\"",1]},{}]`, `["`, `{"key":`, `[]]"a":1`, `[1] x`, `{"\q":""} `} {
		f.Add("a\x00key", value)
		f.Add("\x00", value)
	}
	regex := `key=([^"]+)`
	set, mistakes := Compile([]Rule{{Name: "keys", Match: `{a="b"}`, Action: Mask, Regex: &regex}})
	require.Empty(f, mistakes)
	f.Fuzz(func(t *testing.T, path, value string) {
		masked, _ := set.rules[0].masker.maskValue(model.Pair{Name: "a", Value: value}, []string{path}, &scratch{})
		if doc := newDocument([]byte(value)); doc.valid() {
			require.True(t, json.Valid(masked), "%s", masked)
		}
	})
}
