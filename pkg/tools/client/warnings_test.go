package client

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReadWarnings(t *testing.T) {
	for name, c := range map[string]struct {
		body string
		want []string
	}{
		"object":          {`{"data":[],"warnings":["a","b"]}`, []string{"a", "b"}},
		"lines of JSON":   {`{"read":1}` + "\n" + `{"warnings":["a"]}` + "\n", []string{"a"}},
		"YAML":            {"# Warning: a\n# Warning: b\nteam: []\n# Warning: c\n", []string{"a", "b"}},
		"label":           {`{"data":[{"warnings":"a"}]}`, nil},
		"list of objects": {`[{"query":"warnings"}]`, nil},
		"empty":           {"", nil},
	} {
		t.Run(name, func(t *testing.T) { require.Equal(t, c.want, readWarnings([]byte(c.body))) })
	}
}
