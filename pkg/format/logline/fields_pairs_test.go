package logline

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestValuesOfTextAgainstPlain requires that Values, which first looks for the text of a name, finds each name that a
// scan of all pairs finds.
func TestValuesOfTextAgainstPlain(t *testing.T) {
	keys := []string{
		"caller", "Caller", "http.route", "http-route", "2fa", "@id", "_", "клиент", "größe", "a_b",
		`\u0063aller`, `cal\u006Cer`, `a\tb`, `a\/b`, " padded ",
	}
	forms := []string{
		"KEY=1", "[KEY:1]", "\x1b[36mKEY\x1b[0m=1", `"in KEY=1 quotes"`, "KEY：1", `{"KEY":1}`, `{"outer":{"KEY":[1]}}`,
	}
	random := rand.New(rand.NewPCG(1, 0))
	var r Reader
	for range 2000 {
		line := "done"
		for range 1 + random.IntN(2) {
			line += " " + strings.Replace(forms[random.IntN(len(forms))], "KEY", keys[random.IntN(len(keys))], 1)
		}

		var names []string
		for _, spelled := range []bool{false, true} {
			r.read([]byte(line), "", spelled, func(f *Field) bool {
				names = append(names, string(f.Name))
				return true
			})
		}
		for _, name := range names {
			found := false
			r.Values([]byte(line), name, func(*Field) bool {
				found = true
				return false
			})
			require.True(t, found, "%s is not found in %q", name, line)
		}
	}
}
