package rules

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSyntaxErrorsNameTheMistake(t *testing.T) {
	for name, c := range map[string]struct{ text, want string }{
		"tab before an item": {"name: g\nrules:\n\t- alert: A\n", `line 3:.*a tab`},
		"tab after a value":  {"name: g\nrules:\n  - alert: A\n\n\texpr: x\n", `line 5:.*a tab`},
		"one space too few":  {"name: g\nrules:\n  - alert: A\n    for: 1m\n   expr: x\n", `line 5:.*indentation`},
		"one space too many": {"name: g\nrules: []\n\n limit: 1\ninterval: 1m\n", `line 4:.*indentation`},
	} {
		t.Run(name, func(t *testing.T) {
			text := []byte(c.text)
			_, errs := ParseFile(text)
			require.Len(t, errs, 1)
			for _, err := range []error{errs[0], Decode(text, new(any))} {
				require.Error(t, err)
				require.Regexp(t, c.want, err.Error())
			}
		})
	}
}
