package config

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/drone/envsubst"

	"logstore/internal/textenc"
)

// LookupEnv returns the value of an environment variable and whether it is set, as os.LookupEnv does.
type LookupEnv func(name string) (string, bool)

// shortDefault matches ${VAR:default}, which old releases of Loki documented. Today's interpret the text after the colon as
// an offset in the value, which is useless in a configuration.
var shortDefault = regexp.MustCompile(`(\$\{[A-Za-z_][A-Za-z0-9_]*:)([^-=?+])`)

// expandEnv replaces ${VAR} in the text of a file, before the YAML is parsed, with the library that Loki uses. It supports
// ${VAR:-default} and ${VAR:=default} for a variable that is unset or empty, where the default may have another variable, and
// other forms of a shell such as ${VAR^^}. $VAR without braces is not replaced, and $$ is one plain $.
func expandEnv(text string, lookup LookupEnv) (string, error) {
	text = shortDefault.ReplaceAllString(string(textenc.Decode([]byte(text))), "${1}-${2}")
	env := func(name string) string {
		value, _ := lookup(name)
		return value
	}
	out, err := envsubst.Eval(text, env)
	if err == nil {
		return out, nil
	}
	number := 0
	for line := range strings.Lines(text) {
		number++
		if _, bad := envsubst.Eval(line, env); bad != nil {
			return "", fmt.Errorf("line %d: %w in ${...}; write $${ for a plain ${", number, bad)
		}
	}
	return "", fmt.Errorf("%w in ${...}", err)
}

// expanded returns the text of a file, with its variables replaced if expand is true.
func expanded(file string, text []byte, expand bool, env LookupEnv) ([]byte, error) {
	if !expand {
		return text, nil
	}
	out, err := expandEnv(string(text), env)
	if err != nil {
		return nil, fmt.Errorf("cannot expand %s: %w", file, err)
	}
	return []byte(out), nil
}
